import { decodeUtf8Strict, encodeUtf8 } from "@stratalog/base";
import { type CleaningState, isCleaningState } from "./compaction/cleaning-state.ts";
import { type GroupDescriptor, isCount, parseGroupDescriptor } from "./group-descriptor.ts";
import type { StoredHardState } from "./hard-state.ts";
import { parseMembership, type StoredMembership } from "./membership.ts";
import type { TermRun } from "./term-runs.ts";

// Checkpoints are stored in the key-value store: one value per group, one per segment, one for the
// WAL; versioned JSON. The store protects each value with its own checksum. A checkpoint is
// written only after the files that it names are synced.

/** One segment according to its checkpoint: its first `sizeBytes` bytes are synced and trusted. */
export interface SegmentInfo {
  readonly baseIndex: number;
  readonly baseOffset: number;
  readonly lastIndex: number;
  /** Offset after the segment's last record. */
  readonly nextOffset: number;
  readonly sizeBytes: number;
  /** Largest timestamp in the headers of the segment's batches, −1 when it has no records. */
  readonly maxTimestampMs: number;
  /**
   * Whether each batch is known to have its largest timestamp in its header. Otherwise records may
   * be newer than `maxTimestampMs` and the index say: earlier releases stored batches without it.
   */
  readonly hasAllTimes?: boolean | undefined;
  /** The broker's wall clock when the segment was created. */
  readonly createdMs: number;
  /** Distinguishes the segment from an earlier one with the same name. */
  readonly identity: number;
  /** Sealed: never written again. */
  readonly isSealed: boolean;
  /** Set when the segment is rewritten. It keeps the file's name apart from the replaced one. */
  readonly generation?: number;
  /** The size of the file, if it is compressed. `sizeBytes` and all positions stay the plain ones. */
  readonly storedBytes?: number;
  /** Compression was tried, and saved too little. */
  readonly isIncompressible?: boolean;
}

/** The size of a segment's file. */
export function storedBytesOf(info: Pick<SegmentInfo, "sizeBytes" | "storedBytes">): number {
  return info.storedBytes ?? info.sizeBytes;
}

/**
 * State of one Raft group's log after all WAL batches up to `batch`. A frame is one entry of the
 * log. Indexes count frames; offsets count the records in them.
 */
export interface GroupCheckpoint {
  readonly descriptor: GroupDescriptor;
  readonly batch: number;
  readonly firstIndex: number;
  readonly firstOffset: number;
  readonly lastIndex: number;
  readonly nextOffset: number;
  readonly logStartOffset: number;
  /** Frames at and below this index may be removed. */
  readonly droppableIndex: number;
  /** Term of the frame before `firstIndex`. */
  readonly termBefore: number;
  readonly termRuns: readonly TermRun[];
  /** Indexes of the membership changes in the log, so that a start need not scan for them. */
  readonly configIndexes: readonly number[];
  /** Absent while the group has the members that it was created with. */
  readonly membership?: StoredMembership;
  readonly hardState: StoredHardState;
  /** Why the replica may not vote, lead or acknowledge. Stays set until the group is dropped. */
  readonly damage?: string;
  /** Base indexes of the segments that wait for a repair. */
  readonly damagedSegments?: readonly number[];
  /** Absent while the log was never compacted. */
  readonly cleaning?: CleaningState;
}

/** State of the WAL. */
export interface WalCheckpoint {
  /** Recovery begins with this batch, the first one of its file. */
  readonly replayFrom: number;
  /** Every batch up to this one is synced. */
  readonly syncedThrough: number;
}

/** A decoded value; "later" when a later release wrote it, undefined when it does not parse. */
export type Stored<T> = T | "later" | undefined;

const VERSION = 1;
/** For a value with a membership or a generation: an older release must not ignore these fields. */
const EXTENDED_VERSION = 2;
/** For a compressed segment. */
const COMPRESSED_VERSION = 3;
const GROUP_DIGITS = 10;
const INDEX_DIGITS = 20;
const PREFIX = "log/";

/** All keys of the log store, as a half-open range: "0" is the character after "/". */
export const CHECKPOINT_KEYS = { from: PREFIX, to: "log0" } as const;
/** Key of the WAL's checkpoint. */
export const WAL_KEY = `${PREFIX}wal`;

/** Key of a group's checkpoint. */
export function groupKey(group: number): string {
  return `${PREFIX}group/${String(group).padStart(GROUP_DIGITS, "0")}`;
}

/** Key of the checkpoint of a partial copy: a log still being copied from another broker. */
export function copyKey(group: number): string {
  return `${PREFIX}copy/${String(group).padStart(GROUP_DIGITS, "0")}`;
}

/** Key of a segment's checkpoint. */
export function segmentKey(group: number, baseIndex: number): string {
  const digits = String(baseIndex).padStart(INDEX_DIGITS, "0");
  return `${PREFIX}segment/${String(group).padStart(GROUP_DIGITS, "0")}/${digits}`;
}

const GROUP_KEY = /^log\/group\/(\d{10})$/;
const COPY_KEY = /^log\/copy\/(\d{10})$/;
const SEGMENT_KEY = /^log\/segment\/(\d{10})\/(\d{20})$/;

/** What a key identifies, or undefined for a key of another kind. */
export function parseCheckpointKey(
  key: string,
):
  | { readonly kind: "wal" }
  | { readonly kind: "group"; readonly group: number }
  | { readonly kind: "copy"; readonly group: number }
  | { readonly kind: "segment"; readonly group: number; readonly baseIndex: number }
  | undefined {
  if (key === WAL_KEY) return { kind: "wal" };
  const group = GROUP_KEY.exec(key);
  if (group !== null) return { kind: "group", group: Number(group[1]) };
  const copy = COPY_KEY.exec(key);
  if (copy !== null) return { kind: "copy", group: Number(copy[1]) };
  const segment = SEGMENT_KEY.exec(key);
  if (segment === null) return undefined;
  return { kind: "segment", group: Number(segment[1]), baseIndex: Number(segment[2]) };
}

/** The stored form of a checkpoint value. */
export function encodeCheckpoint(value: GroupCheckpoint | SegmentInfo | WalCheckpoint): Uint8Array {
  const hasMembership = "membership" in value && value.membership !== undefined;
  const plainVersion = hasMembership || "generation" in value ? EXTENDED_VERSION : VERSION;
  const version = "storedBytes" in value ? COMPRESSED_VERSION : plainVersion;
  return encodeUtf8(JSON.stringify({ version, ...value }));
}

/** A membership by itself, as a WAL record holds it. */
export function encodeMembership(membership: StoredMembership): Uint8Array {
  return encodeUtf8(JSON.stringify({ version: VERSION, ...membership }));
}

export function decodeMembership(bytes: Uint8Array): Stored<StoredMembership> {
  const fields = parseFields(bytes);
  return fields === undefined || fields === "later" ? fields : parseMembership(fields);
}

export function decodeWalCheckpoint(bytes: Uint8Array): Stored<WalCheckpoint> {
  const fields = parseFields(bytes);
  if (fields === undefined || fields === "later") return fields;
  const { replayFrom, syncedThrough } = fields;
  return isCount(replayFrom) && isCount(syncedThrough) ? { replayFrom, syncedThrough } : undefined;
}

export function decodeSegmentInfo(bytes: Uint8Array): Stored<SegmentInfo> {
  const fields = parseFields(bytes, COMPRESSED_VERSION);
  if (fields === undefined || fields === "later") return fields;
  const { baseIndex, baseOffset, lastIndex, nextOffset, sizeBytes } = fields;
  const { maxTimestampMs, createdMs, identity, isSealed, generation, storedBytes } = fields;
  if (generation !== undefined && !isCount(generation)) return undefined;
  if (storedBytes !== undefined && !isCount(storedBytes)) return undefined;
  if (!isCount(baseIndex) || !isCount(baseOffset) || !isCount(lastIndex)) return undefined;
  if (!isCount(nextOffset) || !isCount(sizeBytes) || !isCount(createdMs)) return undefined;
  if (!isCount(identity) || typeof isSealed !== "boolean") return undefined;
  if (typeof maxTimestampMs !== "number" || !Number.isSafeInteger(maxTimestampMs)) return undefined;
  return {
    baseIndex,
    baseOffset,
    lastIndex,
    nextOffset,
    sizeBytes,
    maxTimestampMs,
    createdMs,
    identity,
    isSealed,
    ...(generation !== undefined && { generation }),
    ...(storedBytes !== undefined && { storedBytes }),
    ...(fields["isIncompressible"] === true && { isIncompressible: true }),
    ...(fields["hasAllTimes"] === true && { hasAllTimes: true }),
  };
}

export function decodeGroupCheckpoint(bytes: Uint8Array): Stored<GroupCheckpoint> {
  const fields = parseFields(bytes, EXTENDED_VERSION);
  if (fields === undefined || fields === "later") return fields;
  const checkpoint = parseGroupCheckpoint(fields);
  if (checkpoint === undefined || fields["version"] === VERSION) return checkpoint;
  const membership = parseMembership(fields["membership"]);
  return membership === undefined ? undefined : { ...checkpoint, membership };
}

function parseGroupCheckpoint(fields: Fields): GroupCheckpoint | undefined {
  const descriptor = parseGroupDescriptor(fields["descriptor"]);
  const hardState = parseHardState(fields["hardState"]);
  if (descriptor === undefined || hardState === undefined) return undefined;
  const { batch, firstIndex, firstOffset, lastIndex, nextOffset } = fields;
  const { logStartOffset, droppableIndex, termBefore, damage, cleaning } = fields;
  if (cleaning !== undefined && !isCleaningState(cleaning)) return undefined;
  if (!isCount(batch) || !isCount(firstIndex) || !isCount(firstOffset)) return undefined;
  if (!isCount(lastIndex) || !isCount(nextOffset) || !isCount(logStartOffset)) return undefined;
  if (!isCount(droppableIndex) || !isCount(termBefore)) return undefined;
  if (damage !== undefined && typeof damage !== "string") return undefined;
  const termRuns = parseTermRuns(fields["termRuns"]);
  const { configIndexes, damagedSegments = [] } = fields;
  if (!Array.isArray(damagedSegments) || !damagedSegments.every(isCount)) return undefined;
  if (termRuns === undefined) return undefined;
  if (!Array.isArray(configIndexes) || !configIndexes.every(isCount)) return undefined;
  return {
    descriptor,
    batch,
    firstIndex,
    firstOffset,
    lastIndex,
    nextOffset,
    logStartOffset,
    droppableIndex,
    termBefore,
    termRuns,
    configIndexes,
    hardState,
    ...(damage === undefined ? {} : { damage }),
    ...(damagedSegments.length > 0 && { damagedSegments }),
    ...(cleaning !== undefined && { cleaning }),
  };
}

type Fields = Partial<Record<string, unknown>>;

function parseFields(bytes: Uint8Array, versionMax = VERSION): Stored<Fields> {
  const text = decodeUtf8Strict(bytes);
  if (text === undefined) return undefined;
  const value = parseJson(text);
  if (typeof value !== "object" || value === null) return undefined;
  const fields: Fields = { ...value };
  const { version } = fields;
  if (!isCount(version) || version < VERSION) return undefined;
  return version > versionMax ? "later" : fields;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // Callers report malformed text as damage.
    return undefined;
  }
}

function parseHardState(value: unknown): StoredHardState | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  const fields: Fields = { ...value };
  const { term, vote, commit } = fields;
  return isCount(term) && isCount(vote) && isCount(commit) ? { term, vote, commit } : undefined;
}

function parseTermRuns(value: unknown): TermRun[] | undefined {
  if (!Array.isArray(value)) return undefined;
  const runs: TermRun[] = [];
  for (const item of value as unknown[]) {
    if (typeof item !== "object" || item === null) return undefined;
    const fields: Fields = { ...item };
    const { term, startIndex, startOffset } = fields;
    if (!isCount(term) || !isCount(startIndex) || !isCount(startOffset)) return undefined;
    runs.push({ term, startIndex, startOffset });
  }
  return runs;
}
