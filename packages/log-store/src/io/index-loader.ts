import type { SegmentFacts } from "../core/checkpoint-format.ts";
import { decodeIndexFile } from "../core/index-file.ts";
import { SEGMENT_HEADER_BYTES } from "../core/segment-format.ts";
import { SparseIndex } from "../core/sparse-index.ts";
import { FileSystemError, isUnreadable } from "../ports/file-system.ts";
import type { SegmentContext } from "./segment-context.ts";
import { frameTimestamp, type ScanRange, SegmentScanner } from "./segment-scan.ts";

/** The bytes of an index file; none when it is missing or unreadable. */
export async function readIndexFile(context: SegmentContext, path: string): Promise<Uint8Array> {
  try {
    return await context.readSemaphore.run(() =>
      context.handles.read(path, async (handle) => {
        const bytes = new Uint8Array(await handle.sizeBytes());
        return bytes.subarray(0, await handle.read(bytes, 0));
      }),
    );
  } catch (error) {
    if (isUnreadable(error)) return new Uint8Array(0);
    if (error instanceof FileSystemError && error.code === "ENOENT") return new Uint8Array(0);
    throw error;
  }
}

/**
 * Builds a segment's index from its index file, plus a scan of the frames that the file lacks. The
 * next frame at or after `nextRowPosition` is to get a row.
 */
export async function loadIndex(
  context: SegmentContext,
  facts: SegmentFacts,
  range: Omit<ScanRange, "position">,
  file: Uint8Array,
): Promise<{ readonly index: SparseIndex; readonly nextRowPosition: number }> {
  const index = new SparseIndex(facts.baseIndex, facts.baseOffset);
  const loaded = decodeIndexFile(facts, file);
  let position = SEGMENT_HEADER_BYTES;
  let maxTimestamp = -1;
  let nextRowPosition = 0;
  if (loaded.rows.length > 0 && loaded.coveredBytes <= range.endPosition) {
    for (const row of loaded.rows) index.add(row);
    position = loaded.coveredBytes;
    maxTimestamp = loaded.maxTimestamp;
    nextRowPosition = index.entry(index.count - 1).position + context.indexIntervalBytes;
  }
  await new SegmentScanner(context).scan({ ...range, position }, (frame, at) => {
    if (at >= nextRowPosition) {
      index.addFrame(frame, at, maxTimestamp);
      nextRowPosition = at + context.indexIntervalBytes;
    }
    maxTimestamp = Math.max(maxTimestamp, frameTimestamp(frame));
    return true;
  });
  return { index, nextRowPosition };
}
