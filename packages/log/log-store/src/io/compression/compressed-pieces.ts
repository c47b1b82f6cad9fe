import { CodedError } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { type BlockHeader, blockHeaderOf } from "../../core/compression/block-format.ts";
import { BlockTable } from "../../core/compression/block-table.ts";
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { blockOwnerOf } from "./compressed-file.ts";

/** A piece of a compressed file, and the sizes of the file and the plain segment up to its end. */
export interface CompressedPiece {
  readonly bytes: Uint8Array;
  readonly storedBytes: number;
  readonly sizeBytes: number;
}

/**
 * Turns all frames of a segment into the pieces of its compressed file. Each element of `frames`
 * has whole frames. Rejects with STORAGE_DAMAGED when one is invalid or missing.
 */
export async function* compressedPieces(
  context: SegmentContext,
  info: SegmentInfo,
  frames: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<CompressedPiece, void, void> {
  const owner = blockOwnerOf(context, info);
  const headers: BlockHeader[] = [];
  let [sizeBytes, storedBytes, firstIndex] = [SEGMENT_HEADER_BYTES, 0, info.baseIndex];
  const pieceOf = (bytes: Uint8Array): CompressedPiece => {
    storedBytes += bytes.length;
    return { bytes, storedBytes, sizeBytes };
  };
  yield pieceOf(encodeSegmentHeader({ ...context, ...info, isCompressed: true }));
  for await (const some of frames) {
    const task = { owner, frames: some, position: sizeBytes, firstIndex };
    const { blocks, nextIndex } = await context.compress(task);
    for (let at = 0; at < blocks.length;) {
      const header = blockHeaderOf(blocks.subarray(at));
      headers.push(header);
      at += header.storedBytes;
    }
    [sizeBytes, firstIndex] = [sizeBytes + some.length, nextIndex];
    yield pieceOf(blocks);
  }
  if (firstIndex !== info.lastIndex + 1) {
    throw new CodedError("STORAGE_DAMAGED", `frame ${firstIndex} is missing`);
  }
  yield pieceOf(BlockTable.of(owner, headers).encode());
}
