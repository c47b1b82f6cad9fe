import { type Backup, listBackups } from "@stratalog/archive";
import { CodedError } from "@stratalog/base";
import {
  erasureMsOf,
  isArchived,
  isRestoring,
  type MetadataImage,
  topicByName,
  type TopicImage,
  wantsKeyIndex,
} from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { readNewestMetadata } from "@stratalog/replicas";
import { backedUpMetadata } from "./backed-up-metadata.ts";
import { timeOf } from "./cluster-line.ts";

/** Which topic is meant: the one that had a name at a time. */
export interface TopicChoice {
  readonly name: string;
  readonly clusterId: string;
  readonly metadataAtMs: number;
}

/** What the backups of the metadata say about a topic. */
export interface BackedUpTopic {
  /** It has all partitions, including those that were added after the chosen time. */
  readonly topic: TopicImage;
  /** The time of the backup that the topic's settings come from. */
  readonly metadataAtMs: number;
  /** The range of times of each topic that has had the name and is whole, oldest first. */
  readonly lifetimes: readonly string[];
  /** Whether the topic was itself still being restored in its last backup. */
  readonly isPartial: boolean;
  readonly damagedBackups: readonly string[];
}

/** Rejects like `backedUpMetadata`, and names the times and cluster ids to try instead. */
export async function backedUpTopic(
  store: ObjectStore,
  choice: TopicChoice,
): Promise<BackedUpTopic & { readonly image: MetadataImage }> {
  const { name } = choice;
  const { topics, formerIds } = await nameHistory(store, choice);
  const lifetimes = [...topics.values()]
    .filter(({ topic }) => !isRestoring(topic.config))
    .map(({ from, to }) => `from ${from} to ${to}`)
    .toReversed();
  const flags = formerIds.map((id) => `--cluster-id ${id}`).join(" or ");
  const advice = flags && `. For a time before this cluster was restored, add ${flags}`;
  const { backup, image, damaged } = await backedUpMetadata(store, choice).catch(
    (cause: unknown) => {
      const { code, message } = CodedError.from(cause);
      throw code === "INVALID_REQUEST" ? new CodedError(code, message + advice) : cause;
    },
  );
  const then = topicByName(image, name);
  if (then === undefined || !isArchived(then.config)) {
    const problem = then ? `topic ${name} has no tiered storage` : `there is no topic ${name}`;
    const message = `${problem} in the backup of ${timeOf(backup)}. ${timesText(lifetimes)}`;
    throw new CodedError("INVALID_REQUEST", message + advice);
  }
  const listed = topics.get(then.topicId);
  // A running cluster may have written `backup` after the history was read.
  const last = listed && listed.backup.takenMs > backup.takenMs ? listed : { backup, topic: then };
  const chosen = needsLastSettings(then, last.topic) ? last : { backup, topic: then };
  const topic = { ...chosen.topic, partitions: last.topic.partitions };
  const metadataAtMs = chosen.backup.takenMs;
  const isPartial = isRestoring(last.topic.config);
  return { image, topic, metadataAtMs, lifetimes, isPartial, damagedBackups: damaged };
}

/** Whether the records that were written later do not fit the settings of `then`. */
function needsLastSettings(then: TopicImage, last: TopicImage): boolean {
  // Only a topic with erasure carries out erasure marks.
  if (erasureMsOf(then.config) === undefined && erasureMsOf(last.config) !== undefined) return true;
  // A key index needs each key in one partition.
  return wantsKeyIndex(then.config) && last.partitions.length > then.partitions.length;
}

/** Finds the archived topics that have had a name, newest first, each with its last backup. */
async function nameHistory(store: ObjectStore, { clusterId, name }: TopicChoice) {
  const topics = new Map<string, { backup: Backup; topic: TopicImage; from: string; to: string }>();
  let formerIds: readonly string[] | undefined;
  let to = "now";
  for (const backup of (await listBackups(store, clusterId, "metadata")).toReversed()) {
    const { intact } = await readNewestMetadata(store, [backup]);
    if (intact === undefined) continue;
    formerIds ??= intact.image.archive?.earlier.map((one) => one.clusterId);
    const topic = topicByName(intact.image, name);
    if (topic !== undefined && isArchived(topic.config)) {
      const last = topics.get(topic.topicId) ?? { backup, topic, to };
      topics.set(topic.topicId, { ...last, from: timeOf(backup) });
    }
    to = new Date(backup.takenMs - 1).toISOString();
  }
  return { topics, formerIds: formerIds ?? [] };
}

function timesText(lifetimes: readonly string[]): string {
  if (lifetimes.length === 0) return "No backup has an archived topic of that name";
  const several = "Several topics have had that name, one in each range. ";
  return `${lifetimes.length > 1 ? several : ""}Give --at a time ${lifetimes.join(", or ")}`;
}
