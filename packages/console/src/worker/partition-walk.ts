import type { RecordView } from "@stratalog/record-batch";
import {
  BLOCK_BYTES_MAX,
  type OffsetSpan,
  type RecordBlock,
  readBlock,
  recordsWithin,
} from "./partition-read.ts";

/** Steps begin small for the first rows, and grow for a search. */
const FIRST_STEP_BYTES = 16 * 1024;
const STEP_GROWTH = 4;

/** Gets the records of a step that a block has, in the order of their offsets. */
type Visit = (records: readonly RecordView[], block: RecordBlock) => void;

/** Reads a span step by step, from either end. Created by `RecordScan`. */
export class PartitionWalk {
  readonly #topic: string;
  /** What is still to read. */
  #span: OffsetSpan;
  #stepBytes = FIRST_STEP_BYTES;
  #bytesPerRecord = Infinity;

  constructor(topic: string, span: OffsetSpan) {
    this.#topic = topic;
    this.#span = span;
  }

  get isDone(): boolean {
    return this.#span.start >= this.#span.end;
  }

  async forward(visit: Visit): Promise<void> {
    const span = this.#span;
    const block = await readBlock(this.#topic, span, this.#nextStepBytes());
    visit(recordsWithin(block, span.start, span.end), block);
    this.#span = { ...span, start: block.end };
  }

  /** A log reads only forward, so a step back guesses its start from the sizes seen last. */
  async backward(visit: Visit): Promise<void> {
    const span = this.#span;
    const stepBytes = this.#nextStepBytes();
    const count = Math.max(1, Math.floor((0.8 * stepBytes) / this.#bytesPerRecord));
    let lowest = Math.max(span.start, span.end - count);
    for (let start = lowest; start < span.end; ) {
      const block = await readBlock(this.#topic, { ...span, start }, stepBytes);
      lowest = Math.max(span.start, Math.min(lowest, block.start));
      visit(recordsWithin(block, lowest, span.end), block);
      this.#bytesPerRecord = block.sizeBytes / (block.end - block.start) || Infinity;
      start = block.end;
    }
    this.#span = { ...span, end: lowest };
  }

  #nextStepBytes(): number {
    const stepBytes = this.#stepBytes;
    this.#stepBytes = Math.min(BLOCK_BYTES_MAX, stepBytes * STEP_GROWTH);
    return stepBytes;
  }
}
