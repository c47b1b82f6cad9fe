import { assert } from "@stratalog/base";
import {
  ATTRIBUTES_POSITION,
  baseOffsetOf,
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  crc32c,
  crcOf,
  isTransactional,
  lastOffsetDeltaOf,
  leaderEpochOf,
  magicOf,
  recordCountOf,
  readUint32,
  totalBytesOf,
  writeInt32,
  writeInt64,
} from "@stratalog/record-batch";
import { readUint16, readUint64 } from "./bytes.ts";
import {
  FRAME_HEADER_BYTES,
  FRAME_PAYLOAD_BYTES_MAX,
  type Frame,
  type FrameFields,
  type FrameKind,
  LogFrame,
} from "./frame.ts";

// Frame header, big-endian:
//
//   0  1  magic 0xC7                      12  4  payload CRC-32C; for data the batch's own
//   1  1  type: 1 data, 2 no-op,          16  4  term
//         3 config, 4 command, 5 gap,     20  4  span
//         6 lost
//   2  2  flags, 0                        24  8  index
//   4  4  payload length                  32  8  base offset
//   8  4  CRC-32C of [0, 8) and [12, 40), seeded with the group's number
//
// The checksum of a record batch does not cover its first 21 bytes (offset, length, epoch, magic,
// the checksum itself). The frame header repeats each of these fields, and a read compares them.
const MAGIC = 0xc7;
export const LENGTH_AT = 4;
export const HEADER_CRC_AT = 8;
export const PAYLOAD_CRC_AT = 12;
export const TERM_AT = 16;
export const SPAN_AT = 20;
export const INDEX_AT = 24;
export const OFFSET_AT = 32;

const TYPE_OF_KIND: Record<FrameKind, number> = {
  data: 1,
  noop: 2,
  config: 3,
  command: 4,
  gap: 5,
  lost: 6,
};
/** The first four bytes of a data frame: magic, type and flags. */
export const DATA_FRAME_START: number = (MAGIC << 24) | (TYPE_OF_KIND.data << 16);
const KIND_OF_TYPE: readonly (FrameKind | undefined)[] = [
  undefined,
  "data",
  "noop",
  "config",
  "command",
  "gap",
  "lost",
];

/**
 * Why bytes are not a valid frame, the stored form of one Raft log entry. `later-release`: the
 * checksum is right, but the type or the flags are unknown.
 */
export interface FrameRefusal {
  readonly ok: false;
  readonly reason: "truncated" | "bad-magic" | "bad-checksum" | "bad-length" | "later-release";
}

/** The result of decoding a frame. */
type FrameDecoding =
  { readonly ok: true; readonly frame: LogFrame; readonly endPosition: number } | FrameRefusal;

/** A frame's header without its payload: what a scan of a segment needs. */
export interface FrameHeader {
  readonly kind: FrameKind;
  readonly term: number;
  readonly index: number;
  readonly baseOffset: number;
  /** Number of record offsets that the frame takes; 0 unless it is a data frame or a gap. */
  readonly span: number;
  readonly payloadBytes: number;
  readonly payloadCrc: number;
}

/** Room for a header, which can be filled again for each frame of a scan. */
export class HeaderFields implements FrameHeader {
  kind: FrameKind = "noop";
  term = 0;
  index = 0;
  baseOffset = 0;
  span = 0;
  payloadBytes = 0;
  payloadCrc = 0;
}

/** The arguments of `decodeFrame`. */
interface FrameSource {
  readonly group: number;
  readonly block: Uint8Array;
  readonly position: number;
  readonly readerChecks: boolean;
}

/** The result of decoding a frame header. */
export type FrameHeaderDecoding =
  { readonly ok: true; readonly header: FrameHeader } | FrameRefusal;

const TRUNCATED = { ok: false, reason: "truncated" } as const;
const BAD_MAGIC = { ok: false, reason: "bad-magic" } as const;
const BAD_CHECKSUM = { ok: false, reason: "bad-checksum" } as const;
const BAD_LENGTH = { ok: false, reason: "bad-length" } as const;
const LATER_RELEASE = { ok: false, reason: "later-release" } as const;

function headerCrc(group: number, bytes: Uint8Array, position: number): number {
  const first = crc32c(bytes, position, position + HEADER_CRC_AT, group);
  return crc32c(bytes, position + PAYLOAD_CRC_AT, position + FRAME_HEADER_BYTES, first);
}

function payloadCrcOf(frame: Frame): number {
  return frame.kind === "data" ? crcOf(frame.payload, 0) : crc32c(frame.payload);
}

/**
 * Whether the fields of a data frame's header equal those of the batch in `bytes[start, end)`. Does
 * not verify the batch's checksum.
 */
export function batchMatchesFrame(
  frame: Pick<FrameFields, "term" | "baseOffset" | "span">,
  bytes: Uint8Array,
  start = 0,
  end = bytes.length,
): boolean {
  return (
    end - start >= BATCH_HEADER_BYTES &&
    totalBytesOf(bytes, start) === end - start &&
    magicOf(bytes, start) === BATCH_MAGIC &&
    baseOffsetOf(bytes, start) === frame.baseOffset &&
    leaderEpochOf(bytes, start) === frame.term &&
    lastOffsetDeltaOf(bytes, start) + 1 === frame.span
  );
}

/**
 * Creates a frame. A data payload must be a whole batch. The caller has already written the frame's
 * base offset and term into it.
 */
export function createFrame(fields: FrameFields): LogFrame {
  assert(fields.payload.length <= FRAME_PAYLOAD_BYTES_MAX, "frame payload too large");
  if (fields.kind === "data") {
    assert(
      batchMatchesFrame(fields, fields.payload),
      () => `batch of frame ${fields.index} differs from its frame`,
    );
  } else if (fields.kind !== "gap") {
    assert(fields.span === 0, () => `a ${fields.kind} frame takes no offsets`);
  }
  return new LogFrame(fields);
}

/** The header cached by `decodeFrame` or `encodeFrame`, if its checksum is for this group. */
function knownHeader(group: number, frame: Frame): Uint8Array | undefined {
  return frame instanceof LogFrame && frame.headerGroup === group ? frame.header : undefined;
}

/**
 * Writes a frame's header at a position of `target`. Uses a cached header but, unlike
 * `encodeFrame`, does not cache a new one: one more object for every frame in memory costs more
 * than encoding the header again.
 */
export function writeFrameHeader(
  group: number,
  frame: Frame,
  target: Uint8Array,
  position: number,
): void {
  const known = knownHeader(group, frame);
  if (known === undefined) makeFrameHeader(group, frame, target, position);
  else target.set(known, position);
}

function makeFrameHeader(group: number, frame: Frame, target: Uint8Array, position: number): void {
  target[position] = MAGIC;
  target[position + 1] = TYPE_OF_KIND[frame.kind];
  target[position + 2] = 0;
  target[position + 3] = 0;
  writeInt32(target, position + LENGTH_AT, frame.payload.length);
  writeInt32(target, position + PAYLOAD_CRC_AT, payloadCrcOf(frame));
  writeInt32(target, position + TERM_AT, frame.term);
  writeInt32(target, position + SPAN_AT, frame.span);
  writeInt64(target, position + INDEX_AT, frame.index);
  writeInt64(target, position + OFFSET_AT, frame.baseOffset);
  writeInt32(target, position + HEADER_CRC_AT, headerCrc(group, target, position));
}

/**
 * Header and payload for a vectored write, without a copy of the payload. The header is encoded
 * once per frame and group, since a leader sends it to every follower.
 */
export function encodeFrame(
  group: number,
  frame: Frame,
): readonly [header: Uint8Array, payload: Uint8Array] {
  const known = knownHeader(group, frame);
  if (known !== undefined) return [known, frame.payload];
  const header = new Uint8Array(FRAME_HEADER_BYTES);
  makeFrameHeader(group, frame, header, 0);
  if (frame instanceof LogFrame) {
    frame.header = header;
    frame.headerGroup = group;
  }
  return [header, frame.payload];
}

/** Reads and checks the frame header at `position`. Never throws and never reads past the end. */
export function decodeFrameHeader(
  group: number,
  bytes: Uint8Array,
  position: number,
): FrameHeaderDecoding {
  const header = new HeaderFields();
  return readHeader(group, bytes, position, header) ?? { ok: true, header };
}

function readHeader(
  group: number,
  bytes: Uint8Array,
  position: number,
  header: HeaderFields,
): FrameRefusal | undefined {
  if (position < 0 || bytes.length - position < FRAME_HEADER_BYTES) return TRUNCATED;
  if (bytes[position] !== MAGIC) return BAD_MAGIC;
  const stored = readUint32(bytes, position + HEADER_CRC_AT);
  if (stored !== headerCrc(group, bytes, position)) return BAD_CHECKSUM;
  const kind = KIND_OF_TYPE[bytes[position + 1] as number];
  if (kind === undefined || readUint16(bytes, position + 2) !== 0) return LATER_RELEASE;
  const payloadBytes = readUint32(bytes, position + LENGTH_AT);
  const span = readUint32(bytes, position + SPAN_AT);
  const index = readUint64(bytes, position + INDEX_AT);
  const baseOffset = readUint64(bytes, position + OFFSET_AT);
  const isSane =
    payloadBytes <= FRAME_PAYLOAD_BYTES_MAX &&
    Number.isSafeInteger(index) &&
    Number.isSafeInteger(baseOffset) &&
    (kind === "gap" || (kind === "data") === span > 0);
  if (!isSane) return BAD_LENGTH;
  header.kind = kind;
  header.term = readUint32(bytes, position + TERM_AT);
  header.index = index;
  header.baseOffset = baseOffset;
  header.span = span;
  header.payloadBytes = payloadBytes;
  header.payloadCrc = readUint32(bytes, position + PAYLOAD_CRC_AT);
  return undefined;
}

/** The first position from `start` on at which a frame may begin, or else the end of the bytes. */
export function nextFrameCandidate(bytes: Uint8Array, start: number): number {
  const found = bytes.indexOf(MAGIC, start);
  return found === -1 ? bytes.length : found;
}

/** Whether the payload in `bytes[start, end)` matches the checksum and the fields of its header. */
export function payloadIsIntact(
  header: FrameHeader,
  bytes: Uint8Array,
  start = 0,
  end = bytes.length,
): boolean {
  if (header.kind !== "data") return crc32c(bytes, start, end) === header.payloadCrc;
  return (
    batchMatchesHeader(header, bytes, start, end) &&
    crc32c(bytes, start + ATTRIBUTES_POSITION, end) === header.payloadCrc
  );
}

function batchMatchesHeader(
  header: FrameHeader,
  bytes: Uint8Array,
  start: number,
  end: number,
): boolean {
  return batchMatchesFrame(header, bytes, start, end) && crcOf(bytes, start) === header.payloadCrc;
}

/**
 * Brokers leave out empty and aborted batches. Damage could make a batch look like one of those,
 * and its reader would never see it.
 */
function reachesReader(bytes: Uint8Array, position: number): boolean {
  return recordCountOf(bytes, position) > 0 && !isTransactional(bytes, position);
}

/** Verifies a frame as `decodeFrame` does, and fills `header` instead of creating objects. */
export function verifyFrame(source: FrameSource, header: HeaderFields): FrameRefusal | undefined {
  const { group, block, position, readerChecks } = source;
  const refusal = readHeader(group, block, position, header);
  if (refusal !== undefined) return refusal;
  const start = position + FRAME_HEADER_BYTES;
  const end = start + header.payloadBytes;
  if (end > block.length) return TRUNCATED;
  const isIntact =
    readerChecks && header.kind === "data" && reachesReader(block, start)
      ? batchMatchesHeader(header, block, start, end)
      : payloadIsIntact(header, block, start, end);
  return isIntact ? undefined : BAD_CHECKSUM;
}

/** The frame that `verifyFrame` has accepted. Its header and payload are views of the block. */
export function frameAt({ group, block, position }: FrameSource, header: FrameHeader): LogFrame {
  const { kind, term, index, baseOffset, span, payloadBytes } = header;
  const payloadStart = position + FRAME_HEADER_BYTES;
  const payload = block.subarray(payloadStart, payloadStart + payloadBytes);
  const frame = new LogFrame({ kind, term, index, baseOffset, span, payload });
  frame.header = block.subarray(position, payloadStart);
  frame.headerGroup = group;
  return frame;
}

/**
 * Reads the frame at `position`. The payload is a view of `block`. Verifies the header's checksum,
 * seeded with the group, and the payload's. Never throws and never reads past the end.
 * `readerChecks` leaves the checksum of a batch to a reader that gets the batch unchanged.
 */
export function decodeFrame(
  group: number,
  block: Uint8Array,
  position: number,
  readerChecks = false,
): FrameDecoding {
  const source = { group, block, position, readerChecks };
  const header = new HeaderFields();
  const refusal = verifyFrame(source, header);
  if (refusal !== undefined) return refusal;
  const frame = frameAt(source, header);
  return { ok: true, frame, endPosition: position + frame.byteLength };
}

/** Encodes and decodes frames; implements raft-host's port. */
export const frameCodec = {
  create: createFrame,
  encode: encodeFrame,
  decode: decodeFrame,
} as const;
