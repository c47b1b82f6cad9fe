import {
  type BackedUpGroup,
  type Backup,
  listBackups,
  progressBackupShape,
  readNewestIntact,
  StoredPartition,
} from "@stratalog/archive";
import { CodedError, present } from "@stratalog/base";
import { erasureMsOf, isArchived, topicByName, type TopicImage } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { readNewestMetadata } from "@stratalog/replicas";
import { type BackupChoice, backedUpMetadata } from "./backed-up-metadata.ts";
import { timeOf } from "./cluster-line.ts";
import { downloadObjects } from "./download-objects.ts";
import { type ArchivedRange, rangeOf } from "./restore-report.ts";
import { newestGroups } from "./resume/plan-resumption.ts";
import { type ArchiveSource, surveyArchive } from "./survey-archive.ts";

/** A running broker takes each piece in one step, so small ones delay its other topics less. */
const PIECE = { maxBytes: 1024 * 1024, mayJoin: true };

interface TopicChoice extends BackupChoice {
  readonly name: string;
  readonly metadataAtMs: number;
  readonly nowMs: number;
  readonly allowsGaps: boolean;
}

/** What an archive has of one topic. */
export interface ArchivedTopic {
  readonly clusterId: string;
  readonly topic: TopicImage;
  /** The time of the backup that `topic` comes from. */
  readonly metadataAtMs: number;
  /** How many partitions the topic has in the last backup that knows it. */
  readonly lastPartitionCount: number;
  readonly damagedBackups: readonly string[];
  /** By partition. */
  readonly ranges: readonly ArchivedRange[];
  /** Changes when the archive deletes or rewrites records, but not when it gets new ones. */
  readonly version: string;
  /** The groups that had offsets in the topic, with only those offsets. */
  readonly groups: readonly Pick<BackedUpGroup, "groupId" | "offsets">[];
  /** Yields concatenated batches, beginning with the batch that contains `fromOffset`. */
  read(partition: number, fromOffset: number): AsyncIterable<Uint8Array>;
}

/** Finds the topic that had a name at a time. Rejects like `backedUpMetadata`. */
export async function findArchivedTopic(
  source: ArchiveSource,
  choice: TopicChoice,
): Promise<ArchivedTopic> {
  const { store } = source;
  const { name, nowMs, allowsGaps, metadataAtMs: backupsAtMs } = choice;
  const { backup, image, damaged } = await backedUpMetadata(store, choice);
  const clusterId = present(image.clusterId, "the cluster's id");
  const history = topicHistory(store, clusterId, name);
  const then = topicByName(image, name);
  if (then === undefined || !isArchived(then.config)) {
    const problem = then ? `topic ${name} has no tiered storage` : `there is no topic ${name}`;
    const message = `${problem} in the backup of ${timeOf(backup)}. ${await timesText(history)}`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  let last = { backup, topic: then };
  for await (const later of history) {
    if (later.topic?.topicId !== then.topicId) continue;
    last = { backup: later.backup, topic: later.topic };
    break;
  }
  // Later erasure marks come back with the records, and only a topic with erasure carries them out.
  const gainedErasure =
    erasureMsOf(then.config) === undefined && erasureMsOf(last.topic.config) !== undefined;
  const topic = gainedErasure ? last.topic : then;
  const { topicId } = topic;
  const options = { nowMs, backupsAtMs, allowsGaps, onlyTopic: topic };
  const survey = await surveyArchive(source, image, options);
  const series = await listBackups(store, clusterId, "progress");
  const early = series.filter(({ takenMs }) => takenMs <= backupsAtMs);
  const progress = await readNewestIntact(store, early, progressBackupShape);
  const groups = await newestGroups(store, survey, progress.intact?.content);
  const states = survey.partitions.map(({ state }) => state);
  return {
    clusterId,
    topic,
    metadataAtMs: (gainedErasure ? last.backup : backup).takenMs,
    lastPartitionCount: last.topic.partitions.length,
    damagedBackups: [...damaged, ...(survey.damagedBackups ?? []), ...progress.damaged],
    ranges: survey.partitions.map(rangeOf),
    version: JSON.stringify(states.map(({ turn, startOffset, base }) => [turn, startOffset, base])),
    groups: groups.flatMap(({ groupId, offsets: all }) => {
      const offsets = all.filter((one) => one.topicId === topicId);
      return offsets.length > 0 ? { groupId, offsets } : [];
    }),
    async *read(partition, startOffset) {
      const state = { ...present(states[partition], "a partition"), startOffset };
      const stored = new StoredPartition(store, { topicId, partition, generation: state.turn });
      for await (const { block, fromOffset } of downloadObjects(stored, state, name)) {
        for (let offset = fromOffset; offset < block.endOffset; ) {
          const { batches, nextOffset } = block.read(offset, PIECE);
          yield* batches;
          offset = nextOffset;
        }
      }
    },
  };
}

type TopicHistory = AsyncIterable<{
  readonly backup: Backup;
  readonly topic: TopicImage | undefined;
}>;

/** Yields each intact backup of the metadata, newest first, with its archived topic of a name. */
async function* topicHistory(store: ObjectStore, clusterId: string, name: string): TopicHistory {
  for (const backup of (await listBackups(store, clusterId, "metadata")).toReversed()) {
    const { intact } = await readNewestMetadata(store, [backup]);
    if (intact === undefined) continue;
    const topic = topicByName(intact.image, name);
    yield { backup, topic: topic && isArchived(topic.config) ? topic : undefined };
  }
}

/** Names the times that would work: one range for each topic that has had the name. */
async function timesText(history: TopicHistory): Promise<string> {
  const ranges = new Map<string, { readonly from: string; readonly to: string }>();
  let to = "now";
  for await (const { backup, topic } of history) {
    if (topic !== undefined) {
      ranges.set(topic.topicId, { to, ...ranges.get(topic.topicId), from: timeOf(backup) });
    }
    to = new Date(backup.takenMs - 1).toISOString();
  }
  if (ranges.size === 0) return "No backup has an archived topic of that name";
  const texts = [...ranges.values()].map((range) => `from ${range.from} to ${range.to}`);
  const several = ranges.size > 1 ? "Several topics have had that name, one in each range. " : "";
  return `${several}Give --at a time ${texts.toReversed().join(", or ")}`;
}
