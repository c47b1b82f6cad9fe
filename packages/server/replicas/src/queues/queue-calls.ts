// The calls by which any broker lets a partition's leader do what an operator asked of a queue.
import { type OptionalShape, type Shape, shape, ShapeError } from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { CANCEL_OUTCOMES, JOB_OUTCOMES, JOB_STATES } from "@stratalog/queues";
import { declareCall, EMPTY_BODY, jsonBody } from "@stratalog/raft-host";

/** A field that is absent or undefined; JSON makes the two the same. */
export function maybe<T>(of: Shape<T>): OptionalShape<T | undefined> {
  return shape.optional<T | undefined>(of);
}

const count = shape.integer(0);
const optionalCount = maybe(count);
/** Times may have fractions of a millisecond. */
const milliseconds: Shape<number> = {
  read(value, path) {
    if (typeof value === "number") return value;
    throw new ShapeError(`${path}: expected a number`);
  },
};
const stateShape = shape.oneOf(JOB_STATES);
const outcomeShape = shape.oneOf(JOB_OUTCOMES);
const failureShape = shape.object({ code: shape.text, message: shape.text });

const address = { group: groupShape, queue: shape.integer(1) };
const filter = {
  states: shape.list(stateShape),
  fromOffset: optionalCount,
  endOffset: optionalCount,
  code: maybe(shape.text),
  sinceMs: optionalCount,
  untilMs: optionalCount,
};

const busyKeyShape = shape.object({
  /** In base64. */
  key: maybe(shape.text),
  waiting: count,
  locked: count,
  isAtLimit: shape.flag,
});

export const DESCRIBE = declareCall({
  method: "queue.describe",
  callers: "members",
  request: jsonBody(shape.object(address)),
  answer: jsonBody(
    shape.object({
      counts: shape.object({
        waiting: count,
        delayed: count,
        locked: count,
        retrying: count,
        dead: count,
      }),
      oldestMs: milliseconds,
      startOffset: count,
      doneOffset: count,
      endOffset: count,
      lostCount: count,
      bounds: shape.list(shape.oneOf(["entries", "look-ahead", "locks", "hold"])),
      throttle: maybe(
        shape.object({
          reason: shape.oneOf(["rate", "maxRunning", "held"]),
          untilMs: maybe(milliseconds),
        }),
      ),
      busiestKeys: maybe(shape.list(busyKeyShape)),
    }),
  ),
});

const jobShape = shape.object({
  offset: count,
  state: stateShape,
  priority: count,
  failedCount: count,
  attempts: shape.optional(count),
  backoffMs: shape.optional(count),
  timeMs: milliseconds,
  failure: maybe(failureShape),
  lock: shape.optional(shape.object({ worker: shape.text, token: count, leftMs: milliseconds })),
  behindOffset: optionalCount,
  progress: maybe(shape.text),
  isAborted: maybe(shape.flag),
  isDeadAheadOfScan: maybe(shape.flag),
});

export const PEEK = declareCall({
  method: "queue.peek",
  callers: "members",
  request: jsonBody(
    shape.object({ ...address, ...filter, maxJobs: count, maxBytes: optionalCount }),
  ),
  answer: jsonBody(
    shape.object({
      jobs: shape.list(jobShape),
      /** In base64. */
      batches: shape.list(shape.text),
      nextOffset: optionalCount,
    }),
  ),
});

/** Revives or purges the jobs of a filter. */
export const CHANGE = declareCall({
  method: "queue.change",
  callers: "members",
  request: jsonBody(
    shape.object({
      ...address,
      ...filter,
      action: shape.oneOf(["revive", "purge"]),
      maxJobs: optionalCount,
      isDryRun: maybe(shape.flag),
    }),
  ),
  answer: jsonBody(count),
});

export const CANCEL = declareCall({
  method: "queue.cancel",
  callers: "members",
  request: jsonBody(shape.object({ ...address, offset: count })),
  answer: jsonBody(shape.oneOf(["cancelled", "locked", "not-found"])),
});

const selectorShape = shape.tagged({
  offset: shape.object({ offset: count }),
  key: shape.object({ base64: shape.text }),
});

export const GET = declareCall({
  method: "queue.get",
  callers: "members",
  request: jsonBody(shape.object({ ...address, job: selectorShape, hasRecord: shape.flag })),
  answer: jsonBody(
    shape.tagged({
      none: shape.object({}),
      finished: shape.object({ offset: count, outcome: maybe(outcomeShape) }),
      /** The batch is in base64. */
      found: shape.object({ job: jobShape, batch: maybe(shape.text) }),
    }),
  ),
});

export const CANCEL_JOBS = declareCall({
  method: "queue.cancel-jobs",
  callers: "members",
  request: jsonBody(
    shape.object({
      ...address,
      job: selectorShape,
      aborts: maybe(shape.flag),
      isDryRun: maybe(shape.flag),
    }),
  ),
  answer: jsonBody(shape.oneOf(CANCEL_OUTCOMES)),
});

export const END_HOLD = declareCall({
  method: "queue.end-hold",
  callers: "members",
  request: jsonBody(shape.object(address)),
  answer: EMPTY_BODY,
});

export const WAIT = declareCall({
  method: "queue.wait",
  callers: "members",
  request: jsonBody(
    shape.object({
      ...address,
      ranges: shape.list(shape.object({ offset: count, count })),
      maxWaitMs: count,
      waiter: maybe(shape.text),
    }),
  ),
  answer: jsonBody(
    shape.object({
      ended: shape.list(
        shape.object({ offset: count, count, outcome: outcomeShape, failure: maybe(failureShape) }),
      ),
      isSuperseded: maybe(shape.flag),
    }),
  ),
});

export const RESET = declareCall({
  method: "queue.reset",
  callers: "members",
  request: jsonBody(
    shape.object({
      ...address,
      to: shape.tagged({
        earliest: shape.object({}),
        latest: shape.object({}),
        offset: shape.object({ offset: count }),
      }),
    }),
  ),
  answer: EMPTY_BODY,
});
