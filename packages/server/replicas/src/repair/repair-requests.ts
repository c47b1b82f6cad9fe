import {
  type Clock,
  CodedError,
  CONTROLLER_GROUP,
  shape,
  sleep,
  type Timers,
} from "@stratalog/base";
import { brokerIdShape, reasonShape } from "@stratalog/metadata";
import { type Calls, declareCall, jsonBody } from "@stratalog/raft-host";
import type { Leaders, RepairRequest, Repairs, RepairsView } from "@stratalog/services";

const count = shape.integer(0);
const brokers = shape.list(brokerIdShape);
const partitionFields = { topic: shape.text, partition: shape.integer() };

/** Peer call that carries an operator's request to the controller. */
export const REPAIR_REQUEST = declareCall<RepairRequest, RepairsView>({
  method: "repair.request",
  callers: "members",
  request: jsonBody(
    shape.tagged({
      describe: shape.object({}),
      "repair-now": shape.object({}),
      rebalance: shape.object({ isDryRun: shape.flag }),
      move: shape.object({ ...partitionFields, brokers, isDryRun: shape.optional(shape.flag) }),
      "cancel-move": shape.object(partitionFields),
    }),
  ),
  answer: jsonBody(
    shape.object({
      repairs: shape.list(
        shape.object({
          name: shape.text,
          reason: reasonShape,
          state: shape.oneOf(["moving", "waiting", "blocked"]),
          from: brokers,
          to: brokers,
          detail: shape.text,
          copiedBytes: count,
          totalBytes: count,
          ageMs: count,
        }),
      ),
      counts: shape.object({ moving: count, waiting: count, blocked: count }),
      bytesLeft: count,
      brokers: shape.list(
        shape.object({
          brokerId: brokerIdShape,
          state: shape.oneOf(["up", "away", "lost"]),
          lostInMs: shape.optional(count),
          replicaCount: count,
          replicaBytes: count,
          diskUsePercent: shape.optional(count),
          movingCount: count,
        }),
      ),
    }),
  ),
});

const RETRY_MS = 100;
/** Limit of one attempt. A controller that is cut off never answers, but its successor would. */
const ATTEMPT_MS = 5_000;

/**
 * Forwards operators' repair requests to the current controller, and retries until the timeout.
 * Every request can be repeated without harm.
 */
export function repairsAtController(deps: {
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly calls: Calls;
  readonly clock: Clock;
  readonly timers: Timers;
}): Repairs {
  const { leaders, calls, clock, timers } = deps;
  return {
    async request(request, { timeoutMs }) {
      const deadlineMs = clock.monotonicMs() + timeoutMs;
      for (let leftMs = timeoutMs; leftMs > 0; leftMs = deadlineMs - clock.monotonicMs()) {
        const controller = leaders.leaderOf(CONTROLLER_GROUP)?.leader;
        try {
          const attemptMs = Math.min(leftMs, ATTEMPT_MS);
          if (controller)
            return await REPAIR_REQUEST.ask(calls, controller, request, { timeoutMs: attemptMs });
        } catch (error) {
          const { retriable, code } = CodedError.from(error);
          // An unknown topic is retriable elsewhere, but the controller's answer is final.
          if (!retriable || code === "UNKNOWN_TOPIC_OR_PARTITION") throw error;
        }
        await sleep(timers, RETRY_MS);
      }
      const message = `no controller answered within ${timeoutMs} ms`;
      throw new CodedError("CONTROLLER_NOT_AVAILABLE", message);
    },
  };
}
