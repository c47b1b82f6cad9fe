import { LONG_MAX, type TopicSettingRule } from "./topic-setting-rule.ts";

const INTEGER_MAX = 2_147_483_647;
const SAFE_MAX = Number.MAX_SAFE_INTEGER;

const AS_PRODUCED = "Unused: batches are kept as the producer compressed them.";
const THROTTLED = "Replicas whose copies keep to the throttles of `kafka-reassign-partitions`.";
const SYNCED = "Unused: a record is synced to disk before it is acknowledged.";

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
    "Unused: files go when none reads them.",
  ),
  "flush.messages": number("long", LONG_MAX, { min: 1 }, SYNCED),
  "flush.ms": number("long", LONG_MAX, { min: 0 }, SYNCED),
  "follower.replication.throttled.replicas": replicas(),
  "index.interval.bytes": number(
    "integer",
    4_096,
    { min: 0 },
    "Unused: the broker's setting of this name decides.",
  ),
  "internal.segment.bytes": {
    ...number(
      "integer",
      1_073_741_824,
      { min: -INTEGER_MAX - 1 },
      "Unused: for Kafka's own tests.",
    ),
    isUnlisted: true,
  },
  "leader.replication.throttled.replicas": replicas(),
  "message.downconversion.enable": {
    kind: "choice",
    type: "boolean",
    default: "true",
    choices: ["true", "false"],
    meaning: "Unused, of Kafka 3: no client gets the formats of before Kafka 0.11.",
    isUnlisted: true,
  },
  "message.format.version": {
    kind: "version",
    type: "text",
    default: "3.0-IV1",
    meaning: "Unused, of Kafka 3: all batches have the format of Kafka 0.11 and later.",
    isUnlisted: true,
  },
  "min.insync.replicas": number(
    "integer",
    1,
    { min: 1 },
    "Unused: a majority of the replicas has every acknowledged record. More than that " +
      "majority is refused; 2 is taken for a single replica too, which then suffices, as in Kafka 4.",
  ),
  preallocate: flag("Unused: segments grow as they are written."),
  "segment.index.bytes": number(
    "integer",
    10_485_760,
    { min: 4 },
    "Unused: indexes grow with their segment.",
  ),
  "segment.jitter.ms": number("long", 0, { min: 0 }, "Unused: segments end at `segment.ms`."),
  "unclean.leader.election.enable": flag(
    "Unused: only a replica with every acknowledged record can lead.",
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
  return { kind: "choice", type: "boolean", default: "false", choices: ["true", "false"], meaning };
}

function replicas(): TopicSettingRule {
  return { kind: "replicas", type: "list", default: "", meaning: THROTTLED };
}
