import type { RecordView } from "@stratalog/record-batch";

/** gRPC libraries refuse a larger message unless they are configured otherwise. */
const GRPC_DEFAULT_BYTES_MAX = 4 * 1024 * 1024;
/** Room for the other fields of a response, such as the errors of partitions. */
const ENVELOPE_BYTES = 256 * 1024;
/** Upper bounds for the tags, lengths and integers of the Protobuf encoding. */
const RECORD_OVERHEAD_BYTES = 40;
const HEADER_OVERHEAD_BYTES = 16;
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const CODE_UNIT_BYTES_MAX = 3;

/**
 * Limits the size of a response with decoded records. A limit on the stored bytes cannot do that,
 * because batches may be compressed and store their records more densely than Protobuf does.
 */
export class ResponseBudget {
  #leftBytes: number;
  #isEmpty = true;

  /** A caller that requests more than gRPC's default has raised its own limit. */
  constructor(requestedBytes = 0) {
    this.#leftBytes = Math.max(requestedBytes, GRPC_DEFAULT_BYTES_MAX) - ENVELOPE_BYTES;
  }

  /**
   * Counts a record and `extraBytes` that accompany it, and returns whether they fit. The first
   * record always fits, so that the caller makes progress. After one refusal, nothing fits.
   */
  admit(record: RecordView | undefined, extraBytes = 0): boolean {
    this.#leftBytes -= extraBytes + (record === undefined ? 0 : encodedBytesMax(record));
    const fits = this.#isEmpty || this.#leftBytes >= 0;
    this.#isEmpty = false;
    return fits;
  }
}

function encodedBytesMax(record: RecordView): number {
  let bytes = RECORD_OVERHEAD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0);
  for (const { key, value } of record.headers) {
    bytes += HEADER_OVERHEAD_BYTES + CODE_UNIT_BYTES_MAX * key.length + (value?.length ?? 0);
  }
  return bytes;
}
