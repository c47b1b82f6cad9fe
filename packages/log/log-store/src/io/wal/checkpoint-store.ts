import {
  CodedError,
  type KeyRange,
  type KeyValueChange,
  type KeyValueStore,
  laterRelease,
} from "@stratalog/base";
import {
  CHECKPOINT_KEYS,
  copyKey,
  decodeGroupCheckpoint,
  decodeSegmentInfo,
  decodeWalCheckpoint,
  encodeCheckpoint,
  type GroupCheckpoint,
  groupKey,
  parseCheckpointKey,
  type SegmentInfo,
  segmentKey,
  type Stored,
  WAL_KEY,
  type WalCheckpoint,
} from "../../core/checkpoint-format.ts";

/** All checkpoints in the key-value store. */
export interface StoredCheckpoints {
  /** Undefined in a new directory. */
  readonly wal: WalCheckpoint | undefined;
  readonly groups: ReadonlyMap<number, GroupCheckpoint>;
  /**
   * Partial copies: logs that are still being copied from another broker, and are not in `groups`.
   */
  readonly copies: ReadonlyMap<number, GroupCheckpoint>;
  /** The checkpoints of each group's segments, ascending by base index. */
  readonly segments: ReadonlyMap<number, readonly SegmentInfo[]>;
}

/**
 * Reads all checkpoints. Rejects with STORAGE_DAMAGED when one does not parse, and with
 * UNSUPPORTED_VERSION when a later release wrote one.
 */
export async function readCheckpoints(keyValue: KeyValueStore): Promise<StoredCheckpoints> {
  let wal: WalCheckpoint | undefined;
  const groups = new Map<number, GroupCheckpoint>();
  const copies = new Map<number, GroupCheckpoint>();
  const segments = new Map<number, SegmentInfo[]>();
  for await (const [key, value] of keyValue.entries(CHECKPOINT_KEYS)) {
    const parsed = parseCheckpointKey(key);
    if (parsed === undefined) throw damagedValue(key);
    if (parsed.kind === "wal") {
      wal = checked(key, decodeWalCheckpoint(value));
    } else if (parsed.kind === "group") {
      groups.set(parsed.group, checked(key, decodeGroupCheckpoint(value)));
    } else if (parsed.kind === "copy") {
      copies.set(parsed.group, checked(key, decodeGroupCheckpoint(value)));
    } else {
      const info = checked(key, decodeSegmentInfo(value));
      segments.getOrInsert(parsed.group, []).push(info);
    }
  }
  return { wal, groups, copies, segments };
}

/** Reads the checkpoint and the segments of a partial copy. Rejects like `readCheckpoints`. */
export async function readCopy(
  keyValue: KeyValueStore,
  group: number,
): Promise<{
  readonly checkpoint: GroupCheckpoint;
  readonly segmentInfos: readonly SegmentInfo[];
}> {
  const stored = await keyValue.get(copyKey(group));
  const checkpoint = checked(copyKey(group), stored && decodeGroupCheckpoint(stored));
  const segmentInfos = await Array.fromAsync(keyValue.entries(segmentKeys(group)), ([key, value]) =>
    checked(key, decodeSegmentInfo(value)),
  );
  return { checkpoint, segmentInfos };
}

function segmentKeys(group: number): KeyRange {
  return { from: segmentKey(group, 0), to: segmentKey(group, Number.MAX_SAFE_INTEGER) };
}

function checked<T>(key: string, value: Stored<T>): T {
  if (value === "later") throw laterRelease(`the checkpoint "${key}"`);
  if (value === undefined) throw damagedValue(key);
  return value;
}

function damagedValue(key: string): CodedError {
  return new CodedError(
    "STORAGE_DAMAGED",
    `the checkpoint "${key}" cannot be read; restore the data directory or replace this broker`,
    { details: { key } },
  );
}

/** The change that stores the WAL's checkpoint. */
export function putWal(checkpoint: WalCheckpoint): KeyValueChange {
  return { type: "put", key: WAL_KEY, value: encodeCheckpoint(checkpoint) };
}

/** The change that stores a group's checkpoint. */
export function putGroup(checkpoint: GroupCheckpoint): KeyValueChange {
  const key = groupKey(checkpoint.descriptor.group);
  return { type: "put", key, value: encodeCheckpoint(checkpoint) };
}

/** The change that stores the checkpoint of a partial copy. */
export function putCopy(checkpoint: GroupCheckpoint): KeyValueChange {
  const key = copyKey(checkpoint.descriptor.group);
  return { type: "put", key, value: encodeCheckpoint(checkpoint) };
}

/** The change that stores a segment's checkpoint. */
export function putSegment(group: number, info: SegmentInfo): KeyValueChange {
  return { type: "put", key: segmentKey(group, info.baseIndex), value: encodeCheckpoint(info) };
}

/** The changes that remove all keys of a group. */
export async function deleteGroup(
  keyValue: KeyValueStore,
  group: number,
): Promise<readonly KeyValueChange[]> {
  const keys = [groupKey(group), copyKey(group)];
  for await (const [key] of keyValue.entries(segmentKeys(group))) keys.push(key);
  return keys.map((key) => ({ type: "delete", key }));
}

/** Whether a checkpoint was still waiting for disk space when the broker stopped, and failed. */
export function isRefusedAtStop(error: unknown): boolean {
  return CodedError.is(error) && error.code === "CLOSED";
}
