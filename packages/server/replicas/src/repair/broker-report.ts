import { shape, type Shaped } from "@stratalog/base";
import { groupShape, replicaShape } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";

const count = shape.integer(0);

const diskShape = shape.object({
  /** The same for brokers that share a file system. */
  id: shape.text,
  totalBytes: count,
  /** Free bytes above the reserve. */
  freeBytes: count,
  /** Bytes of this broker's replicas, including those that are being copied to it. */
  replicaBytes: count,
  /** `replicaBytes`, plus the old files that the broker deletes when it needs room. */
  heldBytes: count,
});

/** One measurement of a broker's disk. */
export type DiskReport = Shaped<typeof diskShape>;

const reportShape = shape.object({
  /** Bytes that new replicas may take on its disk. */
  roomBytes: count,
  /** Whether its disk refuses producers. */
  isFull: shape.flag,
  disk: shape.optional(diskShape),
  /** Logs in its data directory, the controller's included. */
  logCount: count,
  /** damaged: a replica here cannot run. behind: a follower of a group led here is out of sync. */
  troubles: shape.list(
    shape.object({
      group: groupShape,
      replica: replicaShape,
      kind: shape.oneOf(["behind", "damaged"]),
      /** Committed entries that a follower lacks. */
      lagEntries: shape.optional(count),
    }),
  ),
  /** Progress of each change of replicas in the groups that the broker leads, for operators. */
  steps: shape.list(shape.object({ group: groupShape, text: shape.text })),
  /** Its new replicas, until the change that adds them is complete. */
  copies: shape.list(
    shape.object({
      group: groupShape,
      copiedBytes: count,
      /** False while the replica's log is still being copied. */
      isOpen: shape.flag,
      failure: shape.optional(shape.text),
    }),
  ),
  /** Sizes of its replicas; empty unless the request has `withSizes`. */
  sizes: shape.list(
    shape.object({ group: groupShape, sizeBytes: count, peakBytes: shape.optional(count) }),
  ),
});

/** What a broker knows of its disk and its replicas. A healthy broker's report is a few bytes. */
export type BrokerReport = Shaped<typeof reportShape>;

/** Peer call by which the controller asks a broker for its report. */
export const REPAIR_REPORT = declareCall({
  method: "repair.report",
  callers: "members",
  request: jsonBody(shape.object({ withSizes: shape.flag })),
  answer: jsonBody(reportShape),
});
