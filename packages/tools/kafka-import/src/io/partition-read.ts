import type { SourcePartition, SourceTopic } from "../core/source-info.ts";

/** The committed records of a range of a partition of the source. */
export interface SourceChunk {
  /** Higher than the previous chunk's end if the source has deleted the records in between. */
  readonly fromOffset: number;
  readonly nextOffset: number;
  /** The first may begin below `fromOffset`. */
  readonly batches: readonly Uint8Array[];
  /** The source partition's start offset at the time of the fetch. */
  readonly startOffset: number;
}

/** The position of a read in one source partition, and the consumer of its chunks. */
export interface PartitionRead extends Pick<SourcePartition, "topic" | "partition"> {
  readonly sourceTopic: SourceTopic;
  /** The end of the last chunk. */
  offset: number;
  /** The leader epoch of the last batch read, or −1. Kafka uses it to report a truncated log. */
  lastEpoch: number;
  /** The source's start and stable offset, as last seen. */
  startOffset: number;
  stableOffset: number;
  /** Reading ends with the first chunk that reaches this offset. */
  endOffset: number;
  /** Gets the chunks in order, each after the one before has resolved. */
  take(chunk: SourceChunk): Promise<void>;
}

/** The offset that a read asks the source for next. */
export function fetchOffsetOf({ offset, startOffset }: PartitionRead): number {
  return Math.max(offset, startOffset);
}
