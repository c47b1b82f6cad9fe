import { encodeUtf8 } from "@stratalog/base";
import type { QueuedJob, QueueFailure } from "@stratalog/protocol";
import type { PlaceInTopic } from "../core/record-row.ts";
import { type JobFilter, loadJobs, PEEK_JOBS_MAX, type QueueName } from "./queues.ts";

/** Brokers cut a message to 200 bytes, before a character that does not fit. */
const CUT_MESSAGE_BYTES = 197;

/** The jobs whose last error has a text, and what the search could not look at. */
export interface JobSearch {
  readonly matches: readonly QueuedJob[];
  readonly searchedCount: number;
  /** Failed jobs without a message. A partition keeps only its newest messages. */
  readonly blankCount: number;
  /** Other jobs that do not match, and whose message may have been longer. */
  readonly cutCount: number;
  /** Whether the search has stopped at its limit. */
  readonly isStopped: boolean;
  readonly failures: readonly QueueFailure[];
}

/** Brokers select jobs only by their code, so the messages are compared here, ignoring case. */
export async function searchJobs(
  queue: QueueName,
  filter: JobFilter,
  { text, jobsMax, signal }: { text: string; jobsMax: number; signal: AbortSignal },
): Promise<JobSearch> {
  const wanted = text.toLowerCase();
  const matches: QueuedJob[] = [];
  const failures: QueueFailure[] = [];
  const counts = { searchedCount: 0, blankCount: 0, cutCount: 0 };
  let start: PlaceInTopic | undefined;
  do {
    const page = await loadJobs(queue, filter, start, PEEK_JOBS_MAX);
    for (const job of page.jobs) {
      const message = job.failure?.message ?? "";
      if (message.toLowerCase().includes(wanted)) matches.push(job);
      else if (message === "" && (job.failedCount > 0 || job.state === "dead")) counts.blankCount++;
      else if (encodeUtf8(message).length >= CUT_MESSAGE_BYTES) counts.cutCount++;
    }
    counts.searchedCount += page.jobs.length;
    failures.push(...page.failures);
    start = page.next ?? undefined;
  } while (start !== undefined && counts.searchedCount < jobsMax && !signal.aborted);
  return { ...counts, matches, failures, isStopped: start !== undefined };
}
