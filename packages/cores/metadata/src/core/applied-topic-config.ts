import { LONG_MAX, type TopicSettingRule } from "./topic-setting-rule.ts";

const YEARS_100_MS = 3_155_760_000_000;
const MIB = 1_048_576;
const INTEGER_MAX = 2_147_483_647;

/** The settings that partitions apply, with default, limits and meaning. */
export const TOPIC_CONFIG = {
  "retention.ms": {
    kind: "number",
    type: "long",
    default: -1,
    min: 0,
    max: YEARS_100_MS,
    accepted: { min: 0, max: Number.MAX_SAFE_INTEGER },
    unlimited: -1,
    meaning: "How long records are kept, in milliseconds. -1 keeps them forever.",
  },
  "retention.bytes": {
    kind: "number",
    type: "long",
    default: -1,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    accepted: { min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER },
    unlimited: -1,
    meaning: "How many bytes each partition keeps. A negative value means no limit.",
  },
  "segment.bytes": {
    kind: "number",
    type: "integer",
    default: 1024 * MIB,
    min: 16_384,
    max: INTEGER_MAX,
    accepted: { min: 14, max: INTEGER_MAX },
    meaning: "The largest size of a segment file. Values below 16384 count as 16384.",
  },
  "segment.ms": {
    kind: "number",
    type: "long",
    default: 604_800_000,
    min: 1_000,
    max: YEARS_100_MS,
    accepted: { min: 1, max: Number.MAX_SAFE_INTEGER },
    meaning:
      "The age at which a segment file is closed, in milliseconds. With seven days or more, a " +
      "segment below 1 MiB stays open until retention, compaction or a deletion needs it closed. " +
      "Values below 1000 count as 1000.",
  },
  "segment.compression.delay.ms": {
    kind: "number",
    type: "long",
    default: 600_000,
    min: 0,
    max: YEARS_100_MS,
    unlimited: -1,
    isUnlisted: true,
    meaning:
      "How long a closed segment stays as it is before brokers compress it, in milliseconds. " +
      "A disk that runs low ends the delay early. -1 compresses no further segments or archive " +
      "objects, even then. Segments of compacted topics, and of topics with a retention below " +
      "one day, are not compressed.",
  },
  "max.message.bytes": {
    kind: "number",
    type: "integer",
    default: MIB,
    min: 1_024,
    max: 16 * MIB,
    accepted: { min: 0, max: INTEGER_MAX },
    meaning: "The maximum size of a batch after compression. Values above 16 MiB count as 16 MiB.",
  },
  "compression.type": {
    kind: "choice",
    type: "text",
    default: "producer",
    choices: ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"],
    meaning:
      "Batches are stored as the producer compressed them, whatever the value. Readers " +
      "receive the same records either way.",
  },
  "cleanup.policy": {
    kind: "choice",
    type: "list",
    default: "delete",
    choices: ["delete", "compact"],
    meaning:
      "delete removes old segments by age or size, if a retention is set. compact keeps the " +
      "last record of each key and ignores retention. compact,delete does both; empty does neither.",
  },
  "min.compaction.lag.ms": {
    kind: "number",
    type: "long",
    default: 0,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "Records younger than this many milliseconds are not compacted.",
  },
  "max.compaction.lag.ms": {
    kind: "number",
    type: "long",
    default: LONG_MAX,
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "An uncompacted record that reaches this age, in milliseconds, triggers a compaction.",
  },
  "delete.retention.ms": {
    kind: "number",
    type: "long",
    // Kafka's default is a day. A reader stops at a missed tombstone, and must outlast a holiday.
    default: 30 * 86_400_000,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "How long a tombstone is kept after its first compaction, in milliseconds.",
  },
  "min.cleanable.dirty.ratio": {
    kind: "number",
    type: "double",
    default: 0.5,
    min: 0,
    max: 1,
    meaning: "A partition is compacted once this fraction of its bytes is uncompacted.",
  },
  "message.timestamp.type": {
    kind: "choice",
    type: "text",
    default: "CreateTime",
    choices: ["CreateTime", "LogAppendTime"],
    meaning:
      "With CreateTime, records keep the producer's timestamp. With LogAppendTime, new " +
      "records get the time at which the leader appended them.",
  },
  "message.timestamp.before.max.ms": timestampBound(
    "With CreateTime, how far a record's timestamp may be behind the broker's clock, in " +
      "milliseconds.",
  ),
  "message.timestamp.after.max.ms": timestampBound(
    "With CreateTime, how far a record's timestamp may be ahead of the broker's clock, in " +
      "milliseconds.",
  ),
  "message.timestamp.difference.max.ms": {
    ...timestampBound(
      "Kafka 3's fallback for message.timestamp.before.max.ms and " +
        "message.timestamp.after.max.ms, used for whichever of them is not set.",
    ),
    isUnlisted: true,
  },
  "remove.done": {
    kind: "choice",
    type: "boolean",
    default: "false",
    choices: ["true", "false"],
    isUnlisted: true,
    meaning:
      "Deletes records once every queue that holds records on this topic has finished them. " +
      "If there is no such queue, it deletes nothing.",
  },
  "hold.max.bytes": {
    kind: "number",
    type: "long",
    default: 10_240 * MIB,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    unlimited: -1,
    isUnlisted: true,
    meaning:
      "How many bytes each partition may keep only because a queue still needs them. Beyond " +
      "this, producers get QUEUE_FULL. -1 means no limit.",
  },
  "index.keys": {
    kind: "choice",
    type: "boolean",
    default: "false",
    choices: ["true", "false"],
    isUnlisted: true,
    meaning:
      "Maintains a key index, for reads by key and optimistic concurrency. The topic then " +
      "inherits no retention, and refuses transactions, more partitions, remove.done, and records " +
      "outside their key's murmur2 partition.",
  },
  "accepted.start.offsets": {
    kind: "offsets",
    type: "list",
    default: "",
    isUnlisted: true,
    meaning:
      "Streams and views do without the records before these offsets. It deletes nothing, and is " +
      "set by `strata stream accept-loss`, and when the topic's own retention or compaction ends.",
  },
  "message.id.window.ms": {
    kind: "number",
    type: "long",
    default: 0,
    min: 0,
    max: YEARS_100_MS,
    isUnlisted: true,
    meaning:
      "The deduplication window, in milliseconds. During it, a message id is not stored " +
      "again and its record is not removed. With 0, records that have an id are refused.",
  },
  "erasure.ms": {
    kind: "number",
    type: "long",
    default: -1,
    min: 1_000,
    max: YEARS_100_MS,
    unlimited: -1,
    isUnlisted: true,
    meaning:
      "Turns erasure on for good, and sets the time in milliseconds within which the records of " +
      "an erased key leave all disks and the archive. It needs index.keys. -1 means no erasure.",
  },
  "deletion.protection": {
    kind: "choice",
    type: "boolean",
    default: "false",
    choices: ["true", "false"],
    isUnlisted: true,
    meaning:
      "Refuses to delete the topic or its records, and refuses changes that would lose records. " +
      "The topic's present retention becomes its own setting, and still applies.",
  },
  "import.source": {
    kind: "text",
    type: "text",
    default: "",
    isUnlisted: true,
    meaning:
      "Set while `strata import` or `strata topic restore` fills a new topic. In the meantime " +
      "producers are refused, and retention and compaction are paused.",
  },
  "restored.from": {
    kind: "text",
    type: "text",
    default: "",
    isUnlisted: true,
    meaning:
      "Set by `strata topic restore` and `strata import` to the topic's former ids, by which " +
      "views recognize their snapshots.",
  },
  "imported.from": {
    kind: "text",
    type: "text",
    default: "",
    // Older versions of Kafka's protocol cannot carry a string of 32 KiB.
    lengthMax: 32_000,
    isUnlisted: true,
    meaning:
      "Set by `strata import` to the ids of the source and the copy, and each partition's " +
      "verified end. Projections continue from the source's positions up to those ends.",
  },
  "snapshots.of": {
    kind: "text",
    type: "text",
    default: "",
    isUnlisted: true,
    meaning:
      "The event topic whose snapshots this topic holds, so that its erasures reach them. " +
      "The first stream that uses the topic sets it.",
  },
} as const satisfies Record<string, TopicSettingRule>;

function timestampBound(meaning: string) {
  const max = Number.MAX_SAFE_INTEGER;
  return { kind: "number", type: "long", default: LONG_MAX, min: 0, max, meaning } as const;
}
