import { shape, type Shaped } from "@stratalog/base";

const count = shape.integer(0);
const position = { topicId: shape.text, partition: count, offset: shape.integer() };
const range = { offset: count, count };
const outcome = shape.oneOf([
  "done",
  "dead",
  "cancelled",
  "replaced",
  "lost",
  "unknown",
  "not-found",
]);

/** How far a consumer group has come. */
export const groupProgressShape = shape.exact({
  groupId: shape.text,
  assignor: shape.oneOf(["uniform", "range"]),
  begun: shape.list(shape.exact({ topicId: shape.text, partitionCount: count })),
  offsets: shape.list(
    shape.exact({
      ...position,
      topic: shape.text,
      leaderEpoch: shape.optional(count),
      metadata: shape.text,
      committedMs: count,
    }),
  ),
  /** Every commit after the offsets in `since` was part of a transaction of these producers. */
  transactions: shape.optional(
    shape.exact({ producerIds: shape.list(count), since: shape.list(shape.exact(position)) }),
  ),
});

/** The jobs of a queue in one partition. One below `scannedTo` that is in neither list has left. */
export const savedJobsShape = shape.exact({
  scannedTo: count,
  unfinished: shape.list(shape.exact(range)),
  dead: shape.list(
    shape.exact({
      ...range,
      priority: count,
      keyHash: count,
      isSuperseded: shape.optional(shape.flag),
      failedCount: count,
      sinceMs: count,
      code: shape.text,
      retry: shape.optional(
        shape.exact({ attempts: shape.optional(count), backoffMs: shape.optional(count) }),
      ),
    }),
  ),
  /** How the jobs that have left ended, as far as that is known. */
  outcomes: shape.optional(shape.list(shape.exact({ ...range, outcome }))),
});

/** How far the queues of a partition have come. `group` is the number of its Raft group. */
export const partitionJobsShape = shape.exact({
  group: count,
  /** No record below a queue's `firstOffset` has ever been a job of it. */
  queues: shape.list(shape.exact({ queue: count, firstOffset: count, jobs: savedJobsShape })),
});

export const partitionEndShape = shape.exact({
  group: count,
  endOffset: count,
  /** Where the last batch begins of each producer that commits a group's offsets. */
  producers: shape.list(shape.exact({ producerId: count, lastOffset: count })),
});

/**
 * The progress of all groups and queues, and the ends of all partitions. The ends are read after
 * the progress, so everything that the finished work has written lies below them. A restore that
 * brings the partitions back up to these ends can resume from this progress, whatever the clocks
 * said.
 */
export const progressBackupShape = shape.exact({
  groups: shape.list(groupProgressShape),
  partitions: shape.list(partitionJobsShape),
  ends: shape.list(partitionEndShape),
});

export type BackedUpGroup = Shaped<typeof groupProgressShape>;
export type BackedUpJobs = Shaped<typeof savedJobsShape>;
export type PartitionEnd = Shaped<typeof partitionEndShape>;
export type ProgressBackup = Shaped<typeof progressBackupShape>;
