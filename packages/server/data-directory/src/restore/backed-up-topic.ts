import { listBackups } from "@stratalog/archive";
import { CodedError } from "@stratalog/base";
import { isArchived, isRestoring, type MetadataImage, topicByName } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { readNewestMetadata } from "@stratalog/replicas";
import { backedUpMetadata } from "./backed-up-metadata.ts";
import { timeOf } from "./cluster-line.ts";
import { nameHistory } from "./name-history.ts";
import {
  type Lifetime,
  lifetimesIn,
  topicToRestore,
  type TopicToRestore,
} from "./topic-lifetimes.ts";

/** Which topic is meant: the one that had a name at a time. */
export interface TopicChoice {
  readonly name: string;
  readonly clusterId: string;
  readonly metadataAtMs: number;
}

/** What the backups of the metadata say about a topic. */
export interface BackedUpTopic extends TopicToRestore {
  /** The range of times of each topic that has had the name and is whole, oldest first. */
  readonly lifetimes: readonly string[];
  readonly damagedBackups: readonly string[];
}

/** Rejects like `backedUpMetadata`, and names the times and cluster ids to try instead. */
export async function backedUpTopic(
  store: ObjectStore,
  choice: TopicChoice,
): Promise<BackedUpTopic & { readonly image: MetadataImage }> {
  try {
    return await findTopic(store, choice);
  } catch (error) {
    const { code, message } = CodedError.from(error);
    if (code !== "INVALID_REQUEST") throw error;
    throw new CodedError(code, message + clusterAdvice(await formerIds(store, choice.clusterId)));
  }
}

async function findTopic(store: ObjectStore, choice: TopicChoice) {
  const { clusterId, name } = choice;
  const { backup, image, damaged } = await backedUpMetadata(store, choice);
  // The history is read second, so that it includes `backup` even while a cluster writes new ones.
  const lifetimes = lifetimesIn(await nameHistory(store, clusterId, name));
  const ranges = lifetimes.filter(({ last }) => !isRestoring(last.topic.config)).map(rangeText);
  const topic = topicByName(image, name);
  if (topic === undefined || !isArchived(topic.config)) {
    const problem = topic ? `topic ${name} has no tiered storage` : `there is no topic ${name}`;
    const message = `${problem} in the backup of ${timeOf(backup)}. ${timeAdvice(ranges)}`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const restored = topicToRestore({ backup, topic }, lifetimes);
  return { ...restored, image, lifetimes: ranges, damagedBackups: damaged };
}

/** The ids that a cluster had before it was restored or recovered. */
async function formerIds(store: ObjectStore, clusterId: string): Promise<readonly string[]> {
  const backups = await listBackups(store, clusterId, "metadata");
  const { intact } = await readNewestMetadata(store, backups);
  return intact?.image.archive?.earlier.map((one) => one.clusterId) ?? [];
}

function rangeText({ fromMs, toMs }: Lifetime): string {
  const to = toMs === undefined ? "now" : new Date(toMs).toISOString();
  return `from ${new Date(fromMs).toISOString()} to ${to}`;
}

function timeAdvice(ranges: readonly string[]): string {
  if (ranges.length === 0)
    return "The archive has no topic of that name, and keeps a deleted one only for remote.delete.delay.ms";
  const several = "Several topics have had that name, one in each range. ";
  return `${ranges.length > 1 ? several : ""}Give --at a time ${ranges.join(", or ")}`;
}

function clusterAdvice(clusterIds: readonly string[]): string {
  const flags = clusterIds.map((id) => `--cluster-id ${id}`).join(" or ");
  return flags && `. For a time before this cluster was restored, add ${flags}`;
}
