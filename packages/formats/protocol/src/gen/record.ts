// Generated from proto/stratalog/v1/record.proto by scripts/generate.ts.
// Do not edit; a test compares.

/** A named value of a record. Names may repeat; their order is kept. */
export interface WireHeader {
  /** Name, UTF-8, at most 1,024 bytes; may be empty. */
  readonly key: string;
  /** Value; absent means null, which differs from empty. At most 64 KiB. */
  readonly value?: Uint8Array;
}

/** One record in structured form, for clients without RecordBatch v2. */
export interface WireRecord {
  /** Offset in its partition. Set by the broker in responses; ignored in requests. */
  readonly offset: number;
  /**
   * Milliseconds since 1970, by the producer's clock, 0 to 2^51. Absent in a request: the broker's
   * clock when it builds the batch.
   */
  readonly timestampMs?: number;
  /** Key; absent means null, which differs from empty. At most 64 KiB. */
  readonly key?: Uint8Array;
  /**
   * Value; absent is null. Limited by the topic's max.message.bytes together with the rest of its
   * batch.
   */
  readonly value?: Uint8Array;
  /** Headers in order. At most 64. */
  readonly headers: readonly WireHeader[];
}
