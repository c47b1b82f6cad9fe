import { LONG_MAX, type TopicSettingRule } from "./topic-setting-rule.ts";

const INTEGER_MAX = 2_147_483_647;
const SAFE_MAX = Number.MAX_SAFE_INTEGER;

const AS_PRODUCED = "No effect: batches are stored as the producer compressed them.";
const THROTTLED = "The replicas that the throttles of `kafka-reassign-partitions` apply to.";
const SYNCED = "No effect: a record is written to disk with fsync before it is acknowledged.";

/**
 * Kafka's topic settings that are only kept: no partition acts on them, and only copies read the
 * two lists of throttled replicas. Kafka's tools set them and read them back, so they are validated
 * as in Kafka, and stored.
 */
export const KEPT_TOPIC_CONFIG: Readonly<Record<string, TopicSettingRule>> = {
  "compression.gzip.level": number("integer", -1, { min: 1, max: 9, unlimited: -1 }, AS_PRODUCED),
  "compression.lz4.level": number("integer", 9, { min: 1, max: 17 }, AS_PRODUCED),
  "compression.zstd.level": number("integer", 3, { min: -131_072, max: 22 }, AS_PRODUCED),
  "file.delete.delay.ms": number(
    "long",
    60_000,
    { min: 0 },
    "No effect: files are deleted once nothing is reading them.",
  ),
  "flush.messages": number("long", LONG_MAX, { min: 1 }, SYNCED),
  "flush.ms": number("long", LONG_MAX, { min: 0 }, SYNCED),
  "follower.replication.throttled.replicas": replicas(),
  "index.interval.bytes": number(
    "integer",
    4_096,
    { min: 0 },
    "No effect: the broker setting with this name applies instead.",
  ),
  "internal.segment.bytes": {
    ...number(
      "integer",
      1_073_741_824,
      { min: -INTEGER_MAX - 1 },
      "No effect: Kafka uses it in its own tests.",
    ),
    isUnlisted: true,
  },
  "leader.replication.throttled.replicas": replicas(),
  "message.downconversion.enable": {
    kind: "choice",
    type: "boolean",
    default: "true",
    choices: ["true", "false"],
    meaning: "No effect (Kafka 3): clients never receive formats older than Kafka 0.11.",
    isUnlisted: true,
  },
  "message.format.version": {
    kind: "version",
    type: "text",
    default: "3.0-IV1",
    meaning: "No effect (Kafka 3): all batches use the format of Kafka 0.11 and later.",
    isUnlisted: true,
  },
  "min.insync.replicas": number(
    "integer",
    1,
    { min: 1 },
    "No effect: every acknowledged record is on a majority of the replicas. A value above " +
      "that majority is refused. As in Kafka 4, 2 is also accepted for a topic with one " +
      "replica, and that replica is then enough.",
  ),
  preallocate: flag("No effect: segments grow as they are written."),
  "segment.index.bytes": number(
    "integer",
    10_485_760,
    { min: 4 },
    "No effect: an index grows with its segment.",
  ),
  "segment.jitter.ms": number("long", 0, { min: 0 }, "No effect: segments end at `segment.ms`."),
  "unclean.leader.election.enable": flag(
    "No effect: only a replica that has every acknowledged record can become leader.",
  ),
};

function number(
  type: "integer" | "long" | "double",
  fallback: number | typeof LONG_MAX,
  range: { readonly min: number; readonly max?: number; readonly unlimited?: number },
  meaning: string,
): TopicSettingRule {
  const max = type === "integer" ? INTEGER_MAX : SAFE_MAX;
  return { kind: "number", type, default: fallback, max, ...range, meaning };
}

/** A boolean setting, false by default. */
function flag(meaning: string): TopicSettingRule {
  return {
    kind: "choice",
    type: "boolean",
    default: "false",
    choices: ["true", "false"],
    meaning,
  };
}

function replicas(): TopicSettingRule {
  return { kind: "replicas", type: "list", default: "", meaning: THROTTLED };
}
