import { ArchivePart, type ArchiveSettings, type Bucket } from "@stratalog/archive";
import {
  archiveFlag,
  archiveNumbers,
  hasCleanupPolicy,
  isArchived,
  staysWhole,
  type TopicImage,
} from "@stratalog/metadata";
import type { PartContext } from "@stratalog/partition";
import type { QueuePart } from "@stratalog/queues";

/** What the archives of one broker's replicas share. */
export interface ReplicaArchives {
  readonly clusterId: string;
  /** Undefined on a broker without a store. */
  readonly bucket: Bucket | undefined;
  readonly isDiskShort: () => boolean;
}

/** The part of a replica that is being opened. */
export function newArchivePart(
  { clusterId, bucket, isDiskShort }: ReplicaArchives,
  { topicId }: TopicImage,
  context: PartContext,
  queuePart: () => QueuePart,
): ArchivePart {
  const queues = () => queuePart().doneOffsets;
  return new ArchivePart(context, { clusterId, topicId, bucket, isDiskShort, queues });
}

/** What a topic asks of the archives of its partitions. */
export function archiveSettingsOf({ config, archiveTurn = 0 }: TopicImage): ArchiveSettings {
  const { uploadIntervalMs, ...local } = archiveNumbers(config);
  return {
    isOn: isArchived(config),
    turn: archiveTurn,
    isWhole: staysWhole(config),
    isCompacted: hasCleanupPolicy(config, "compact"),
    isPaused: archiveFlag(config, "remote.log.copy.disable"),
    uploadIntervalMs,
    local,
  };
}
