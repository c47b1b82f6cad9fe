import type {
  JobOutcome,
  JobPlace,
  JobProgress,
  JobState,
  QueueBound,
  QueueDescription,
  QueuedJob,
  QueueSummary,
} from "@stratalog/client";
import { formatCounted, formatSpan } from "../output/figures.ts";
import { shownBytes } from "../output/terminal-text.ts";
import { THROTTLE_WAITS } from "./throttle-text.ts";

const PROGRESS_COLUMNS = 40;

/** In the order of tables. */
export const STATES: readonly JobState[] = ["waiting", "delayed", "locked", "retrying", "dead"];

/** What each outcome means. */
export const OUTCOME_TEXTS: Readonly<Record<JobOutcome, string>> = {
  done: "a worker completed it",
  dead: "it failed for good",
  cancelled: "it was cancelled or purged",
  replaced: "another job with its key took its place",
  lost: "its record was deleted before it was done",
  unknown: "it has ended, but the queue does not remember how",
  "not-found": "there is no such job",
};

/** A job's last error in one line; empty if it has none. */
export function jobErrorText(error: QueuedJob["error"]): string {
  const text = [error?.code, error?.message].filter(Boolean).join(": ");
  return text.replaceAll(/\s*\n\s*/g, " ");
}

/** A job's address for people: partition/offset. */
export function addressOf({ partition, offset }: JobPlace): string {
  return `${partition}/${offset}`;
}

/** What the jobs of a state wait for. */
export function stateWaitText(state: JobState, queue: QueueDescription): string {
  if (state === "delayed") return "their time";
  if (state === "locked") return "their workers to answer";
  if (state === "retrying") return "their next attempt";
  if (state === "dead") {
    const { keepDeadMs } = queue;
    if (keepDeadMs === undefined) return "someone to revive or purge them";
    return `someone to revive them; each is removed after ${formatSpan(keepDeadMs)}`;
  }
  const { waiting, oldestMs } = queue.counts;
  const isKeyLimited = queue.orderBy === "key" || queue.maxRunningPerKey !== undefined;
  const worker = isKeyLimited ? "a worker, or an earlier job of their key" : "a worker";
  const next = queue.throttle === undefined ? worker : THROTTLE_WAITS[queue.throttle.reason];
  const what = queue.isPaused ? "the queue to be resumed" : next;
  return waiting === 0 ? what : `${what}; the oldest for ${formatSpan(oldestMs)}`;
}

/** What one job waits for, and why its last attempt has failed. */
export function jobWaitText(job: QueuedJob, queue: QueueSummary, nowMs: number): string {
  const reason = jobErrorText(job.error);
  const wait = waitOf(job, queue, nowMs);
  return reason === "" ? wait : `${wait}; ${reason}`;
}

function waitOf(job: QueuedJob, queue: QueueSummary, nowMs: number): string {
  const { state, partition, failedCount, timeMs, lock, behindOffset } = job;
  const since = formatSpan(Math.max(0, nowMs - timeMs));
  const due = formatSpan(Math.max(0, timeMs - nowMs));
  const attempts = job.maxAttempts ?? queue.attempts;
  const attempt = `attempt ${failedCount + 1} of ${Math.max(attempts, failedCount + 1)}`;
  if (state === "delayed") return `its time, in ${due}`;
  if (state === "retrying") return `${attempt}, in ${due}`;
  if (state === "dead") {
    const tried = failedCount === 0 ? "" : `, after ${formatCounted(failedCount, "attempt")}`;
    return `someone to revive it, for ${since}${tried}`;
  }
  if (lock !== undefined) {
    const what = job.isAborted === true ? " to abort it" : "";
    const progress = job.progress === undefined ? "" : `progress ${progressText(job.progress)}, `;
    return `worker ${lock.worker}${what}, for ${since} (${progress}${attempt}, lock ends in ${formatSpan(lock.leftMs)})`;
  }
  if (queue.isPaused) return `the queue to be resumed, for ${since}`;
  const isLimited = (queue.rate ?? queue.maxRunning ?? queue.maxRunningPerKey) !== undefined;
  const worker = isLimited ? "a worker or the queue's limits" : "a worker";
  if (behindOffset === undefined) return `${worker}, for ${since}`;
  return `job ${addressOf({ partition, offset: behindOffset })} of its key, for ${since}`;
}

function progressText(progress: JobProgress): string {
  return shortenedText(JSON.stringify(progress), PROGRESS_COLUMNS);
}

/** What a bound does to a queue, and what helps. */
function boundText(bound: QueueBound, { name, topic }: QueueSummary, oldest: string): string {
  const texts: Readonly<Record<QueueBound, string>> = {
    entries:
      "The queue is tracking as many jobs as it can, and reads newer ones only when some " +
      `finish. Add workers, or remove dead jobs with \`strata queue purge ${name} --state ` +
      "dead`.",
    "look-ahead":
      "The queue has stopped looking ahead for a key that is not blocked. `strata queue " +
      `peek ${name} --state retrying,locked\` shows the jobs that block keys. Finish or ` +
      "cancel them, or add workers.",
    locks:
      "Workers hold the maximum number of locks, so no job is delivered until a lock is " +
      "released. Make workers finish sooner, or add partitions.",
    hold:
      "Unfinished jobs keep hold.max.bytes from being deleted, so producers get QUEUE_FULL. " +
      `Finish or cancel the oldest jobs, starting at ${oldest}, or raise the limit with ` +
      `\`strata topic alter ${topic} --set hold.max.bytes=...\`.`,
  };
  return texts[bound];
}

/** What an operator should know of a queue: bounds, lost jobs, and partitions that are silent. */
export function queueWarnings(queue: QueueDescription): readonly string[] {
  const { bounds, partitions, failures } = queue;
  const lostCount = partitions.reduce((sum, each) => sum + each.lostCount, 0);
  const lost =
    `${formatCounted(lostCount, "job")} lost: retention or delete-records deleted them ` +
    "before a worker ran them.";
  return [
    ...bounds.map((bound) => {
      const at = partitions.filter((each) => each.bounds.includes(bound));
      const numbers = at.map(({ partition }) => partition).join(", ");
      const oldest = at.map((each) => addressOf({ ...each, offset: each.doneOffset })).join(", ");
      return `Limit "${bound}" reached in partition ${numbers}. ${boundText(bound, queue, oldest)}`;
    }),
    ...(lostCount === 0 ? [] : [lost]),
    ...failures.map(
      ({ partition, error }) =>
        `Partition ${partition} has not responded, and its jobs are not counted. ` +
        `${error.code}: ${error.message}`,
    ),
  ];
}

/** A key, a value or a result for one cell of a table. */
export function shortenedBytes(bytes: Uint8Array | null | undefined, columns: number): string {
  if (bytes === null || bytes === undefined) return "-";
  return shortenedText(shownBytes(bytes).replaceAll(/\s+/g, " "), columns);
}

export function shortenedText(text: string, columns: number): string {
  if (text.length <= columns) return text;
  // The cut may fall between the halves of a character.
  return `${text.slice(0, columns - 3).replace(/\p{Surrogate}$/u, "")}...`;
}
