import { type GroupId, type MemberId, type Shaped, shape, type TopicId } from "@stratalog/base";
import { classicRecordShapes } from "./classic/classic-records.ts";

/**
 * Records of a group coordinator's log, as shapes (validating schemas). Each describes a change
 * completely, and affects only the group in its `groupId`. The meaning of a type or field never
 * changes. A new type or field needs a new feature level, so that it is not written until every
 * broker can read it.
 */

const epoch = shape.integer(0);
const partition = shape.integer(0, 0x7fff_ffff);
// Ids are validated when the command is handled; in the log they are plain texts.
const groupId = shape.converted(shape.text, (value) => value as GroupId, "a group id");
const memberId = shape.converted(shape.text, (value) => value as MemberId, "a member id");
const topicId = shape.converted(shape.text, (value) => value as TopicId, "a topic id");
const assignor = shape.oneOf(["uniform", "range"]);

const partitionsShape = shape.list(shape.exact({ topicId, partitions: shape.list(partition) }));

/** The member has owned `partitions[i]` since epoch `sinceEpochs[i]`. */
const ownedShape = shape.list(
  shape.exact({ topicId, partitions: shape.list(partition), sinceEpochs: shape.list(epoch) }),
);

const offsetShape = shape.exact({
  topicId,
  topic: shape.text,
  partition,
  offset: shape.integer(),
  leaderEpoch: shape.optional(epoch),
  compactedTo: shape.optional(shape.integer(0)),
  metadata: shape.text,
  committedMs: shape.integer(0),
});

/** Every type of record, as validated when the log is read. */
export const groupRecordShape = shape.tagged({
  "group-created": shape.exact({ groupId, assignor, atMs: shape.integer(0) }),
  /** Follows only from members with a `preference`. */
  "assignor-changed": shape.exact({ groupId, assignor }),
  /** A rebalance begins: the group's new epoch, and the topics whose partitions it assigns. */
  "group-changed": shape.exact({
    groupId,
    epoch,
    topics: shape.list(
      shape.exact({ topicId, name: shape.text, partitionCount: shape.integer(1) }),
    ),
  }),
  /** A new member, or a new subscription of an existing one, which keeps its partitions. */
  "member-joined": shape.exact({
    groupId,
    memberId,
    instanceId: shape.optional(shape.text),
    clientId: shape.text,
    rack: shape.optional(shape.text),
    topics: shape.list(shape.text),
    prefixes: shape.optional(shape.list(shape.text)),
    pattern: shape.optional(shape.text),
    preference: shape.optional(shape.oneOf(["uniform", "range", "any"])),
    sessionTimeoutMs: shape.integer(1),
    rebalanceTimeoutMs: shape.integer(1),
  }),
  /** The group begins to read these topics, which currently have this many partitions. */
  "topics-begun": shape.exact({
    groupId,
    topics: shape.list(shape.exact({ topicId, partitionCount: shape.integer(0) })),
  }),
  /** These topics were deleted, or have had no subscriber for the retention time. */
  "topics-forgotten": shape.exact({ groupId, topicIds: shape.list(topicId) }),
  "member-left": shape.exact({
    groupId,
    memberId,
    reason: shape.oneOf([
      "left",
      "replaced",
      "session-timeout",
      "rebalance-timeout",
      "poll-timeout",
    ]),
  }),
  /** The partitions that the listed members should own. Other members keep their targets. */
  "target-assigned": shape.exact({
    groupId,
    epoch,
    targets: shape.list(shape.exact({ memberId, partitions: partitionsShape })),
  }),
  /** The partitions that a member may read now, and those that it must give up. */
  "member-assigned": shape.exact({
    groupId,
    memberId,
    memberEpoch: epoch,
    /** Numbers the assignments sent to the member; one member epoch can have several. */
    revision: epoch,
    state: shape.oneOf(["stable", "revoking", "waiting"]),
    assigned: ownedShape,
    revoking: ownedShape,
  }),
  "group-emptied": shape.exact({ groupId, atMs: shape.integer(0) }),
  "offsets-committed": shape.exact({ groupId, offsets: shape.list(offsetShape) }),
  "offsets-deleted": shape.exact({ groupId, partitions: partitionsShape }),
  /** Offsets in an open transaction. */
  "offsets-pending": shape.exact({
    groupId,
    producerId: shape.integer(0),
    epoch,
    number: shape.optional<number | undefined>(shape.integer(0)),
    offsets: shape.list(offsetShape),
  }),
  /** The transaction of a producer with pending offsets has ended. */
  "pending-ended": shape.exact({
    groupId,
    producerId: shape.integer(0),
    outcome: shape.oneOf(["committed", "aborted"]),
  }),
  "group-deleted": shape.exact({ groupId }),
  ...classicRecordShapes,
});

/** One change of a group. */
export type GroupRecord = Shaped<typeof groupRecordShape>;
/** The stored form of owned partitions. */
export type OwnedList = Shaped<typeof ownedShape>;
/** The stored form of a committed offset. */
export type OffsetFields = Shaped<typeof offsetShape>;
