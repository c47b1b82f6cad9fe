import type { PartitionPosition } from "../groups/core/positions.ts";
import { headerList } from "../produce/producer-record.ts";
import type { EncodedOutput } from "./output-encoder.ts";

/** The records that a transform sends for one input. */
export interface Outputs extends ReadonlyArray<EncodedOutput> {
  /** Only a dead letter has it. Called when the letter's transaction has committed. */
  readonly onCommitted?: () => void;
  /** Why the input became a dead letter. */
  readonly handlerError?: unknown;
  /** Whether some are results of `onExpiry`, for whose refusal no record is to blame. */
  readonly hasExpiries?: boolean;
}

/** The outputs of the record at `offset`. */
export interface RecordOutputs {
  readonly position: PartitionPosition;
  readonly offset: number;
  readonly outputs: Outputs;
}

/** No handler starts while more than this waits. */
const WAITING_BYTES_MAX = 4 * 1024 * 1024;
/** What an output takes in memory beside its key, value and headers. */
const OUTPUT_BYTES = 128;

/**
 * The outputs of a transform that no transaction has taken yet. A record's outputs enter in the
 * same step in which its partition's `passed` offset goes beyond it. So everything that was taken,
 * with all that is here, matches the `passed` offsets at any moment.
 */
export class OutputBuffer {
  #entries: RecordOutputs[] = [];
  #sizeBytes = 0;
  /** By partition, the first record with outputs since the last `cut`. */
  #firstOffsets = new Map<PartitionPosition, number>();

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Whether nothing has entered since the last `cut`. */
  get isEmpty(): boolean {
    return this.#firstOffsets.size === 0;
  }

  isFull(limitBytes: number): boolean {
    return this.#sizeBytes >= Math.min(limitBytes, WAITING_BYTES_MAX);
  }

  add(entry: RecordOutputs): void {
    const { position, offset, outputs } = entry;
    this.#entries.push(entry);
    this.noteEffect(position, offset);
    for (const output of outputs) this.#sizeBytes += sizeOf(output);
  }

  /** Notes a record that must be read again unless the next cut commits. */
  noteEffect(position: PartitionPosition, offset: number): void {
    if (!this.#firstOffsets.has(position)) this.#firstOffsets.set(position, offset);
  }

  take(): readonly RecordOutputs[] {
    const entries = this.#entries;
    this.#entries = [];
    this.#sizeBytes = 0;
    return entries;
  }

  /** Where each partition must be read again if the outputs since the last cut do not commit. */
  cut(): Map<PartitionPosition, number> {
    const firstOffsets = this.#firstOffsets;
    this.#firstOffsets = new Map();
    return firstOffsets;
  }
}

function sizeOf({ key, value, headers }: EncodedOutput): number {
  let sizeBytes = OUTPUT_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
  if (headers === undefined) return sizeBytes;
  for (const header of headerList(headers)) sizeBytes += header.value?.length ?? 0;
  return sizeBytes;
}
