import { CodedError } from "@stratalog/base";
import {
  type GroupDescriptor,
  listSetAside,
  readSetAside,
  restoreSetAside,
  type SetAsideLog,
} from "@stratalog/log-store";
import { allGroups, isArchived, type MetadataImage, type TopicImage } from "@stratalog/metadata";
import { rebuiltSnapshot } from "@stratalog/replicas";
import { type ArchivedPartition, queueOffsetIn } from "../restore/archive-survey.ts";
import type { SetAsideSurvey } from "./directory-survey.ts";
import type { StoppedDirectory } from "./stopped-directory.ts";

/**
 * Describes the undamaged logs of clients' partitions that were set aside in a directory. After a
 * restore from copies of different moments, such a log may be the last one of a partition that
 * moved. A coordinator's is of no use: the state that its log builds on is deleted at once.
 */
export async function surveySetAside(
  { fileSystem, directory }: StoppedDirectory,
  image: MetadataImage,
): Promise<readonly SetAsideSurvey[]> {
  const topics = new Map(allGroups(image).map(({ group, topic }) => [group, topic]));
  const surveys: SetAsideSurvey[] = [];
  for (const log of await listSetAside(fileSystem, directory.path)) {
    const { group, replicaEpoch, setAsideMs, isKept } = log;
    const topic = topics.get(group);
    // A kept log was passed over before, and the partition has gone on without it.
    if (isKept || topic?.kind !== "clients") continue;
    let firstOffset: number | undefined;
    // The new replica would apply the whole log again, which it cannot do past a lost entry.
    let hasLostEntries = false;
    const content = await readSetAside(fileSystem, log, (frames) => {
      firstOffset ??= frames[0]?.baseOffset;
      hasLostEntries ||= frames.some(({ kind }) => kind === "lost");
    });
    const { lastTerm, lastIndex, nextOffset, problems } = content;
    if (problems.length > 0 || hasLostEntries || nextOffset === 0) continue;
    const place = { group, topicId: topic.topicId, replicaEpoch, setAsideMs };
    const start = isArchived(topic.config) && { firstOffset: firstOffset ?? 0 };
    surveys.push({ ...place, ...start, lastTerm, lastIndex, nextOffset });
  }
  return surveys;
}

/**
 * Copies a log that was set aside into a new replica, unless an earlier run has done that. If it
 * lacks its beginning, all its records are jobs again, and `archived` is what lies below it.
 */
export async function copySetAside(
  { fileSystem, directory, logs }: StoppedDirectory,
  source: SetAsideSurvey,
  descriptor: GroupDescriptor,
  {
    topic,
    archived,
  }: { readonly topic: TopicImage; readonly archived?: ArchivedPartition | undefined },
): Promise<void> {
  if (logs.group(descriptor.group) !== undefined) return;
  const isSource = ({ group, replicaEpoch, setAsideMs }: SetAsideLog): boolean =>
    group === source.group &&
    replicaEpoch === source.replicaEpoch &&
    setAsideMs === source.setAsideMs;
  const log = (await listSetAside(fileSystem, directory.path)).find(isSource);
  if (log === undefined) {
    const name = `${descriptor.topic}/${descriptor.partition}`;
    const message = `the old files of ${name} have left ${directory.path} since its survey: put them back`;
    throw new CodedError("DIRECTORY_UNUSABLE", message);
  }
  await logs.copies.fill(descriptor, (copy) =>
    restoreSetAside(fileSystem, log, copy, ({ firstIndex, firstOffset }) =>
      rebuiltSnapshot(descriptor.group, topic, {
        replayAfter: { index: firstIndex - 1, nextOffset: firstOffset },
        lastIndex: source.lastIndex,
        logStartOffset: firstOffset,
        queueOffsetOf: (queue) => (archived ? queueOffsetIn(archived, queue) : firstOffset),
        archive: archived?.state,
      }),
    ),
  );
}
