import {
  ATTRIBUTES_POSITION,
  blockCodec,
  crc32c,
  crcOf,
  endOffsetOf,
  totalBytesOf,
} from "@stratalog/record-batch";
import type { StoredBlock } from "../../core/compression/block-format.ts";
import type { BlockRange, BlockTable } from "../../core/compression/block-table.ts";
import type { BufferPool } from "../files/buffer-pool.ts";
import type { BatchRange, BatchRead } from "../groups/batch-collector.ts";
import type { CompressedFile } from "./compressed-file.ts";

/**
 * Takes batches straight from a compressed segment's blocks, without building their frames.
 * Resolves with undefined where a scan of the frames has to answer: at a gap, at a frame that is
 * larger than a block, or at damage.
 */
export async function readCompressedBatches(
  file: CompressedFile,
  request: BatchRange,
  buffers: BufferPool,
): Promise<BatchRead | undefined> {
  const table = await file.table();
  const plan = planRead(table, request);
  if (plan === undefined) return undefined;
  const sizeBytes = table.storedBytes(plan);
  const memory = buffers.take(sizeBytes);
  const release = (): void => buffers.giveBack(memory);
  const stored = await file.readStored(
    memory.subarray(0, sizeBytes),
    table.filePosition(plan.from),
  );
  const blocks = table.decodeBlocks(plan, stored);
  const isIntact = blocks.every((block) => block !== undefined);
  if (isIntact && plan.staysCompressed) {
    const sum = (field: "batchBytes" | "batchCount"): number =>
      blocks.reduce((total, block) => total + block[field], 0);
    return {
      kind: "batches",
      batches: [],
      compressed: { blocks: blocks.map(({ batches }) => batches), batchCount: sum("batchCount") },
      bytes: sum("batchBytes"),
      nextOffset: table.endOffset(plan.to - 1),
      release,
    };
  }
  const read = isIntact ? openBatches(blocks, request) : undefined;
  release();
  return read;
}

/** The blocks that a read needs, and whether its reader gets them as they are. */
function planRead(
  table: BlockTable,
  { fromOffset, endOffset, maxBytes, compressedBelow }: BatchRange,
): (BlockRange & { readonly staysCompressed: boolean }) | undefined {
  const from = table.blockAfter(fromOffset);
  if (table.batchBytes(from) === 0) return undefined;
  let to = from + 1;
  if (compressedBelow === undefined) {
    // The first block may have little that is wanted, so its size does not count.
    for (let sizeBytes = 1; table.batchBytes(to) > 0 && table.startOffset(to) < endOffset; to++) {
      if (sizeBytes >= maxBytes) break;
      sizeBytes += table.batchBytes(to);
    }
    return { from, to, staysCompressed: false };
  }
  const mayPass = (block: number): boolean =>
    table.batchBytes(block) > 0 && table.endOffset(block) <= Math.min(endOffset, compressedBelow);
  // Only this block is opened, so that the next read begins at a block again.
  if (table.startOffset(from) < fromOffset || !mayPass(from)) {
    return { from, to, staysCompressed: false };
  }
  for (let sizeBytes = table.batchBytes(from); mayPass(to); to++) {
    sizeBytes += table.batchBytes(to);
    if (sizeBytes > maxBytes) break;
  }
  return { from, to, staysCompressed: true };
}

function openBatches(
  blocks: readonly StoredBlock[],
  { fromOffset, endOffset, maxBytes, readerChecks, mayJoin }: BatchRange,
): BatchRead | undefined {
  const batches: Uint8Array[] = [];
  let [bytes, nextOffset] = [0, fromOffset];
  for (const block of blocks) {
    // The next read would have to open a block again that this one cuts.
    if (bytes + block.batchBytes > maxBytes && 2 * bytes >= maxBytes) break;
    const opened = blockCodec.decompress(block.batches, block.batchBytes);
    if (opened === undefined) return undefined;
    let start = 0;
    while (start < opened.length && endOffsetOf(opened, start) <= fromOffset) {
      start += totalBytesOf(opened, start);
    }
    let at = start;
    while (at < opened.length && endOffsetOf(opened, at) <= endOffset) {
      const end = at + totalBytesOf(opened, at);
      if (bytes > 0 && bytes + end - at > maxBytes) break;
      if (readerChecks !== true && !hasRightChecksum(opened, at, end)) return undefined;
      if (mayJoin !== true) batches.push(opened.subarray(at, end));
      bytes += end - at;
      nextOffset = endOffsetOf(opened, at);
      at = end;
    }
    if (mayJoin === true && at > start) batches.push(opened.subarray(start, at));
    if (at < opened.length) break;
  }
  return bytes === 0 ? undefined : { kind: "batches", batches, bytes, nextOffset };
}

function hasRightChecksum(bytes: Uint8Array, start: number, end: number): boolean {
  return crc32c(bytes, start + ATTRIBUTES_POSITION, end) === crcOf(bytes, start);
}
