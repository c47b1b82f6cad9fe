// Generated from proto/stratalog/v1/erasure.proto by scripts/generate.ts.
// Do not edit; a test compares.

/**
 * Erasure marks of one partition. A mark is a record with a key, no value and the header
 * "stratalog.erase". It removes the earlier records of its key from a topic with erasure.ms.
 */
export interface DescribeErasureRequest {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition. */
  readonly partition: number;
  /**
   * Offsets of the marks, 1 to 1,000. A record that is no mark fails the call with INVALID_REQUEST.
   */
  readonly offsets: readonly number[];
  /**
   * Id of the topic that the marks were written to. Another id fails the call with INVALID_REQUEST,
   * because a new or restored topic uses the offsets again. Empty: not checked.
   */
  readonly topicId: string;
  /** Id of the cluster that the marks were written to, checked in the same way. */
  readonly clusterId: string;
}

/** Whether all the marks have been carried out. */
export interface DescribeErasureResponse {
  /** True when no broker's disk and no current object of the archive has the erased records. */
  readonly erased: boolean;
  /** What is missing. Empty exactly when `erased` is true. */
  readonly waitsFor: readonly ErasureWaitReason[];
}

/** One place that may still have erased records. */
export interface ErasureWaitReason {
  /**
   * "broker": it does not answer. "replica": it has not erased them yet. "files": a broker has
   * other files of the partition. "archive": the object store still has them. "results": a queue may
   * still have results of their jobs.
   */
  readonly kind: string;
  /** The broker concerned, if there is one. */
  readonly brokerId?: number;
  /** The reason, for people. */
  readonly message: string;
}
