import { present } from "@stratalog/base";
import type {
  JobCounts,
  PeekJobsResponse,
  QueueDescription,
  QueuedJob,
  QueueFailure,
  QueuePartition,
} from "@stratalog/protocol";
import type { PlaceInTopic } from "../core/record-row.ts";
import { type ApiRequest, callApi } from "./api.ts";
import { may, type Wish } from "./session.ts";

/** A broker waits half of a call's time for a partition without a leader. */
const DESCRIBE_TIMEOUT_MS = 4_000;
const PAGE_JOBS = 25;

/** Share groups can use one name on several topics, so it takes both to name a queue. */
export type QueueName = Pick<QueueDescription, "name" | "topic">;
export type JobFilter = NonNullable<ApiRequest<"peekJobs">["filter"]>;

/** A queue and its jobs. The counts leave out the partitions in `failures`. */
export interface QueuePicture {
  readonly queue: QueueDescription;
  readonly counts: JobCounts;
  readonly partitions: readonly QueuePartition[];
  readonly failures: readonly QueueFailure[];
}

/** An operation on a queue needs a right on the group of its name, and one on its topic. */
export function queueWishes(
  operation: "handleJobs" | "manageQueue",
  { name, topic }: QueueName,
): readonly [Wish, Wish] {
  return [
    [operation, name],
    ["fetch", topic],
  ];
}

/** The queues that the viewer may see: those of one topic, or all. */
export async function listVisibleQueues(topic = ""): Promise<readonly QueueDescription[]> {
  return may("describeQueue") ? (await callApi("listQueues", { topic })).queues : [];
}

export async function loadQueue({ name, topic }: QueueName): Promise<QueuePicture> {
  const { queue, counts, partitions, failures } = await callApi(
    "describeQueue",
    { queue: name, topic },
    { timeoutMs: DESCRIBE_TIMEOUT_MS },
  );
  return {
    queue: present(queue ?? undefined, "an answer has the queue"),
    counts: present(counts ?? undefined, "an answer has the counts"),
    partitions,
    failures,
  };
}

/** One page of jobs. Their records are read by the worker, like all others. */
export function loadJobs(
  { name, topic }: QueueName,
  filter: JobFilter,
  start?: PlaceInTopic,
): Promise<PeekJobsResponse> {
  const page = { maxJobs: PAGE_JOBS, withoutRecords: true, start };
  return callApi("peekJobs", { queue: name, topic, filter, ...page });
}

export function filterOfPlace({ partition, offset }: PlaceInTopic): JobFilter {
  return { partition, fromOffset: offset, endOffset: offset + 1 };
}

/** The job at a place; without a job and without a failure, the queue does not list it. */
export async function loadJob(
  queue: QueueName,
  place: PlaceInTopic,
): Promise<{ readonly job: QueuedJob | undefined; readonly failures: readonly QueueFailure[] }> {
  const { jobs, failures } = await loadJobs(queue, filterOfPlace(place));
  return { job: jobs[0], failures };
}
