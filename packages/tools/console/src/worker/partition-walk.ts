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
/** A step back that has read this much without reaching its end is given up. */
const BACKWARD_BYTES_MAX = 4 * BLOCK_BYTES_MAX;

/** Gets the records of a step that a block has, in the order of their offsets. */
type Visit = (records: readonly RecordView[], block: RecordBlock) => void | Promise<void>;

/** Reads a span step by step, from either end. */
export class PartitionWalk {
  readonly #topic: string;
  /** What is still to read. */
  #span: OffsetSpan;
  #stepBytes = FIRST_STEP_BYTES;
  #bytesPerRecord = Infinity;
  /** Halves after each step that was given up, so that one succeeds in the end. */
  #countMax = Infinity;
  /** Doubles with each step that found no batch, so that a long hole takes few steps. */
  #countMin = 1;

  constructor(topic: string, span: OffsetSpan) {
    this.#topic = topic;
    this.#span = span;
  }

  get isDone(): boolean {
    return this.#span.start >= this.#span.end;
  }

  /** Offsets that are still to read. */
  get leftCount(): number {
    return Math.max(0, this.#span.end - this.#span.start);
  }

  /** Leaves out the offsets below `start`. */
  skipTo(start: number): void {
    this.#span = { ...this.#span, start: Math.max(this.#span.start, start) };
  }

  async forward(visit: Visit): Promise<void> {
    const span = this.#span;
    const block = await readBlock(this.#topic, span, this.#nextStepBytes());
    await visit(recordsWithin(block, span.start, span.end), block);
    this.#span = { ...span, start: block.end };
  }

  /**
   * A log reads only forward, so a step back guesses its start from the sizes seen last. After a
   * guess that was far too early it visits nothing, and the next step guesses again.
   */
  async backward(visit: Visit): Promise<void> {
    const span = this.#span;
    const stepBytes = this.#nextStepBytes();
    const fitting = Math.max(this.#countMin, (0.8 * stepBytes) / this.#bytesPerRecord);
    const guess = Math.min(this.#countMax, fitting);
    let lowest = Math.max(span.start, span.end - Math.max(1, Math.floor(guess)));
    const blocks: RecordBlock[] = [];
    for (let start = lowest, readBytes = 0; start < span.end;) {
      if (readBytes > BACKWARD_BYTES_MAX) {
        this.#countMax = guess / 2;
        return;
      }
      const block = await readBlock(this.#topic, { ...span, start }, stepBytes);
      blocks.push(block);
      readBytes += block.sizeBytes;
      lowest = Math.max(span.start, Math.min(lowest, block.start));
      this.#bytesPerRecord = block.sizeBytes / (block.end - block.start) || Infinity;
      start = block.end;
    }
    for (const block of blocks) await visit(recordsWithin(block, lowest, span.end), block);
    const isHole = blocks.every(({ sizeBytes }) => sizeBytes === 0);
    this.#countMin = isHole ? 2 * (span.end - lowest) : 1;
    this.#countMax = Infinity;
    this.#span = { ...span, end: lowest };
  }

  #nextStepBytes(): number {
    const stepBytes = this.#stepBytes;
    this.#stepBytes = Math.min(BLOCK_BYTES_MAX, stepBytes * STEP_GROWTH);
    return stepBytes;
  }
}
