const MIB = 1024 * 1024;

/** The port that the gateway listens on by default. */
export const GATEWAY_PORT = 9640;

/** The limits that callers can meet. The reference page of the HTTP API lists them. */
export const GATEWAY_LIMITS = {
  /** The body of a request. */
  bodyBytes: 4 * MIB,
  /** The URL and the headers of a request. */
  headerBytes: 32 * 1024,
  /** The headers of a request. Thousands of short ones would take 16 times their size in memory. */
  headerCount: 256,
  /** The records of a batch or a page. */
  recordCount: 1_000,
  /** The records of a topic's page whose caller asks for more. */
  longPageCount: 10_000,
  /** The headers of one record. Readers refuse more than 65,536, and the SDK adds a few. */
  recordHeaderCount: 65_530,
  /** A page ends with the record that takes it to this size. */
  pageBytes: MIB,
  /** The partitions of a stream. With billions of records each, its cursor fits `headerBytes`. */
  streamPartitionCount: 2_048,
  /** A wait, a read or a write. Many proxies give up after 30 s. */
  waitMs: 25_000,
  /** A caller that sends or takes nothing for this long loses its connection. */
  stalledMs: 30_000,
  /** The time that a replay may spend waiting for its caller's next pages, in all. */
  keptMs: 15_000,
  /** The tokens in use. Each has a client of the cluster. */
  tokenCount: 256,
  /** The tokens that the cluster is checking at one time. */
  logInCount: 32,
  /** The default size of the memory budget. */
  memoryBytes: 512 * MIB,
  /** The smallest budget, which still has room for the largest request and a few readers. */
  memoryBytesMin: 32 * MIB,
} as const;
