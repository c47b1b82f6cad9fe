import { CodedError, present } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { checkContinues } from "../../core/copy-offer.ts";
import { LogShape } from "../../core/log-shape.ts";
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { SparseIndex } from "../../core/sparse-index.ts";
import { readStoredTable } from "../compression/read-blocks.ts";
import { writeIndexFile } from "../segments/new-files.ts";
import { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { frameTimestamp, lacksTime, SegmentScanner } from "../segments/segment-scan.ts";

/** Verifying a block occupies the event loop. */
const SCAN_BLOCK_BYTES = 256 * 1024;

/** A compressed segment that arrives from another broker as it is stored there. */
export class CompressedCopy {
  readonly #context: SegmentContext;
  readonly #segment: Segment;
  #position = 0;
  #syncedPosition = 0;

  /** The segment will follow the log that `shape` describes. */
  constructor(
    context: SegmentContext,
    shape: LogShape,
    file: Required<Pick<SegmentInfo, "createdMs" | "generation" | "storedBytes">>,
  ) {
    const { lastIndex, nextOffset } = shape;
    this.#context = context;
    this.#segment = new Segment(context, {
      baseIndex: lastIndex + 1,
      baseOffset: nextOffset,
      lastIndex,
      nextOffset,
      sizeBytes: SEGMENT_HEADER_BYTES,
      maxTimestampMs: -1,
      identity: context.nextIdentity(),
      isSealed: true,
      ...file,
    });
  }

  /** The bytes that have arrived. */
  get sizeBytes(): number {
    return Math.max(0, this.#position - SEGMENT_HEADER_BYTES);
  }

  get isComplete(): boolean {
    return this.#position === this.#segment.info.storedBytes;
  }

  /** Writes the next bytes after the header, and syncs after every `syncBytes` and at the end. */
  async append(piece: Uint8Array, syncBytes: number): Promise<void> {
    const { path, info } = this.#segment;
    const { handles } = this.#context;
    const start = this.#position;
    const parts = [piece];
    if (start === 0) {
      parts.unshift(encodeSegmentHeader({ ...this.#context, ...info, isCompressed: true }));
      await handles.create(path);
    }
    await handles.write(path, (file) => file.appendUncached(parts, start));
    for (const { length } of parts) this.#position += length;
    if (this.isComplete) await handles.write(path, (file) => file.truncate(this.#position));
    else if (this.#position - this.#syncedPosition < syncBytes) return;
    await handles.sync(path);
    this.#syncedPosition = this.#position;
  }

  /**
   * Opens every block of the complete file, verifies its frames and writes the index. Resolves with
   * the segment and the log's shape after it. Rejects with CORRUPT_BATCH.
   */
  async finish(before: LogShape): Promise<{ readonly segment: Segment; readonly shape: LogShape }> {
    const context = this.#context;
    const file = this.#segment;
    const sizeBytes = await this.#plainBytes();
    const shape = new LogShape(before.group, before.bounds());
    const index = new SparseIndex(file.info.baseIndex, file.info.baseOffset);
    let [maxTimestampMs, hasAllTimes, nextRowPosition] = [-1, true, 0];
    const range = { file, group: shape.group, position: SEGMENT_HEADER_BYTES };
    const reading = { endPosition: sizeBytes, blockBytes: SCAN_BLOCK_BYTES, isUncached: true };
    await new SegmentScanner(context)
      .scan({ ...range, ...reading }, (frame, position) => {
        checkContinues(shape, [frame]);
        shape.append(frame);
        if (position >= nextRowPosition) {
          index.addFrame(frame, position, maxTimestampMs);
          nextRowPosition = position + context.indexIntervalBytes;
        }
        maxTimestampMs = Math.max(maxTimestampMs, frameTimestamp(frame));
        hasAllTimes &&= !lacksTime(frame);
        return true;
      })
      .catch((error: unknown) => {
        throw CodedError.from(error).code === "STORAGE_DAMAGED" ? this.#corrupt("block") : error;
      });
    file.close();
    const { lastIndex, nextOffset } = shape;
    const found = { lastIndex, nextOffset, sizeBytes, maxTimestampMs };
    const segment = new Segment(context, {
      ...file.info,
      ...found,
      ...(hasAllTimes && { hasAllTimes }),
    });
    await writeIndexFile(context, segment, index);
    return { segment, shape };
  }

  remove(): Promise<void> {
    return this.#segment.remove();
  }

  async #plainBytes(): Promise<number> {
    const file = present(this.#segment.compressed, "a compressed file");
    const table = await readStoredTable(
      (position, sizeBytes) => file.readStored(new Uint8Array(sizeBytes), position),
      file.owner,
      file.storedBytes,
    );
    if (table === undefined || table.count === 0) throw this.#corrupt("table");
    return table.plainBytes;
  }

  #corrupt(part: string): CodedError {
    const message = `a copied segment of group ${this.#context.group} has an invalid ${part}`;
    return new CodedError("CORRUPT_BATCH", message);
  }
}
