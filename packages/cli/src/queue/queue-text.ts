import type {
  JobPlace,
  JobState,
  QueueBound,
  QueueDescription,
  QueuedJob,
  QueueSummary,
} from "@stratalog/client";
import { formatCounted, formatSpan } from "../output/figures.ts";

/** In the order of tables. */
export const STATES: readonly JobState[] = ["waiting", "delayed", "locked", "retrying", "dead"];

/** A job's address for people: partition/offset. */
export function addressOf({ partition, offset }: JobPlace): string {
  return `${partition}/${offset}`;
}

/** What the jobs of a state wait for. */
export function stateWaitText(state: JobState, queue: QueueDescription): string {
  if (state === "delayed") return "their time";
  if (state === "locked") return "their workers to answer";
  if (state === "retrying") return "their next attempt";
  if (state === "dead") return "someone to revive or purge them";
  const { waiting, oldestMs } = queue.counts;
  const worker = queue.orderBy === "key" ? "a worker, or an earlier job of their key" : "a worker";
  const what = queue.isPaused ? "the queue to be resumed" : worker;
  return waiting === 0 ? what : `${what}; the oldest for ${formatSpan(oldestMs)}`;
}

/** What one job waits for, and why its last attempt has failed. */
export function jobWaitText(job: QueuedJob, queue: QueueSummary, nowMs: number): string {
  const reason = [job.error?.code, job.error?.message].filter(Boolean).join(": ");
  const wait = waitOf(job, queue, nowMs);
  return reason === "" ? wait : `${wait}; ${reason.replaceAll(/\s*\n\s*/g, " ")}`;
}

function waitOf(job: QueuedJob, queue: QueueSummary, nowMs: number): string {
  const { state, partition, failedCount, timeMs, lock, behindOffset } = job;
  const since = formatSpan(Math.max(0, nowMs - timeMs));
  const due = formatSpan(Math.max(0, timeMs - nowMs));
  const attempt = `attempt ${failedCount + 1} of ${Math.max(queue.attempts, failedCount + 1)}`;
  if (state === "delayed") return `its time, in ${due}`;
  if (state === "retrying") return `${attempt}, in ${due}`;
  if (state === "dead") {
    const tried = failedCount === 0 ? "" : `, after ${formatCounted(failedCount, "attempt")}`;
    return `someone to revive it, for ${since}${tried}`;
  }
  if (lock !== undefined) {
    return `worker ${lock.worker}, for ${since} (${attempt}, lock ends in ${formatSpan(lock.leftMs)})`;
  }
  if (queue.isPaused) return `the queue to be resumed, for ${since}`;
  if (behindOffset === undefined) return `a worker, for ${since}`;
  return `job ${addressOf({ partition, offset: behindOffset })} of its key, for ${since}`;
}

/** What a bound does to a queue, and what helps. */
function boundText(bound: QueueBound, { name, topic }: QueueSummary, oldest: string): string {
  const texts: Readonly<Record<QueueBound, string>> = {
    entries:
      "It tracks as many jobs as it can, and looks at newer ones only when some have gone. " +
      `Add workers, or remove dead jobs by \`strata queue purge ${name} --state dead\`.`,
    "look-ahead":
      "It looks no further for a free key. " +
      `\`strata queue peek ${name} --state retrying,locked\` shows the jobs that hold keys: ` +
      "have them done or cancel them, or add workers.",
    locks:
      "Workers hold as many locks as it grants, so it hands out nothing until one ends. " +
      "Let workers answer sooner, or add partitions.",
    hold:
      "It keeps hold.max.bytes from deletion, so producers get QUEUE_FULL. " +
      `Have its oldest jobs done or cancel them, from ${oldest} on, or raise the bound by ` +
      `\`strata topic alter ${topic} --set hold.max.bytes=...\`.`,
  };
  return texts[bound];
}

/** What an operator should know of a queue: bounds, lost jobs, and partitions that are silent. */
export function queueWarnings(queue: QueueDescription): readonly string[] {
  const { bounds, partitions, failures } = queue;
  const lostCount = partitions.reduce((sum, each) => sum + each.lostCount, 0);
  const lost = `${formatCounted(lostCount, "job")} lost: retention or delete-records came before a worker.`;
  return [
    ...bounds.map((bound) => {
      const at = partitions.filter((each) => each.bounds.includes(bound));
      const numbers = at.map(({ partition }) => partition).join(", ");
      const oldest = at.map((each) => addressOf({ ...each, offset: each.doneOffset })).join(", ");
      return `Bound "${bound}" reached in partition ${numbers}. ${boundText(bound, queue, oldest)}`;
    }),
    ...(lostCount === 0 ? [] : [lost]),
    ...failures.map(
      ({ partition, error }) =>
        `Partition ${partition} has not answered, and its jobs are not counted. ${error.code}: ${error.message}`,
    ),
  ];
}
