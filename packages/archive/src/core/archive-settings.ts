/** What a topic asks of the archives of its partitions. */
export interface ArchiveSettings {
  readonly isOn: boolean;
  /** How often it was turned off. A broker whose metadata is behind its log ends no archive. */
  readonly turn: number;
  /** The records stay on the disks too: the topic is compacted, or has a key index. */
  readonly isWhole: boolean;
  readonly isCompacted: boolean;
  readonly isPaused: boolean;
  /** A committed record is in the store within this time. */
  readonly uploadIntervalMs: number;
  /** What stays on a disk of the archived records; −1 for all. */
  readonly local: { readonly retentionMs: number; readonly retentionBytes: number };
}

export const NO_ARCHIVE: ArchiveSettings = {
  isOn: false,
  turn: 0,
  isWhole: false,
  isCompacted: false,
  isPaused: false,
  uploadIntervalMs: 300_000,
  local: { retentionMs: -1, retentionBytes: -1 },
};

const MIB = 1024 * 1024;

/** Sizes and times that only tests change. */
export const ARCHIVE_LIMITS = {
  objectBytes: 16 * MIB,
  blockBytes: 2 * MIB,
  /** One read of the log. Verifying it occupies the event loop. */
  readBytes: MIB / 2,
  /** Blocks that are downloaded ahead of a sequential reader. */
  aheadBlocks: 8,
  /** Names in one listing of a reader. */
  pageObjects: 128,
  /** A deletion is repeated after this time, for the uploads of a deposed leader that came late. */
  resweepMs: 15 * 60_000,
  /** The longest that the store keeps records which compaction has removed. */
  rebaseMs: 7 * 24 * 60 * 60_000,
};
export type ArchiveLimits = Readonly<typeof ARCHIVE_LIMITS>;
