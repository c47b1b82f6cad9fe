import type { QueueDescription, QueuedJob } from "@stratalog/protocol";
import { plural } from "./count-text.ts";
import { durationText } from "./time-text.ts";

/** What keeps a job from being done, in words. */
export interface JobWait {
  /** Completes "waits for". */
  readonly cause: string;
  /** For how long it has waited, or will. */
  readonly detail: string;
}

const THROTTLE_CAUSES: Readonly<Record<string, string>> = {
  rate: "The rate limit",
  maxRunning: "A running job to end",
  held: "The end of the hold",
};

export function jobWait(
  job: Pick<QueuedJob, "state" | "timeMs" | "failedCount" | "attempts" | "behindOffset"> & {
    readonly isAborted?: boolean;
  },
  queue: Pick<QueueDescription, "paused" | "attempts" | "maxRunningPerKey"> & {
    readonly throttle?: { readonly reason: string } | null;
  },
  nowMs: number,
): JobWait {
  const { state, timeMs, failedCount, attempts = queue.attempts } = job;
  // The time is a broker's and `nowMs` the browser's, so either may be ahead.
  const past = `for ${spanText(nowMs - timeMs)}`;
  const due = timeMs > nowMs ? `due in ${spanText(timeMs - nowMs)}` : "due now";
  // The queue's attempts may have been lowered since the job failed.
  const attempt = `attempt ${failedCount + 1} of ${Math.max(failedCount + 1, attempts)}`;
  const worker = queue.maxRunningPerKey === undefined ? "A worker" : "A worker, or its key's limit";
  switch (state) {
    case "delayed":
      return { cause: "Its scheduled time", detail: due };
    case "retrying":
      return { cause: "Its next attempt", detail: `${attempt}, ${due}` };
    case "locked":
      if (job.isAborted)
        return { cause: "Its handler to stop on", detail: `cancelled, held ${past}` };
      return { cause: "The result from", detail: `${attempt}, held ${past}` };
    case "dead": {
      const after = failedCount === 0 ? "" : `, after ${plural(failedCount, "attempt")}`;
      return { cause: "An operator", detail: `dead ${past}${after}` };
    }
    default:
      if (job.behindOffset !== undefined)
        return { cause: "An earlier job with its key", detail: past };
      if (queue.paused) return { cause: "The end of the pause", detail: past };
      return { cause: THROTTLE_CAUSES[queue.throttle?.reason ?? ""] ?? worker, detail: past };
  }
}

/** Whole seconds at least: a page that polls knows no better. */
function spanText(spanMs: number): string {
  return durationText(Math.max(1_000, spanMs));
}
