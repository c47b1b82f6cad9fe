import { encodeBase64, encodeUtf8, present } from "@stratalog/base";
import type {
  BusyKey,
  JobCounts,
  PeekJobsResponse,
  QueueDescription,
  QueuedJob,
  QueueFailure,
  QueuePartition,
  QueueThrottle,
} from "@stratalog/protocol";
import type { PlaceInTopic } from "../core/record-row.ts";
import { type ApiJson, type ApiRequest, callApi } from "./api.ts";
import { may, type RequiredPermission } from "./session.ts";

/** A broker waits half of a call's time for a partition without a leader. */
const DESCRIBE_TIMEOUT_MS = 4_000;
export const PAGE_JOBS = 25;
/** The contract's limit for one page of jobs. */
export const PEEK_JOBS_MAX = 1_000;

/** Share groups can use one name on several topics, so it takes both to name a queue. */
export type QueueName = Pick<QueueDescription, "name" | "topic">;
export type JobFilter = NonNullable<ApiRequest<"peekJobs">["filter"]>;

/** A queue's settings, with what currently applies to all of its jobs. */
export interface LiveQueue extends QueueDescription {
  readonly throttle: QueueThrottle | null;
}

/** A queue and its jobs. The counts leave out the partitions in `failures`. */
export interface QueueOverview {
  readonly queue: LiveQueue;
  readonly counts: JobCounts;
  readonly partitions: readonly QueuePartition[];
  readonly busiestKeys: readonly ApiJson<BusyKey>[];
  readonly failures: readonly QueueFailure[];
}

/** An operation on a queue needs a right on the group of its name, and one on its topic. */
export function queuePermissions(
  operation: "handleJobs" | "manageQueue",
  { name, topic }: QueueName,
): readonly [RequiredPermission, RequiredPermission] {
  return [
    [operation, name],
    ["fetch", topic],
  ];
}

/** The queues that the viewer may see: those of one topic, or all. */
export async function listVisibleQueues(topic = ""): Promise<readonly QueueDescription[]> {
  return may("describeQueue") ? (await callApi("listQueues", { topic })).queues : [];
}

export async function loadQueue({ name, topic }: QueueName): Promise<QueueOverview> {
  const { queue, counts, throttle, ...rest } = await callApi(
    "describeQueue",
    { queue: name, topic },
    { timeoutMs: DESCRIBE_TIMEOUT_MS },
  );
  return {
    queue: { ...present(queue ?? undefined, "an answer has the queue"), throttle },
    counts: present(counts ?? undefined, "an answer has the counts"),
    ...rest,
  };
}

/** One page of jobs. Their records are read by the worker, like all others. */
export function loadJobs(
  { name, topic }: QueueName,
  filter: JobFilter,
  start?: PlaceInTopic,
  maxJobs = PAGE_JOBS,
): Promise<PeekJobsResponse> {
  const page = { maxJobs, withoutRecords: true, start };
  return callApi("peekJobs", { queue: name, topic, filter, ...page });
}

export function filterOfPlace({ partition, offset }: PlaceInTopic): JobFilter {
  return { partition, fromOffset: offset, endOffset: offset + 1 };
}

/** The job at a place, if the queue has one there. */
export async function loadJob(
  { name, topic }: QueueName,
  place: PlaceInTopic,
): Promise<{ readonly job: QueuedJob | undefined; readonly outcome: string }> {
  const request = { queue: name, topic, job: place, withoutRecord: true };
  const { job, outcome } = await callApi("getJob", request);
  return { job: job ?? undefined, outcome };
}

/** The newest unfinished or dead job of a key, in a queue with unique keys. */
export async function findJobByKey(
  { name, topic }: QueueName,
  text: string,
): Promise<QueuedJob | null> {
  const key = encodeBase64(encodeUtf8(text));
  return (await callApi("getJob", { queue: name, topic, key, withoutRecord: true })).job;
}
