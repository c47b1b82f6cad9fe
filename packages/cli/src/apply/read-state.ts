import { CodedError } from "@stratalog/base";
import type { QueueSummary, Stratalog } from "@stratalog/client";
import {
  type AccessInCluster,
  type ClusterFile,
  type ClusterState,
  ownSettings,
  type QueueInCluster,
  type TopicInCluster,
} from "@stratalog/cluster-file";
import { erasureMsOf, queueRetention, wantsKeyIndex } from "@stratalog/metadata";
import { unlessDenied } from "../access/unless-denied.ts";
import { inGroups } from "./in-groups.ts";

/**
 * Reads what a file names, so that applying it needs no other permissions. Without a file, it reads
 * all that the user may see.
 */
export async function readState(
  client: Stratalog,
  file: ClusterFile | undefined,
  signal: AbortSignal,
): Promise<ClusterState> {
  // This call comes first, because it waits until the cluster has formed.
  const listed = await client.admin().listTopics({ signal });
  const { brokers } = await client.admin().describeCluster({ signal });
  const summaries = await client.admin().listQueues({ signal });
  const wantedQueues = new Map(file?.queues.map((queue) => [queue.name, queue]));
  const queues = await inGroups(summaries, async (queue): Promise<QueueInCluster> => {
    const isWanted =
      file === undefined
        ? queue.origin === "created"
        : wantedQueues.get(queue.name)?.schedules !== undefined;
    return { ...queue, schedules: isWanted ? await readSchedules(client, queue, signal) : [] };
  });
  const named = new Set([
    ...(file?.topics ?? listed).map(({ name }) => name),
    ...(file?.queues ?? []).map(({ name, topic }) => topic?.value ?? name),
    ...queues.filter(({ name }) => wantedQueues.has(name)).map(({ topic }) => topic),
  ]);
  const withErasure = new Set(
    file?.topics.filter(({ settings }) => settings.has("erasure.ms")).map(({ name }) => name),
  );
  const withPolicy = new Map(
    file?.topics
      .filter(({ settings }) => settings.has("cleanup.policy"))
      .map(({ name, partitions }) => [name, partitions?.value]),
  );
  const topics = await inGroups(
    listed.filter(({ name }) => named.has(name)),
    async ({ name }) => {
      const found = await readTopic(client, name, signal);
      const isHeld = queues.some((queue) => queue.topic === name && queue.holdsRecords);
      const mayRemove = !isHeld && queueRetention(ownSettings(found)).removesDone;
      const growsWithPolicy = (withPolicy.get(name) ?? 0) > found.partitionCount;
      const topic = mayRemove || growsWithPolicy ? await withUse(client, found, signal) : found;
      return withErasure.has(name) ? await withIndexState(client, topic, signal) : topic;
    },
  );
  const needsAccess = file === undefined || file.users.length + file.quotas.length > 0;
  const reading = needsAccess ? readAccess(client, signal) : undefined;
  const access = await (file === undefined && reading ? unlessDenied(reading) : reading);
  return {
    brokerCount: brokers.length,
    topics: new Map(topics.map((each) => [each.name, each])),
    queues,
    access,
  };
}

async function readTopic(
  client: Stratalog,
  name: string,
  signal: AbortSignal,
): Promise<TopicInCluster> {
  const { partitions, ...topic } = await client.admin().describeTopic(name, { signal });
  return { ...topic, partitionCount: partitions.length };
}

async function withUse(
  client: Stratalog,
  topic: TopicInCluster,
  signal: AbortSignal,
): Promise<TopicInCluster> {
  const ends = await client.admin().listOffsets({ topic: topic.name, at: "latest" }, { signal });
  return { ...topic, isUnused: ends.every(({ offset }) => offset === 0n) };
}

async function withIndexState(
  client: Stratalog,
  topic: TopicInCluster,
  signal: AbortSignal,
): Promise<TopicInCluster> {
  const settings = ownSettings(topic);
  if (!wantsKeyIndex(settings) || erasureMsOf(settings) !== undefined) return topic;
  const { state } = await client.admin().describeKeyIndex(topic.name, { signal });
  return { ...topic, isBuildingIndex: state !== "ready" };
}

async function readSchedules(
  client: Stratalog,
  { name: queue, topic }: QueueSummary,
  signal: AbortSignal,
): Promise<QueueInCluster["schedules"]> {
  const schedules = await client.queue({ name: queue, topic }).schedules({ signal });
  return schedules.map(({ name, cron, timeZone, everyMs, job }) => {
    if (job === undefined) {
      const needs = `read on group ${queue} and on topic ${topic}`;
      throw new CodedError("ACCESS_DENIED", `reading the schedules of ${queue} needs ${needs}`);
    }
    const { key, value, headers } = job;
    return { name, cron, timeZone, everyMs, job: { key, value, headers } };
  });
}

async function readAccess(client: Stratalog, signal: AbortSignal): Promise<AccessInCluster> {
  const description = await client.access().describe({ signal });
  const users = await client.access().listUsers({ signal });
  return { ...description, users: new Map(users.map((user) => [user.name, user])) };
}
