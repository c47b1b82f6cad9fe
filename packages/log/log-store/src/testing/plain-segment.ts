import { decodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../core/segment-format.ts";
import { type ReadStored, readBlockTable, readPlainBytes } from "../io/compression/read-blocks.ts";

/** A segment's file with its blocks opened. A damaged one is zeros, and the header stays as it is. */
export async function plainSegmentBytes(stored: Uint8Array): Promise<Uint8Array> {
  const header = decodeSegmentHeader(stored);
  if (typeof header !== "object" || header.isCompressed !== true) return stored;
  const read: ReadStored = (at, sizeBytes) => Promise.resolve(stored.subarray(at, at + sizeBytes));
  const { table } = await readBlockTable(read, header, { storedBytes: stored.length });
  const frames = new Uint8Array(table.plainBytes - SEGMENT_HEADER_BYTES);
  await readPlainBytes(read, table, frames, SEGMENT_HEADER_BYTES);
  return Buffer.concat([stored.subarray(0, SEGMENT_HEADER_BYTES), frames]);
}
