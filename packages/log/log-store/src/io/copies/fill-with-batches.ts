import type { KeyValueChange } from "@stratalog/base";
import { baseOffsetOf, endOffsetOf, leaderEpochOf } from "@stratalog/record-batch";
import { type Frame, LogFrame } from "../../core/frame.ts";
import { GAP_SPAN_MAX } from "../../core/gap-frame.ts";
import { encodeFrames, frameMemoryBytes, SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { isOld, SEGMENT_BYTES_MIN, type SegmentLimits } from "../../core/roll-policy.ts";
import type { ExtentSink, LogCopy } from "./log-copy.ts";

const SYNC_BYTES = 32 * 1024 * 1024;
/** A log from index 1 on would give a follower its frames without the state that goes with them. */
const FIRST_INDEX = 2;
const NO_PAYLOAD = new Uint8Array(0);

/** Committed batches that need no knowledge of transactions, all written by `closedMs`. */
export interface BatchRun {
  readonly batches: readonly Uint8Array[];
  readonly closedMs: number;
}

/** The records of a log whose frames are gone. */
export interface LooseBatches {
  /** The first batch may begin earlier. */
  readonly startOffset: number;
  readonly endOffset: number;
  readonly sizeBytes: number;
  /** Ascending. */
  readonly runs: AsyncIterable<BatchRun>;
  /** A segment ends with the run that takes it beyond one of these. */
  readonly segment: Pick<SegmentLimits, "segmentBytes" | "segmentMs" | "smallSegmentMs">;
  /** Whether each segment is compressed when it ends, the last one too. */
  readonly isCompressed?: boolean;
  readonly tombstonesRemovedBelow: number;
  /** What is stored with the log, as of its last index. */
  stateAt(lastIndex: number): KeyValueChange;
}

/**
 * Makes batches the log of a new replica. They keep their offsets and terms, and gaps stand for the
 * offsets between them. Rejects with STORAGE_FULL, or with CORRUPT_BATCH if they are out of order.
 */
export async function fillWithBatches(copy: LogCopy, source: LooseBatches): Promise<void> {
  const { startOffset, endOffset, sizeBytes, tombstonesRemovedBelow } = source;
  await copy.discard();
  // How far the segments shrink is not known, so their room is checked as the log grows.
  const neededBytes = source.isCompressed === true ? source.segment.segmentBytes : Infinity;
  if (sizeBytes > 0) await copy.expect(Math.min(sizeBytes, neededBytes));
  const writer = new BatchWriter(copy, source);
  for await (const run of source.runs) await writer.append(run);
  await writer.finish(endOffset);
  const alongWith = [source.stateAt(copy.nextIndex - 1)];
  await copy.adopt({ logStartOffset: startOffset, tombstonesRemovedBelow, alongWith });
}

class BatchWriter {
  readonly #copy: LogCopy;
  readonly #source: LooseBatches;
  #next = { index: FIRST_INDEX, baseOffset: 0, term: 1 };
  #frames: Frame[] = [];
  #segment: { sink: ExtentSink; createdMs: number; fromBytes: number } | undefined;
  #closedMs = 0;

  constructor(copy: LogCopy, source: LooseBatches) {
    this.#copy = copy;
    this.#source = source;
  }

  async append({ batches, closedMs }: BatchRun): Promise<void> {
    for (const payload of batches) {
      const baseOffset = baseOffsetOf(payload, 0);
      this.#next.term = leaderEpochOf(payload, 0);
      if (this.#copy.nextIndex === 0) await this.#begin(baseOffset);
      this.#skipTo(baseOffset);
      this.#add("data", payload, endOffsetOf(payload, 0) - baseOffset);
    }
    // Retention and the window of message ids count from the creation of the next segment.
    await this.#write(this.#closedMs || closedMs);
    this.#closedMs = Math.max(this.#closedMs, closedMs);
  }

  async finish(endOffset: number): Promise<void> {
    if (this.#copy.nextIndex === 0) await this.#begin(endOffset);
    this.#skipTo(endOffset);
    await this.#write(this.#closedMs);
    // The last segments of many partitions would add up to more than the lost disk has held.
    await this.#endSegment();
  }

  async #endSegment(): Promise<void> {
    if (this.#segment !== undefined && this.#source.isCompressed === true) {
      await this.#copy.compressNewest();
    }
  }

  #begin(offset: number): Promise<void> {
    const firstOffset = Math.min(offset, this.#source.startOffset);
    this.#next.baseOffset = firstOffset;
    return this.#copy.begin({ firstIndex: FIRST_INDEX, firstOffset, termBefore: this.#next.term });
  }

  #skipTo(offset: number): void {
    while (this.#next.baseOffset < offset) {
      this.#add("gap", NO_PAYLOAD, Math.min(GAP_SPAN_MAX, offset - this.#next.baseOffset));
    }
  }

  #add(kind: "data" | "gap", payload: Uint8Array, span: number): void {
    this.#frames.push(new LogFrame({ kind, ...this.#next, span, payload }));
    this.#next.index++;
    this.#next.baseOffset += span;
  }

  async #write(createdMs: number): Promise<void> {
    const copy = this.#copy;
    const frames = this.#frames.splice(0);
    if (frames.length === 0) return;
    const limits = { ...this.#source.segment, segmentBytesMin: SEGMENT_BYTES_MIN };
    let segment = this.#segment;
    const sizeBytes = copy.sizeBytes - (segment?.fromBytes ?? 0);
    if (
      segment === undefined ||
      sizeBytes >= limits.segmentBytes ||
      isOld({ sizeBytes, createdMs: segment.createdMs }, limits, createdMs)
    ) {
      await this.#endSegment();
      const range = { position: SEGMENT_HEADER_BYTES, endPosition: Number.POSITIVE_INFINITY };
      const sink = copy.receive({ baseIndex: copy.nextIndex, createdMs, ...range });
      segment = this.#segment = { sink, createdMs, fromBytes: copy.sizeBytes };
    }
    const parts = encodeFrames(copy.group, frames, new Uint8Array(frameMemoryBytes(frames)));
    await segment.sink(Buffer.concat(parts))(SYNC_BYTES);
  }
}
