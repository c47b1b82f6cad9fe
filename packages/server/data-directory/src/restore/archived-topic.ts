import {
  type ArchiveState,
  type BackedUpGroup,
  type BackedUpJobs,
  listBackups,
  progressBackupShape,
  readNewestIntact,
  StoredPartition,
} from "@stratalog/archive";
import { present } from "@stratalog/base";
import type { QueueImage, TopicImage } from "@stratalog/metadata";
import { queueOffsetIn } from "./archive-survey.ts";
import { type BackedUpTopic, backedUpTopic, type TopicChoice } from "./backed-up-topic.ts";
import { downloadObjects } from "./download-objects.ts";
import { hasMessageIds, idWindowIn, type RestoreTime } from "./id-window.ts";
import { type ArchivedRange, rangeOf } from "./restore-report.ts";
import { newestGroups } from "./resume/plan-resumption.ts";
import { jobsFrom, resumeQueue } from "./resume/resume-queue.ts";
import { type ArchiveSource, surveyArchive } from "./survey-archive.ts";

/** A running broker takes each piece in one step, so small ones delay its other topics less. */
const PIECE = { maxBytes: 1024 * 1024, mayJoin: true };

/** "before-ids" ends before the first message ids that still count. */
type Extent = "all" | "before-ids";

/** What an archive has of one topic. */
export interface ArchivedTopic extends BackedUpTopic {
  readonly clusterId: string;
  /** By partition. */
  readonly ranges: readonly ArchivedRange[];
  /** Changes when the archive deletes or rewrites records, but not when it gets new ones. */
  readonly version: string;
  /** The groups that had offsets in the topic, with only those offsets. */
  readonly groups: readonly Pick<BackedUpGroup, "groupId" | "offsets">[];
  /** `jobs` is by partition, and `pendingCount` is the number of those that will run. */
  readonly queues: readonly {
    readonly queue: QueueImage;
    readonly jobs: readonly BackedUpJobs[];
    readonly pendingCount: number;
  }[];
  /** Yields concatenated batches, beginning with the batch that contains `fromOffset`. */
  read(partition: number, fromOffset: number, extent: Extent): AsyncIterable<Uint8Array>;
}

/** Finds the records, groups and jobs of a topic. Rejects like `backedUpTopic`. */
export async function findArchivedTopic(
  source: ArchiveSource,
  choice: TopicChoice & { readonly nowMs: number; readonly allowsGaps: boolean },
): Promise<ArchivedTopic> {
  const { store } = source;
  const { clusterId, nowMs, allowsGaps, metadataAtMs: backupsAtMs } = choice;
  const { image, topic, damagedBackups: damaged, ...found } = await backedUpTopic(store, choice);
  const { topicId } = topic;
  const options = { nowMs, backupsAtMs, allowsGaps, onlyTopic: topic };
  const survey = await surveyArchive(source, image, options);
  const series = await listBackups(store, clusterId, "progress");
  const early = series.filter(({ takenMs }) => takenMs <= backupsAtMs);
  const progress = await readNewestIntact(store, early, progressBackupShape);
  const known = [...(await newestGroups(store, survey, progress.intact?.content))];
  const backups = progress.intact ? [progress.intact.content] : [];
  // A group or queue that had only just begun is in no earlier backup. The next backup may have
  // been collected before the chosen time, so the one after it is read too.
  for (const next of series.filter(({ takenMs }) => takenMs > backupsAtMs).slice(0, 2)) {
    const { intact } = await readNewestIntact(store, [next], progressBackupShape);
    known.push(...(intact?.content.groups ?? []));
    if (intact !== undefined) backups.push(intact.content);
  }
  const queues = (topic.queues ?? []).map((queue) => {
    const resumed = survey.partitions.map((archived) => {
      const { group } = present(topic.partitions[archived.partition], "a partition");
      const saved = backups
        .flatMap(({ partitions }) => partitions.find((one) => one.group === group)?.queues ?? [])
        .find((one) => one.queue === queue.number);
      const jobs = saved?.jobs ?? jobsFrom(queueOffsetIn(archived, queue.number));
      return resumeQueue([], jobs, archived.state);
    });
    const pendingCount = resumed.reduce((sum, { counts }) => sum + counts.pendingCount, 0);
    return { queue, jobs: resumed.map(({ jobs }) => jobs), pendingCount };
  });
  const inTopic = known.filter(({ offsets }) => offsets.some((one) => one.topicId === topicId));
  const groups = [...Map.groupBy(inTopic, ({ groupId }) => groupId).values()].map(([first]) =>
    present(first, "group"),
  );
  const states = survey.partitions.map(({ state }) => state);
  return {
    clusterId,
    topic,
    ...found,
    damagedBackups: [...damaged, ...(survey.damagedBackups ?? []), ...progress.damaged],
    ranges: survey.partitions.map(rangeOf),
    version: JSON.stringify(states.map(({ turn, startOffset, base }) => [turn, startOffset, base])),
    groups: groups.map(({ groupId, offsets }) => {
      return { groupId, offsets: offsets.filter((one) => one.topicId === topicId) };
    }),
    queues,
    read(partition, startOffset, extent) {
      const state = { ...present(states[partition], "a partition"), startOffset };
      const stored = new StoredPartition(store, { topicId, partition, generation: state.turn });
      const time = { nowMs, slowClocks: survey.slowClocks ?? [] };
      return readBatches(stored, state, topic, { extent, ...time });
    },
  };
}

async function* readBatches(
  stored: StoredPartition,
  state: ArchiveState,
  topic: TopicImage,
  { extent, ...time }: RestoreTime & { readonly extent: Extent },
): AsyncGenerator<Uint8Array> {
  const endsAtIds = extent === "all" ? () => false : await idWindowIn(stored, state, topic, time);
  for await (const { object, block, fromOffset } of downloadObjects(stored, state, topic.name)) {
    for (let offset = fromOffset; offset < block.endOffset;) {
      const { batches, nextOffset } = block.read(offset, PIECE);
      if (endsAtIds(object) && hasMessageIds(batches)) return;
      yield* batches;
      offset = nextOffset;
    }
  }
}
