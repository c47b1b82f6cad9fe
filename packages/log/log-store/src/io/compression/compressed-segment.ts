import { CodedError } from "@stratalog/base";
import { savesTooLittle } from "../../core/compression/compression-rule.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { ROW_BYTES, type SparseIndex } from "../../core/sparse-index.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import { writeIndexFile, writeSegmentFile } from "../segments/new-files.ts";
import { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { readBytes, withFile } from "../segments/segment-scan.ts";
import { compressedPieces } from "./compressed-pieces.ts";
import { isCompressedFileIntact } from "./verify-blocks.ts";

interface CompressedSegmentOptions {
  readonly generation: number;
  readonly pace: CleaningPace;
  /** Called before the new files grow by so many bytes. A rejection ends the work. */
  readonly checkRoom?: (sizeBytes: number) => Promise<void>;
}

/**
 * Writes a sealed segment again in compressed form, syncs it and reads it back. The result is not
 * part of the log yet. Resolves with undefined when compression saves too little, and rejects with
 * STORAGE_DAMAGED when the plain file is damaged. In both cases it leaves no file.
 */
export async function writeCompressedSegment(
  context: SegmentContext,
  plain: Segment,
  { generation, pace, checkRoom }: CompressedSegmentOptions,
): Promise<Segment | undefined> {
  const index = await plain.index();
  const info = { ...plain.info, identity: context.nextIdentity(), generation };
  let segment = new Segment(context, info);
  let result = "failed" as "failed" | "incompressible" | "written";
  async function* pieces(): AsyncGenerator<readonly Uint8Array[], void, void> {
    const frames = framesOf(context, plain, index, pace);
    for await (const piece of compressedPieces(context, info, frames)) {
      if (savesTooLittle(piece, info)) return void (result = "incompressible");
      await checkRoom?.(piece.bytes.length);
      yield [piece.bytes];
    }
  }
  try {
    const storedBytes = await writeSegmentFile(context, segment.path, pieces(), pace);
    if (result === "incompressible") return undefined;
    segment = new Segment(context, { ...info, storedBytes });
    await checkRoom?.(index.count * ROW_BYTES);
    await writeIndexFile(context, segment, index);
    if (!(await isCompressedFileIntact(context, segment, (bytes) => pace.admit(bytes)))) {
      throw new CodedError("INTERNAL", `${segment.path} did not read back as it was written`);
    }
    result = "written";
    return segment;
  } catch (error) {
    throw withFile(error, plain);
  } finally {
    if (result !== "written") await segment.remove();
  }
}

/** Reads past the page cache, where a whole log would push out what consumers read. */
async function* framesOf(
  { handles }: SegmentContext,
  file: Segment,
  index: SparseIndex,
  pace: CleaningPace,
): AsyncGenerator<Uint8Array, void, void> {
  const { sizeBytes } = file.info;
  let memory = new Uint8Array(0);
  for (let position = SEGMENT_HEADER_BYTES; position < sizeBytes;) {
    // Each row of the index is the beginning of a frame.
    const row = index.countUpTo({ by: "position", position: position + pace.sizes().blockBytes });
    const end = row < index.count ? index.entry(row).position : sizeBytes;
    await pace.admit(end - position);
    if (memory.length < end - position) {
      memory = Buffer.allocUnsafeSlow(Math.min(2 * (end - position), sizeBytes - position));
    }
    const frames = memory.subarray(0, end - position);
    yield await readBytes(handles, { file, position }, frames, "readUncached");
    position = end;
  }
}
