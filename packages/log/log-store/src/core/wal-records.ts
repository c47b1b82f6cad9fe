import { readUint32, writeInt32, writeInt64 } from "@stratalog/record-batch";
import { assert } from "@stratalog/base";
import { readUint64 } from "./bytes.ts";
import {
  decodeMembership,
  decodeSegmentInfo,
  encodeCheckpoint,
  encodeMembership,
  type SegmentInfo,
} from "./checkpoint-format.ts";
import type { Frame } from "./frame.ts";
import { FRAME_HEADER_BYTES } from "./frame.ts";
import { decodeFrameHeader, type FrameHeader, writeFrameHeader } from "./frame-codec.ts";
import type { StoredHardState } from "./hard-state.ts";
import type { StoredMembership } from "./membership.ts";

// Records of a WAL batch's table, big-endian; each begins with {type u32, group u32}:
//
//   1 ENTRY       8  40  the frame's header; payloads follow the table in the same order
//   2 HARD-STATE  8   4  term   12  4  zero   16  8  vote   24  8  commit
//   3 TRUNCATE    8   8  first index removed   16  8  next offset after it
//   4 RESET       8   8  index   16  4  term   20  4  zero   24  8  next offset
//   5 DROP        8   8  replica epoch
//   6 MEMBERSHIP  8   4  length   12  the membership as JSON
//   7 PLACED      8  40  the header of a frame whose payload is in its segment only
//   8 SEGMENTS    8   4  count    12  for each synced segment: length u32, SegmentInfo as JSON
const ENTRY = 1;
const HARD_STATE = 2;
const TRUNCATE = 3;
const RESET = 4;
const DROP = 5;
const MEMBERSHIP = 6;
const PLACED = 7;
const SEGMENTS = 8;

const RECORD_PREFIX_BYTES = 8;
const ENTRY_BYTES = RECORD_PREFIX_BYTES + FRAME_HEADER_BYTES;
const HARD_STATE_BYTES = 32;
const TRUNCATE_BYTES = 24;
const RESET_BYTES = 32;
const DROP_BYTES = 16;
const MEMBERSHIP_PREFIX_BYTES = 12;
const SEGMENTS_PREFIX_BYTES = 12;
const LENGTH_BYTES = 4;

/** The end of a snapshot that replaces a log. */
export interface LogReset {
  readonly index: number;
  readonly term: number;
  readonly nextOffset: number;
}

/**
 * A decoded record. An entry's payload begins `payloadPosition` bytes into the batch's payloads.
 */
export type WalRecord =
  | {
      readonly type: "entry";
      readonly group: number;
      readonly header: FrameHeader;
      readonly payloadPosition: number;
    }
  | { readonly type: "placed"; readonly group: number; readonly header: FrameHeader }
  | {
      readonly type: "segments";
      readonly group: number;
      readonly segments: readonly SegmentInfo[];
    }
  | { readonly type: "hard-state"; readonly group: number; readonly hardState: StoredHardState }
  | {
      readonly type: "truncate";
      readonly group: number;
      readonly from: number;
      readonly nextOffset: number;
    }
  | { readonly type: "reset"; readonly group: number; readonly reset: LogReset }
  | { readonly type: "membership"; readonly group: number; readonly membership: StoredMembership }
  | { readonly type: "drop"; readonly group: number; readonly replicaEpoch: number };

/** Builds a record table. The returned bytes are valid until `clear`. */
export class WalRecordTable {
  #bytes: Uint8Array;
  #length = 0;
  recordCount = 0;

  constructor(initialBytes = 1024) {
    this.#bytes = new Uint8Array(initialBytes);
  }

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  get sizeBytes(): number {
    return this.#length;
  }

  /** Begins a new table in the same memory. */
  clear(): void {
    this.#length = 0;
    this.recordCount = 0;
  }

  addEntry(group: number, frame: Frame): void {
    const at = this.#begin(ENTRY, group, ENTRY_BYTES);
    writeFrameHeader(group, frame, this.#bytes, at + RECORD_PREFIX_BYTES);
  }

  /** Turns the ENTRY record that begins at a byte into a PLACED record. */
  markPlaced(at: number): void {
    writeInt32(this.#bytes, at, PLACED);
  }

  addSegments(group: number, segments: readonly SegmentInfo[]): void {
    const values = segments.map(encodeCheckpoint);
    const valueBytes = values.reduce((sum, json) => sum + LENGTH_BYTES + json.length, 0);
    let at = this.#begin(SEGMENTS, group, SEGMENTS_PREFIX_BYTES + valueBytes);
    writeInt32(this.#bytes, at + 8, values.length);
    at += SEGMENTS_PREFIX_BYTES;
    for (const json of values) {
      writeInt32(this.#bytes, at, json.length);
      this.#bytes.set(json, at + LENGTH_BYTES);
      at += LENGTH_BYTES + json.length;
    }
  }

  addHardState(group: number, hardState: StoredHardState): void {
    const at = this.#begin(HARD_STATE, group, HARD_STATE_BYTES);
    writeInt32(this.#bytes, at + 8, hardState.term);
    writeInt32(this.#bytes, at + 12, 0);
    writeInt64(this.#bytes, at + 16, hardState.vote);
    writeInt64(this.#bytes, at + 24, hardState.commit);
  }

  addTruncate(group: number, from: number, nextOffset: number): void {
    const at = this.#begin(TRUNCATE, group, TRUNCATE_BYTES);
    writeInt64(this.#bytes, at + 8, from);
    writeInt64(this.#bytes, at + 16, nextOffset);
  }

  addReset(group: number, reset: LogReset): void {
    const at = this.#begin(RESET, group, RESET_BYTES);
    writeInt64(this.#bytes, at + 8, reset.index);
    writeInt32(this.#bytes, at + 16, reset.term);
    writeInt32(this.#bytes, at + 20, 0);
    writeInt64(this.#bytes, at + 24, reset.nextOffset);
  }

  addMembership(group: number, membership: StoredMembership): void {
    const json = encodeMembership(membership);
    const at = this.#begin(MEMBERSHIP, group, MEMBERSHIP_PREFIX_BYTES + json.length);
    writeInt32(this.#bytes, at + 8, json.length);
    this.#bytes.set(json, at + MEMBERSHIP_PREFIX_BYTES);
  }

  addDrop(group: number, replicaEpoch: number): void {
    const at = this.#begin(DROP, group, DROP_BYTES);
    writeInt64(this.#bytes, at + 8, replicaEpoch);
  }

  #begin(type: number, group: number, sizeBytes: number): number {
    const at = this.#length;
    this.#length += sizeBytes;
    if (this.#length > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(this.#length, this.#bytes.length * 2));
      grown.set(this.#bytes.subarray(0, at));
      this.#bytes = grown;
    }
    writeInt32(this.#bytes, at, type);
    writeInt32(this.#bytes, at + 4, group);
    this.recordCount++;
    return at;
  }
}

/**
 * Decodes the records of a table whose checksum is right; "later" when a later release wrote one of
 * them, undefined when they do not parse.
 */
export function decodeWalRecords(table: Uint8Array): readonly WalRecord[] | "later" | undefined {
  const records: WalRecord[] = [];
  let position = 0;
  let payloadPosition = 0;
  while (position < table.length) {
    const decoded = decodeRecord(table, position, payloadPosition);
    if (decoded === undefined || decoded === "later") return decoded;
    records.push(decoded.record);
    position = decoded.end;
    if (decoded.record.type === "entry") payloadPosition += decoded.record.header.payloadBytes;
  }

  assert(position === table.length, "a WAL record ends with its table");
  return records;
}

type DecodedRecord = { readonly record: WalRecord; readonly end: number } | "later" | undefined;

function decodeRecord(table: Uint8Array, at: number, payloadPosition: number): DecodedRecord {
  const leftBytes = table.length - at;
  // DROP is the smallest record.
  if (leftBytes < DROP_BYTES) return undefined;
  const group = readUint32(table, at + 4);
  switch (readUint32(table, at)) {
    case ENTRY:
    case PLACED:
      return decodeEntryRecord(table, at, group, payloadPosition);
    case HARD_STATE: {
      if (leftBytes < HARD_STATE_BYTES) return undefined;
      const hardState = {
        term: readUint32(table, at + 8),
        vote: readUint64(table, at + 16),
        commit: readUint64(table, at + 24),
      };
      return { record: { type: "hard-state", group, hardState }, end: at + HARD_STATE_BYTES };
    }
    case TRUNCATE: {
      if (leftBytes < TRUNCATE_BYTES) return undefined;
      const from = readUint64(table, at + 8);
      const nextOffset = readUint64(table, at + 16);
      return { record: { type: "truncate", group, from, nextOffset }, end: at + TRUNCATE_BYTES };
    }
    case RESET: {
      if (leftBytes < RESET_BYTES) return undefined;
      const reset = {
        index: readUint64(table, at + 8),
        term: readUint32(table, at + 16),
        nextOffset: readUint64(table, at + 24),
      };
      return { record: { type: "reset", group, reset }, end: at + RESET_BYTES };
    }
    case DROP: {
      const replicaEpoch = readUint64(table, at + 8);
      return { record: { type: "drop", group, replicaEpoch }, end: at + DROP_BYTES };
    }
    case MEMBERSHIP:
      return decodeMembershipRecord(table, at, group);
    case SEGMENTS:
      return decodeSegmentsRecord(table, at, group);
    default:
      return "later";
  }
}

function decodeEntryRecord(
  table: Uint8Array,
  at: number,
  group: number,
  payloadPosition: number,
): DecodedRecord {
  const end = at + ENTRY_BYTES;
  if (end > table.length) return undefined;
  const decoded = decodeFrameHeader(group, table, at + RECORD_PREFIX_BYTES);
  if (!decoded.ok) return decoded.reason === "later-release" ? "later" : undefined;
  const { header } = decoded;
  if (readUint32(table, at) === PLACED) return { record: { type: "placed", group, header }, end };
  return { record: { type: "entry", group, header, payloadPosition }, end };
}

function decodeSegmentsRecord(table: Uint8Array, at: number, group: number): DecodedRecord {
  const segments: SegmentInfo[] = [];
  let end = at + SEGMENTS_PREFIX_BYTES;
  for (let left = readUint32(table, at + 8); left > 0; left--) {
    const start = end + LENGTH_BYTES;
    if (start > table.length) return undefined;
    end = start + readUint32(table, end);
    if (end > table.length) return undefined;
    const info = decodeSegmentInfo(table.subarray(start, end));
    if (info === undefined || info === "later") return info;
    segments.push(info);
  }
  return { record: { type: "segments", group, segments }, end };
}

function decodeMembershipRecord(table: Uint8Array, at: number, group: number): DecodedRecord {
  const start = at + MEMBERSHIP_PREFIX_BYTES;
  const end = start + readUint32(table, at + 8);
  if (end > table.length) return undefined;
  const membership = decodeMembership(table.subarray(start, end));
  if (membership === undefined || membership === "later") return membership;
  return { record: { type: "membership", group, membership }, end };
}
