/** A header of a record. Headers keep their order, and a name may occur more than once. */
export interface RecordHeader {
  /** The name of the header. */
  readonly key: string;
  /** The value of the header, as bytes. */
  readonly value: Uint8Array | null;
}

/** A record to encode. `timestampMs` is a whole number of milliseconds since 1970. */
export interface RecordInput {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly RecordHeader[];
  readonly timestampMs: number;
}

/**
 * A decoded record. Keys and values are views of the batch's bytes; copy what must outlive them.
 */
export interface RecordView {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** Why a batch was refused. */
export interface BatchFailure {
  readonly ok: false;
  readonly code:
    | "CORRUPT_BATCH"
    | "MESSAGE_TOO_LARGE"
    | "UNSUPPORTED_COMPRESSION"
    | "INVALID_REQUEST";
  readonly message: string;
}

export function batchFailure(code: BatchFailure["code"], message: string): BatchFailure {
  return { ok: false, code, message };
}
