// What the commands that delete say about the archive. No deletion fails for want of an answer here.
import type { Admin, BrokerStore, DeleteRecordsOptions, PartitionArchive } from "@stratalog/client";
import { optionalAnswer } from "../shared/optional-answer.ts";
import { formatSpan } from "../output/figures.ts";
import { holdLines } from "../transaction/hold-text.ts";

/** The lines about a topic's archive. Both are absent when it has none. */
export interface DeletionNotice {
  /** To show before the deletion: why a restore may not bring everything back. */
  readonly warning?: string | undefined;
  /** To show afterwards: what becomes of the objects. */
  readonly outcome?: string;
}

/** What is known of a topic's uploads. A call that fails or is denied leaves its fields empty. */
interface Uploads {
  readonly partitionCount: number;
  readonly hasErasure: boolean;
  /** A partition is missing until its archive has begun. */
  readonly partitions: ReadonlyMap<number, PartitionArchive>;
  readonly brokers: readonly BrokerStore[];
}

/** For a topic that is about to be deleted for good. */
export async function topicDeletionNotice(
  admin: Admin,
  topic: string,
  signal: AbortSignal,
): Promise<DeletionNotice> {
  const uploads = await describeUploads(admin, topic, signal);
  if (uploads === undefined) return {};
  const delayMs = uploads.brokers.find(({ url }) => url !== undefined)?.deleteDelayMs;
  if (delayMs === 0)
    return { outcome: "its archive is deleted with it, because remote.delete.delay.ms is 0" };
  const time =
    delayMs === undefined
      ? "the brokers' remote.delete.delay.ms"
      : `${formatSpan(delayMs)} (remote.delete.delay.ms)`;
  const limit = uploads.hasErasure ? ", or less if an erasure is unfinished" : "";
  const ends = await optionalAnswer((call) => admin.describeEnds(topic, call), signal);
  const [hold] = holdLines(ends.value ?? []);
  const all = Array.from({ length: uploads.partitionCount }, (_, partition) => partition);
  const behind = all.filter((partition) => uploads.partitions.get(partition)?.pendingBytes !== 0);
  const obstacle =
    uploadObstacle(uploads, behind) ?? (hold && `uploads stop at an open transaction, and ${hold}`);
  return {
    warning: obstacle && `warning: the archive may lack its newest records: ${obstacle}`,
    outcome: `its objects stay in the archive for ${time}${limit}. Until then, \`strata topic restore\` brings back the uploaded records`,
  };
}

/** Warns if records that are about to be deleted cannot be uploaded first. */
export async function recordDeletionWarning(
  admin: Admin,
  topic: string,
  deletion: DeleteRecordsOptions & { readonly signal: AbortSignal },
): Promise<string | undefined> {
  const uploads = await describeUploads(admin, topic, deletion.signal);
  if (uploads === undefined) return undefined;
  const { value: starts = [] } = await optionalAnswer(
    (call) => admin.deleteRecords(topic, { ...deletion, ...call, dryRun: true }),
    deletion.signal,
  );
  const behind = starts
    .filter(
      ({ partition, offset }) => offset > (uploads.partitions.get(partition)?.endOffset ?? 0n),
    )
    .map(({ partition }) => partition);
  const obstacle = uploadObstacle(uploads, behind);
  return obstacle && `warning: the archive may lack some of these records: ${obstacle}`;
}

/** Undefined for a topic without an archive. */
async function describeUploads(
  admin: Admin,
  topic: string,
  signal: AbortSignal,
): Promise<Uploads | undefined> {
  const { value: described } = await optionalAnswer(
    (call) => admin.describeTopic(topic, call),
    signal,
  );
  const enable = described?.config.find(({ name }) => name === "remote.storage.enable");
  if (described === undefined || enable?.value.trim().toLowerCase() !== "true") return undefined;
  const [ofTopic, ofCluster] = await Promise.all([
    optionalAnswer((call) => admin.describeTopicArchive(topic, call), signal),
    // This call needs the permission to see the cluster, but also answers while a leader is missing.
    optionalAnswer((call) => admin.describeArchive({ ...call, topic }), signal),
  ]);
  const partitions = ofTopic.value ?? ofCluster.value?.topics[0]?.partitions ?? [];
  return {
    partitionCount: described.partitions.length,
    hasErasure: described.config.some(
      ({ name, value }) => name === "erasure.ms" && Number(value) >= 0,
    ),
    partitions: new Map(partitions.map((each) => [each.partition, each])),
    brokers: ofCluster.value?.brokers ?? [],
  };
}

/** Why the deletion will not upload what the partitions in `behind` still lack. */
function uploadObstacle(uploads: Uploads, behind: readonly number[]): string | undefined {
  if (behind.length === 0) return undefined;
  const archives = behind.flatMap((partition) => uploads.partitions.get(partition) ?? []);
  if (archives.some(({ isPaused }) => isPaused))
    return "remote.log.copy.disable has paused the uploads";
  const failing = [...archives, ...uploads.brokers].find(({ trouble }) => trouble !== undefined);
  return failing?.trouble ?? archives.find(({ isOverdue }) => isOverdue)?.overdueReason;
}
