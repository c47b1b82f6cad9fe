// Generated from proto/stratalog/v1/error.proto by scripts/generate.ts.
// Do not edit; a test compares.

/**
 * A failure. Unary calls carry it, encoded, in the trailing metadata `stratalog-error-bin` of a
 * gRPC status; streams carry it inside their responses, so that one bad partition does not end the
 * stream for the others.
 * 
 * For a client that reads only the status: after UNAVAILABLE and RESOURCE_EXHAUSTED nothing was
 * done, and the same call may succeed later, on this broker or on the one that the hint names.
 * After DEADLINE_EXCEEDED and ABORTED the outcome is unknown. Other statuses are final for the same
 * call. A status without that trailer comes from gRPC itself, and leaves the outcome unknown: a
 * connection that breaks after a write gives UNAVAILABLE too.
 */
export interface WireError {
  /**
   * Stable code from the catalogue (packages/formats/base/src/error-codes.ts), for example "NOT_LEADER".
   * Never empty in an error that is present. A client that does not know a code treats it as
   * INTERNAL.
   */
  readonly code: string;
  /**
   * What happened and what to do, for display. At most 2,048 bytes; may change between versions.
   */
  readonly message: string;
  /** Facts for programs, such as the valid range of an offset. At most 32 entries. */
  readonly details: readonly ErrorDetail[];
  /**
   * For NOT_LEADER, NOT_COORDINATOR and NOT_CONTROLLER: the broker to ask instead, if known.
   * Absent: refresh metadata.
   */
  readonly leader: LeaderHint | null;
}

/** One fact of an error. */
export interface ErrorDetail {
  /** Which of the fields of this choice is set; absent: none. */
  readonly value?:
    | "text"
    | "number"
    | "flag";
  /**
   * Name in lowerCamelCase, unique in its error, for example "logStartOffset". At most 64 bytes.
   */
  readonly key: string;
  /** A name, an address, a short string. At most 1,024 bytes. */
  readonly text?: string;
  /**
   * A count, an offset, an epoch or a duration (unit in the key's name); integers are exact up to
   * 2^53.
   */
  readonly number?: number;
  /** A boolean. */
  readonly flag?: boolean;
}

/** The broker that leads the requested partition or group, according to the answering broker. */
export interface LeaderHint {
  /** Number of the leading broker, 1 to 65,535. */
  readonly brokerId: number;
  /**
   * Leader epoch (Raft term) at which it leads; 0 when unknown. A hint with an older epoch than the
   * client's is stale.
   */
  readonly leaderEpoch: number;
  /**
   * Host name or address of that broker on the listener that the client came through; empty when
   * unknown.
   */
  readonly host: string;
  /** Port of that listener, 1 to 65,535; 0 when unknown. */
  readonly port: number;
}
