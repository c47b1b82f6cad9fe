import {
  type BackedUpGroup,
  listBackups,
  type ProgressBackup,
  readBackup,
} from "@stratalog/archive";
import { type GroupId, present } from "@stratalog/base";
import { groupsBackupShape, progressInBackup } from "@stratalog/coordinators";
import { coordinatorPartition, GROUPS_TOPIC } from "@stratalog/groups";
import { type MetadataImage, topicByName, topicsByName } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { type ArchivedPartition, type ArchiveSurvey, queueOffsetIn } from "../archive-survey.ts";
import { followChains } from "./follow-chains.ts";
import {
  type FirstInputOf,
  firstInputsOf,
  type ProgressHistory,
  readProgressHistory,
} from "./progress-history.ts";
import { RestoredPartitions } from "./restored-partitions.ts";
import { checkChoices, choiceFor, type ResumeChoices, sortedChoices } from "./resume-choices.ts";
import { groupStepsOf, resumeGroup, withAllPartitions, withLaterCommits } from "./resume-group.ts";
import { jobsFrom, resumeQueue } from "./resume-queue.ts";
import { type Resumed, type Resumption, totalWork } from "./resumption.ts";

interface Evidence {
  readonly image: MetadataImage;
  readonly archive: ArchiveSurvey;
  readonly restored: RestoredPartitions;
  readonly history: ProgressHistory;
  readonly firstInputOf: FirstInputOf;
  readonly fromOf: (name: string) => Resumed["from"];
}

/**
 * Decides where each group and queue resumes, and returns the survey with those offsets and jobs.
 * Rejects with a `StoreFailure`, or with INVALID_REQUEST for a bad choice.
 */
export async function planResumption(
  image: MetadataImage,
  archive: ArchiveSurvey,
  options: ResumeChoices & {
    readonly store: ObjectStore;
    readonly metadataAtMs?: number | undefined;
  },
): Promise<{ readonly archive: ArchiveSurvey; readonly resumption: Resumption }> {
  const { store, metadataAtMs = Infinity } = options;
  const restored = new RestoredPartitions(image, archive.partitions);
  // The backups under earlier cluster ids say nothing here, because their offsets were reused.
  const all = await listBackups(store, present(image.clusterId, "the cluster's id"), "progress");
  const series = all.filter(({ takenMs }) => takenMs <= metadataAtMs);
  const history = await readProgressHistory(store, series, restored);
  const choices = sortedChoices(options);
  const fromOf = (name: string) => {
    const from = choiceFor(choices, name) ?? "verified";
    return from === "verified" && !history.isVerified ? "unverified" : from;
  };
  const firstInputOf = firstInputsOf(history, restored);
  const evidence: Evidence = { image, archive, restored, history, firstInputOf, fromOf };
  const newest = await newestGroups(store, archive, history.backups.at(-1));
  const { groups, resumedGroups } = planGroups(newest, evidence);
  const { partitions, resumedQueues } = planQueues(evidence);
  const pipeline = { image, groups: newest, backups: history.backups };
  const consumers = followChains([...resumedGroups, ...resumedQueues], pipeline);
  checkChoices(choices, consumers);
  const damagedBackups = [...(archive.damagedBackups ?? []), ...history.damaged];
  const laggingTopics = restored.topicsBehind(
    (history.backups[1] ?? history.backups[0])?.ends ?? [],
  );
  return {
    archive: { ...archive, groups, partitions, damagedBackups },
    resumption: { consumers, laggingTopics, ...choices },
  };
}

/** The coordinators' own backups may know groups and commits that the last progress does not. */
export async function newestGroups(
  store: ObjectStore,
  archive: ArchiveSurvey,
  progress: ProgressBackup | undefined,
): Promise<readonly BackedUpGroup[]> {
  const groups = new Map(progress?.groups.map((one) => [one.groupId, one]));
  for (const { backup } of archive.groups) {
    for (const one of progressInBackup(await readBackup(store, backup.name, groupsBackupShape))) {
      groups.set(one.groupId, withLaterCommits(groups.get(one.groupId) ?? one, one));
    }
  }
  return [...groups.values()].toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

function planGroups(newest: readonly BackedUpGroup[], evidence: Evidence) {
  const { image, archive, history, restored, fromOf } = evidence;
  const coordinators = topicByName(image, GROUPS_TOPIC)?.partitions;
  if (coordinators === undefined) return { groups: [], resumedGroups: [] };
  const backups = groupStepsOf(history.backups, restored);
  const resumedGroups: Resumed[] = [];
  const chosen = newest.map((last) => {
    const [name, from] = [last.groupId, fromOf(last.groupId)];
    const steps = backups.map((backup) => backup.get(name));
    const whole = from === "start" ? withAllPartitions(last, restored) : last;
    const { group, work } = resumeGroup(whole, steps, from, evidence);
    const transactional = last.transactions && { isTransactional: true };
    resumedGroups.push({ kind: "group", name, from, ...work, ...transactional });
    return group;
  });
  const placed = Map.groupBy(chosen, ({ groupId }) =>
    coordinatorPartition(groupId as GroupId, coordinators.length),
  );
  const groups = coordinators.flatMap(({ partition }) => {
    const own = archive.groups.find((one) => one.partition === partition)?.backup;
    const source = history.newest ?? own;
    if (source === undefined) return [];
    const { name, takenMs } = source;
    return { partition, backup: { name, takenMs, groups: placed.get(partition) ?? [] } };
  });
  return { groups, resumedGroups };
}

function planQueues(evidence: Evidence) {
  const { image, archive, restored, fromOf } = evidence;
  const planned = archive.partitions.map((archived) => {
    const { queues = [] } = present(restored.topicOf(archived), "an archived topic");
    const queuePlans = queues.map((queue) => ({ queue, ...planJobs(archived, queue, evidence) }));
    return { archived, queuePlans };
  });
  const partitions = planned.map(({ archived, queuePlans }) => ({
    ...archived,
    resumedQueues: queuePlans.map(({ queue, jobs }) => ({ queue: queue.number, jobs })),
  }));
  const byQueue = Map.groupBy(
    planned.flatMap(({ queuePlans }) => queuePlans),
    ({ queue }) => queue,
  );
  const resumedQueues = topicsByName(image).flatMap(({ name: topic, queues = [] }) =>
    queues.map((queue): Resumed => {
      const counts = totalWork(byQueue.get(queue)?.map((part) => part.counts) ?? []);
      return { kind: "queue", name: queue.name, topic, from: fromOf(queue.name), ...counts };
    }),
  );
  return { partitions, resumedQueues };
}

function planJobs(
  archived: ArchivedPartition,
  queue: { readonly number: number; readonly name: string },
  evidence: Evidence,
) {
  const { history, restored, firstInputOf, fromOf } = evidence;
  const group = restored.groupOf(archived);
  const saved = history.backups.map(({ partitions }) =>
    partitions.find((one) => one.group === group)?.queues.find((one) => one.queue === queue.number),
  );
  const last = saved.at(-1);
  const newest = last?.jobs ?? jobsFrom(queueOffsetIn(archived, queue.number));
  const unopened = jobsFrom(Math.max(last?.firstOffset ?? 0, firstInputOf(archived)));
  const verified = saved.map((one) => one?.jobs ?? unopened);
  const steps = {
    verified,
    start: [...verified, jobsFrom(archived.state.startOffset)],
    newest: [],
    unverified: [],
  };
  return resumeQueue(steps[fromOf(queue.name)], newest, archived.state);
}
