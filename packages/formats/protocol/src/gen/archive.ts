// Generated from proto/stratalog/v1/archive.proto by scripts/generate.ts.
// Do not edit; a test compares.

/** How much of a partition is in tiered storage, as its leader sees it. */
export interface PartitionArchive {
  /** First offset of the partition. */
  readonly startOffset: number;
  /** The records from start_offset to here are in the store. */
  readonly endOffset: number;
  /** First offset on the leader's disk. */
  readonly localStartOffset: number;
  /** Bytes that the leader's replica takes on its disk. */
  readonly localBytes: number;
  /** Bytes in the store; absent until a new leader has listed its objects. */
  readonly archivedBytes?: number;
  /** An estimate of the committed bytes that are not in the store yet. */
  readonly pendingBytes: number;
  /** For how long the oldest of them has waited, in milliseconds; 0 without any. */
  readonly pendingMs: number;
  /**
   * True when that is a minute more than remote.upload.interval.ms allows, and uploads are not paused.
   */
  readonly overdue: boolean;
  /** True with remote.log.copy.disable. */
  readonly paused: boolean;
  /**
   * True when the disks keep all records too: the topic is compacted or indexed, or has a default backup.
   */
  readonly whole: boolean;
  /** Why the leader cannot upload, delete or read, as a sentence; otherwise absent. */
  readonly trouble?: string;
  /** What overdue uploads wait for. Absent unless they are overdue. */
  readonly overdueReason?: string;
}

/** Asks a broker about its object store. */
export interface DescribeArchiveRequest {
  /** Name of a topic; empty for all. */
  readonly topic: string;
}

/** The archive according to one broker. */
export interface DescribeArchiveResponse {
  /** The store's URL, without keys; absent when this broker has none. */
  readonly url?: string;
  /** True when the last probe found this cluster's id in the store. */
  readonly usable: boolean;
  /**
   * What is wrong with the store or with the cluster's backups, as a sentence; otherwise absent.
   */
  readonly trouble?: string;
  /** Milliseconds that the last probe of the store took, or has taken so far. */
  readonly answerMs: number;
  /** remote.delete.delay.ms of this broker; absent without a store. */
  readonly deleteDelayMs?: number;
  /** The archived topics, by name. */
  readonly topics: readonly ArchivedTopic[];
  /**
   * True when the cluster had its store before 0.11.0, and this broker has no remote.storage.default.
   */
  readonly needsDefault: boolean;
}

/** A topic that is uploaded to the archive. */
export interface ArchivedTopic {
  /** Name of the topic. */
  readonly name: string;
  /** Number of all its partitions. */
  readonly partitionCount: number;
  /** Those that the answering broker leads, and whose archive has begun. */
  readonly led: readonly LedArchive[];
}

/** The archive of a partition that the answering broker leads. */
export interface LedArchive {
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** Epoch in which the broker leads it. */
  readonly leaderEpoch: number;
  /** Its state. */
  readonly archive: PartitionArchive | null;
}

/** Asks for one step of a check of a partition's objects. */
export interface VerifyArchiveRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** 0 for the first step, then next_offset of the last one. */
  readonly fromOffset: number;
  /** Also downloads the objects, and compares their checksums. */
  readonly deep: boolean;
}

/** What one step has found. It covers up to 1,000 objects, or about 64 MiB when it is deep. */
export interface VerifyArchiveResponse {
  /** First offset of the partition. */
  readonly startOffset: number;
  /** End of the archived records. The check is complete when next_offset has reached it. */
  readonly endOffset: number;
  /** The records below it are checked. */
  readonly nextOffset: number;
  /** Number of objects that this step has checked. */
  readonly objectCount: number;
  /** Their size, in bytes. */
  readonly sizeBytes: number;
  /** What is missing or damaged. */
  readonly faults: readonly ArchiveFault[];
  /** Why the store could not be asked, as a sentence. Nothing was checked then. */
  readonly trouble?: string;
}

/** An object that is missing or damaged. */
export interface ArchiveFault {
  /** Its name relative to the store's URL. For a missing object, the known prefix of its name. */
  readonly object: string;
  /** True when it is missing, false when it is damaged. */
  readonly missing: boolean;
  /**
   * True for the restore point, which has no records and tells a restore where the partition
   * begins.
   */
  readonly mark: boolean;
  /** First offset that cannot be read from the store. */
  readonly fromOffset: number;
  /** End of these offsets. */
  readonly endOffset: number;
  /** What is wrong, as a sentence. */
  readonly message: string;
}

/** The end of a rehearsal. */
export interface TakeOverArchiveRequest {
  /** Only reports what would be taken over. Default false. */
  readonly validateOnly: boolean;
}

/** The cluster owns all objects that it reads. */
export interface TakeOverArchiveResponse {
  /** The earlier cluster ids that were not taken over before. */
  readonly clusterIds: readonly string[];
}

/** Asks to continue with an empty store in place of a lost one. */
export interface ReplaceArchiveRequest {
  /** Only reports which offsets would be gone. Default false. */
  readonly validateOnly: boolean;
}

/** What the replacement costs. */
export interface ReplaceArchiveResponse {
  /** The URL of the store that the answering broker is configured with, without keys. */
  readonly url: string;
  /** False when that store is the cluster's own already. Nothing is changed then. */
  readonly needed: boolean;
  /** The partitions of all archived topics; empty unless needed. */
  readonly partitions: readonly ReplacedPartition[];
}

/** What is left of a partition without the lost store. */
export interface ReplacedPartition {
  /** Name of the topic, followed by "(deleted)" if it is deleted and can still be restored. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** First offset of the partition before the replacement. */
  readonly startOffset: number;
  /** First offset that a replica has on its disk. The records below it are gone. */
  readonly firstKeptOffset: number;
  /** The offset after the partition's last record. */
  readonly endOffset: number;
}
