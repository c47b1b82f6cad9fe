import { CodedError, SUBCODE, type Timer, type Timers } from "@stratalog/base";
import type { FailureLog } from "../../handlers/failure-log.ts";
import type { HeldJob } from "./held-job.ts";

/** The code of an attempt that `timeoutMs` has ended. */
const TIMED_OUT = "HANDLER_TIMED_OUT";

/**
 * Ends a job's attempt after `timeoutMs`. Settling the job cancels that, unless `onTimeout` is
 * given: a handler may settle its job and then hang.
 */
export function limitJob(
  job: HeldJob,
  limit: {
    readonly timers: Timers;
    readonly timeoutMs: number;
    readonly failures: FailureLog<HeldJob>;
  },
  onTimeout?: () => void,
): Timer {
  const { timers, timeoutMs, failures } = limit;
  const timer = timers.after(timeoutMs, () => {
    const message = `the job was not finished within timeoutMs, ${timeoutMs} ms`;
    const details = { subcode: SUBCODE.handlerTimedOut, timeoutMs };
    const reason = new CodedError("ABORTED", message, { details });
    job.takeAway({ action: "retry", failure: { code: TIMED_OUT, message }, error: reason }, reason);
    if (!job.isCancelled) failures.note(job, "has timed out", message);
    onTimeout?.();
  });
  if (onTimeout === undefined) job.timer = timer;
  return timer;
}
