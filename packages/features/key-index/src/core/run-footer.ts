// After a run's blocks come its fences, its filter, its `RunInfo` as JSON, and a trailer of four
// 32-bit numbers: the number of blocks, the bytes of the filter and of the JSON, and the footer's
// checksum.
import { decodeJson, encodeJson, shape } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";
import type { RunContent } from "./index-settings.ts";
import type { HashSeed } from "./key-hash.ts";
import type { IndexSpan } from "./posting.ts";
import { IndexDamage, RUN_BLOCK_BYTES } from "./run-blocks.ts";
import type { TimeMark } from "./time-marks.ts";

/** Describes what a run indexes: every record in its span. The keys are stored, as JSON. */
export interface RunOrigin extends IndexSpan, RunContent {
  readonly seed: HashSeed;
  /**
   * The leader epoch of the span's last offset. If the log has another, the run is of another log.
   */
  readonly lastEpoch: number;
  readonly marks: readonly TimeMark[];
  /** From this offset on, message ids are filed under their keys. Absent: all are bare. */
  readonly keyedIdsOffset?: number;
}

export interface RunInfo extends RunOrigin {
  readonly hashCount: number;
  readonly postingCount: number;
}

/** The part of a run that stays in memory. */
export interface RunFooter {
  readonly info: RunInfo;
  readonly fences: Uint32Array;
  readonly filter: Uint8Array;
}

export const RUN_TRAILER_BYTES = 16;

const count = shape.integer(0);
const infoShape = shape.object({
  version: shape.version(2),
  fromOffset: count,
  endOffset: count,
  seed: shape.list(count),
  lastEpoch: count,
  keyBuild: shape.integer(-1),
  hasIds: shape.flag,
  marks: shape.list(shape.object({ endOffset: count, wallMs: count })),
  keyedIdsOffset: shape.optional(count),
  hashCount: count,
  postingCount: count,
});

export function encodeRunFooter({ info, fences, filter }: RunFooter): Uint8Array {
  // Only a merge of runs with bare ids still gives a run of version 1.
  const json = encodeJson({ version: info.keyedIdsOffset === undefined ? 1 : 2, ...info });
  const trailerAt = fences.byteLength + filter.length + json.length;
  const bytes = new Uint8Array(trailerAt + RUN_TRAILER_BYTES);
  const view = new DataView(bytes.buffer);
  for (const [at, fence] of fences.entries()) view.setUint32(4 * at, fence);
  bytes.set(filter, fences.byteLength);
  bytes.set(json, trailerAt - json.length);
  view.setUint32(trailerAt, fences.length);
  view.setUint32(trailerAt + 4, filter.length);
  view.setUint32(trailerAt + 8, json.length);
  view.setUint32(trailerAt + 12, crc32c(bytes, 0, trailerAt + 12));
  return bytes;
}

/** Where the footer begins in a file of this size that ends with this trailer. */
export function runFooterPosition(trailer: Uint8Array, fileBytes: number): number {
  const { blockCount, filterBytes, infoBytes } = readTrailer(trailer);
  const position = blockCount * RUN_BLOCK_BYTES;
  const expected = position + 4 * blockCount + filterBytes + infoBytes + RUN_TRAILER_BYTES;
  if (expected !== fileBytes) throw new IndexDamage(`${fileBytes} bytes in place of ${expected}`);
  return position;
}

/** A run from a later release is treated as damaged, because rebuilding it loses nothing. */
export function decodeRunFooter(bytes: Uint8Array): RunFooter {
  const { blockCount, filterBytes, checksum } = readTrailer(bytes);
  if (checksum !== crc32c(bytes, 0, bytes.length - 4)) {
    throw new IndexDamage("the footer fails its checksum");
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const infoAt = 4 * blockCount + filterBytes;
  const decoding = decodeJson(bytes.subarray(infoAt, -RUN_TRAILER_BYTES), infoShape);
  if (!decoding.ok)
    throw new IndexDamage("the footer has a format that this release does not know");
  const { version: _, seed, ...info } = decoding.value;
  return {
    info: { ...info, seed: [seed[0] ?? 0, seed[1] ?? 0] },
    fences: Uint32Array.from({ length: blockCount }, (_none, at) => view.getUint32(4 * at)),
    filter: bytes.slice(4 * blockCount, infoAt),
  };
}

function readTrailer(bytes: Uint8Array) {
  const view = new DataView(bytes.buffer, bytes.byteOffset + bytes.length - RUN_TRAILER_BYTES);
  return {
    blockCount: view.getUint32(0),
    filterBytes: view.getUint32(4),
    infoBytes: view.getUint32(8),
    checksum: view.getUint32(12),
  };
}
