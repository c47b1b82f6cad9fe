import { CodedError, decodeBase64, encodeUtf8 } from "@stratalog/base";
import type { CompletedJob, EndedJobs } from "@stratalog/protocol";
import type { PlaceInTopic } from "../core/record-row.ts";
import { type ApiJson, callApi } from "./api.ts";
import { loadJobs, PAGE_JOBS, PEEK_JOBS_MAX, type QueueName } from "./queues.ts";

/** The most jobs that one call of WaitJobs may ask about. */
const SEARCH_JOBS = 10_000;
/** A page may end early, so that a large backlog does not keep a leader busy. */
const CALLS_PER_PAGE = 6;

/** A job that is done, with the attempt that succeeded. */
export interface JobWithResult extends Omit<CompletedJob, "result"> {
  /** Undefined if the handler returned nothing, or if there is a problem. */
  readonly value: Uint8Array | undefined;
  readonly problem: string;
}

type JobWithOutcome = PlaceInTopic & Pick<EndedJobs, "outcome" | "failure">;

/** A job keeps the outcome "dead" after it has been removed, so `isStillDead` tells the two apart. */
export type ListedOutcome = JobWithOutcome & { readonly isStillDead: boolean };

/** Jobs, newest first. */
export interface CompletedPage<Job> {
  readonly jobs: readonly Job[];
  /** The `before` of the next page; undefined on the last one. */
  readonly next: number | undefined;
}

export async function loadResults(
  { name, topic }: QueueName,
  before: number | undefined,
): Promise<CompletedPage<JobWithResult>> {
  const page = await callApi("listJobResults", { queue: name, topic, maxJobs: PAGE_JOBS, before });
  return { jobs: page.jobs.map(withResult), next: page.next };
}

/** Null if the result is not kept. */
export async function loadResult(
  { name, topic }: QueueName,
  place: PlaceInTopic,
): Promise<JobWithResult | null> {
  const { job } = await callApi("getJobResult", { queue: name, topic, ...place });
  return job && withResult(job);
}

/** The jobs of a partition that have ended, from the offset below `before` downwards. */
export async function loadOutcomes(
  queue: QueueName,
  partition: number,
  before: number,
): Promise<CompletedPage<ListedOutcome>> {
  const { jobs, next } = await findEnded(queue, partition, before);
  const fromOffset = jobs.findLast(({ outcome }) => outcome === "dead")?.offset;
  const filter = { states: ["dead"], partition, fromOffset, endOffset: before };
  const dead =
    fromOffset === undefined ? undefined : await loadJobs(queue, filter, undefined, PEEK_JOBS_MAX);
  if (dead?.failures[0] !== undefined)
    throw new CodedError("LEADER_NOT_AVAILABLE", `partition ${partition} did not respond`);
  const offsets = new Set(dead?.jobs.map(({ offset }) => offset));
  return { jobs: jobs.map((job) => ({ ...job, isStillDead: offsets.has(job.offset) })), next };
}

async function findEnded(
  { name, topic }: QueueName,
  partition: number,
  before: number,
): Promise<CompletedPage<JobWithOutcome>> {
  const jobs: JobWithOutcome[] = [];
  let end = before;
  for (let call = 0; call < CALLS_PER_PAGE && end > 0; call++) {
    const count = Math.min(end, call === 0 ? 4 * PAGE_JOBS : SEARCH_JOBS);
    end -= count;
    const ranges = [{ offset: end, count }];
    const { ended } = await callApi("waitJobs", { queue: name, topic, partition, ranges });
    for (const { outcome, failure, ...range } of ended.toReversed()) {
      if (outcome === "not-found") continue;
      for (let offset = range.offset + range.count - 1; offset >= range.offset; offset--) {
        if (jobs.length === PAGE_JOBS) return { jobs, next: offset + 1 };
        jobs.push({ partition, offset, outcome, failure });
      }
    }
  }
  return { jobs, next: end > 0 ? end : undefined };
}

function withResult({ result, ...job }: ApiJson<CompletedJob>): JobWithResult {
  const { value, isNull = false, problem = "" } = result ?? {};
  if (value !== undefined) return { ...job, value: decodeBase64(value), problem };
  return { ...job, value: isNull ? encodeUtf8("null") : undefined, problem };
}
