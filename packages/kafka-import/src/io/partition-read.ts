import type { SourcePartition, SourceTopic } from "../core/source-facts.ts";

/** The committed records of a range of a partition of the source. */
export interface SourceChunk {
  /** Above the end of the last chunk when the source has deleted what lay between. */
  readonly fromOffset: number;
  readonly nextOffset: number;
  /** The first may begin below `fromOffset`. */
  readonly batches: readonly Uint8Array[];
  /** Where the partition began at the time. */
  readonly startOffset: number;
}

/** Where the reading of one partition stands, and who gets its chunks. */
export interface PartitionRead extends Pick<SourcePartition, "topic" | "partition"> {
  readonly sourceTopic: SourceTopic;
  /** The end of the last chunk. */
  offset: number;
  /** The leader epoch of the last batch read, by which Kafka tells that it has lost it; or −1. */
  lastEpoch: number;
  /** The source's start and stable offset, as last seen. */
  startOffset: number;
  stableOffset: number;
  /** Reading ends at the first chunk that reaches it. */
  endOffset: number;
  /** Gets the chunks in order, each after the one before has resolved. */
  take(chunk: SourceChunk): Promise<void>;
}
