import {
  checkCount,
  type Input,
  invalidRequest,
  type JobAction,
  type JobSettlement,
  type RefusedJobs,
} from "@stratalog/protocol";
import { type RefusedRange, type Settlement, TAKE_JOBS_MAX } from "@stratalog/queues";

/** The range of `max_wait_ms`. */
export const MAX_WAIT_MS = { name: "max_wait_ms", absent: 0, min: 0, max: 300_000 };
/** The range of `max_jobs` in a take. */
export const MAX_JOBS = { name: "max_jobs", absent: 1, min: 1, max: TAKE_JOBS_MAX };

const ITEMS_MAX = 10_000;

const ACTIONS: Readonly<Partial<Record<JobAction, Settlement["action"]>>> = {
  JOB_ACTION_DONE: "done",
  JOB_ACTION_RETRY: "retry",
  JOB_ACTION_FAIL: "fail",
  JOB_ACTION_RELEASE: "release",
  JOB_ACTION_BEGIN: "begin",
  JOB_ACTION_PROGRESS: "progress",
};

/** Throws INVALID_REQUEST for too few or too many, and for one without an action. */
export function settlementsFromWire(wire: readonly JobSettlement[], min: number): Settlement[] {
  checkCount(wire, { name: "settlements", min, max: ITEMS_MAX });
  return wire.map(({ token, offset, count, delayMs, failure, yields, result, ...rest }) => {
    const action = ACTIONS[rest.action];
    if (action === undefined) throw invalidRequest("a settlement needs an action");
    if (count > TAKE_JOBS_MAX) {
      throw invalidRequest(`count is ${count}; it may be 1 to ${TAKE_JOBS_MAX}`);
    }
    const holder = { token };
    return {
      holder,
      offset,
      count: count || 1,
      action,
      delayMs,
      yields,
      holdsQueue: rest.holdQueue,
      progress: rest.progress || undefined,
      failure: failure ?? undefined,
      result:
        result === null
          ? undefined
          : {
              value: result.value,
              isNull: result.isNull || undefined,
              problem: result.problem || undefined,
            },
    };
  });
}

/** Throws INVALID_REQUEST for too few or too many. */
export function tokensFromWire(tokens: readonly number[], min: number): readonly number[] {
  checkCount(tokens, { name: "tokens", min, max: ITEMS_MAX });
  return tokens;
}

/** Refused jobs for an answer. */
export function refusedToWire(range: RefusedRange): Input<RefusedJobs> {
  const { index, offset, count, reason, isExpired } = range;
  return { index, offset, count, finished: reason === "finished", expired: isExpired };
}
