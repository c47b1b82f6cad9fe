/** A topic's settings for the archives of its partitions. */
export interface ArchiveSettings {
  readonly isOn: boolean;
  /**
   * How many times the topic's archive has been turned off or lost. A leader ends its archive only
   * when this is higher than the generation in its log, so a broker with stale metadata never ends
   * one.
   */
  readonly generation: number;
  /**
   * True when archived records also stay on the disks: the topic is compacted or has a key index.
   */
  readonly keepsLocalCopy: boolean;
  readonly isCompacted: boolean;
  readonly hasErasure?: boolean;
  readonly isPaused: boolean;
  /** Whether new objects are compressed. */
  readonly allowsCompression?: boolean;
  /** A committed record is uploaded within this time. */
  readonly uploadIntervalMs: number;
  /** How much of the archived records a replica keeps on its disk. −1 keeps everything. */
  readonly local: { readonly retentionMs: number; readonly retentionBytes: number };
}

export const NO_ARCHIVE: ArchiveSettings = {
  isOn: false,
  generation: 0,
  keepsLocalCopy: false,
  isCompacted: false,
  isPaused: false,
  uploadIntervalMs: 300_000,
  local: { retentionMs: -1, retentionBytes: -1 },
};

const MIB = 1024 * 1024;

/** Sizes and times that only tests change. */
export const ARCHIVE_LIMITS = {
  /** These two count plain bytes, and so limit the memory however well a topic compresses. */
  objectBytes: 16 * MIB,
  blockBytes: 2 * MIB,
  /** The size of one read of the log. It is small because checking it blocks the event loop. */
  readBytes: MIB / 2,
  /** How many blocks are downloaded ahead of a sequential reader. */
  aheadBlocks: 8,
  /** How many object names a reader asks for in one listing. */
  pageObjects: 128,
  /** A leader repeats its deletions after this time, to catch a deposed leader's late uploads. */
  resweepMs: 15 * 60_000,
  /** An erasure waits this long for an upload that was given up, which may still arrive. */
  lateUploadMs: 60_000,
  /** How long the store may keep records that compaction has removed from the log. */
  rebaseMs: 7 * 24 * 60 * 60_000,
};
export type ArchiveLimits = Readonly<typeof ARCHIVE_LIMITS>;
