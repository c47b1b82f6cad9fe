import { ArchivePart, type ArchiveSettings, type Bucket } from "@stratalog/archive";
import type { TopicId } from "@stratalog/base";
import {
  allowsCompression,
  archiveFlag,
  archiveNumbers,
  erasureMsOf,
  hasCleanupPolicy,
  isArchived,
  staysWhole,
  type TopicImage,
} from "@stratalog/metadata";
import type { PartDefinition } from "@stratalog/partition";
import type { QueuePart } from "@stratalog/queues";

/** What the archives of one broker's replicas share. */
export interface ReplicaArchives {
  readonly clusterId: string;
  /** Undefined on a broker without a store. */
  readonly bucket: Bucket | undefined;
  readonly isDiskShort: () => boolean;
  /** See `ArchiveOptions.firstGeneration`. */
  readonly firstGenerationOf: (topicId: TopicId) => number;
}

/** The archive of a replica. `topic` returns the topic's current metadata. */
export function defineArchivePart(
  { clusterId, bucket, isDiskShort, firstGenerationOf }: ReplicaArchives,
  topic: () => TopicImage,
  {
    queuePart,
    retentionBytes,
  }: { readonly queuePart: () => QueuePart; readonly retentionBytes: () => number },
): PartDefinition<ArchivePart> {
  const queues = () => queuePart().doneOffsets;
  const { topicId } = topic();
  const firstGeneration = () => firstGenerationOf(topicId);
  const options = { clusterId, topicId, firstGeneration, bucket, isDiskShort, queues };
  return {
    create: (context) => new ArchivePart(context, options),
    settings: () => archiveSettingsOf(topic(), retentionBytes()),
  };
}

/** What a topic asks of the archives of its partitions. */
function archiveSettingsOf(
  { config, archiveGeneration = 0 }: TopicImage,
  retentionBytes: number,
): ArchiveSettings {
  const { uploadIntervalMs, ...local } = archiveNumbers(config, retentionBytes);
  const erasureMs = erasureMsOf(config);
  return {
    isOn: isArchived(config),
    generation: archiveGeneration,
    keepsLocalCopy: staysWhole(config),
    isCompacted: hasCleanupPolicy(config, "compact"),
    isPaused: archiveFlag(config, "remote.log.copy.disable"),
    allowsCompression: allowsCompression(config),
    hasErasure: erasureMs !== undefined,
    // A pass begins at half of the deadline, and waits until the archive has its records.
    uploadIntervalMs: Math.min(uploadIntervalMs, (erasureMs ?? Infinity) / 4),
    local,
  };
}
