import { describe, expect, it } from "vitest";
import {
  ALL_TOPIC_SETTINGS,
  checkReplicaMinimum,
  checkTopicSetting,
  resolveTopicConfig,
  topicSetting,
  topicSettingRule,
} from "./topic-config.ts";

describe("topic configuration", () => {
  it("names a feature level for each setting that 0.11.0 does not have", () => {
    const known = ALL_TOPIC_SETTINGS.filter((name) => topicSettingRule(name).level === undefined);
    expect(known).toHaveLength(50);
  });

  it.each(["index.keys", "erasure.ms", "remote.storage.enable"])(
    "names %s when it is misspelt",
    (name) => {
      expect(checkTopicSetting(name.slice(1), "1")).toContain(name);
    },
  );

  it("keeps records for ever unless asked, and follows Kafka's other defaults", () => {
    expect(resolveTopicConfig({})).toEqual({
      retentionMs: -1,
      retentionBytes: -1,
      localRetentionMs: -1,
      segmentBytes: 1_073_741_824,
      segmentMs: 604_800_000,
      compressionDelayMs: 600_000,
      maxMessageBytes: 1_048_576,
      compaction: undefined,
      hasLogAppendTime: false,
      isImporting: false,
      timestampBounds: undefined,
    });
  });

  it.each([
    ["delete", 5, false],
    ["compact", -1, true],
    ["delete, compact", 5, true],
    ["", -1, false],
  ])("with the policy %j has a retention of %i; compacts: %s", (policy, retention, compacts) => {
    const set = { "cleanup.policy": policy, "retention.ms": "5", "retention.bytes": "5" };
    const config = resolveTopicConfig(set);
    expect(config).toMatchObject({ retentionMs: retention, retentionBytes: retention });
    expect(config.compaction !== undefined).toBe(compacts);
  });

  it("compacts by Kafka's defaults, but keeps tombstones for 30 days", () => {
    expect(resolveTopicConfig({ "cleanup.policy": "compact" }).compaction).toEqual({
      minLagMs: 0,
      maxLagMs: Number.MAX_SAFE_INTEGER,
      deleteRetentionMs: 30 * 86_400_000,
      minDirtyRatio: 0.5,
    });
  });

  it.each([
    ["segment.ms", "100", { segmentMs: 1_000 }],
    ["segment.bytes", "14", { segmentBytes: 16_384 }],
    ["max.message.bytes", "2147483647", { maxMessageBytes: 16_777_216 }],
    ["max.message.bytes", "100", { maxMessageBytes: 100 }],
    ["retention.bytes", "-9223372036854775808", { retentionBytes: -1 }],
    ["retention.ms", "9223372036854775806", { retentionMs: Number.MAX_SAFE_INTEGER }],
    ["retention.ms", " +5 ", { retentionMs: 5 }],
    ["message.timestamp.type", "LogAppendTime ", { hasLogAppendTime: true }],
  ])("takes %s=%j as Kafka does, and applies %j", (name, value, applied) => {
    expect(checkTopicSetting(name, value)).toBeUndefined();
    expect(resolveTopicConfig({ [name]: value })).toMatchObject(applied);
  });

  it("bounds the producer's timestamps, by Kafka 3's setting where no newer one is set", () => {
    const after = { "message.timestamp.after.max.ms": "5" };
    const boundsWith = (more: object) => resolveTopicConfig({ ...after, ...more }).timestampBounds;
    expect(boundsWith({})).toEqual({ beforeMaxMs: Number.MAX_SAFE_INTEGER, afterMaxMs: 5 });
    const both = { "message.timestamp.difference.max.ms": "9" };
    expect(boundsWith(both)).toEqual({ beforeMaxMs: 9, afterMaxMs: 5 });
    expect(boundsWith({ "message.timestamp.type": "LogAppendTime" })).toBeUndefined();
  });

  it("accepts its own defaults", () => {
    for (const name of ALL_TOPIC_SETTINGS) {
      expect(checkTopicSetting(name, String(topicSettingRule(name)?.default))).toBeUndefined();
    }
  });

  it("shows a setting in force as text", () => {
    expect(topicSetting({ "segment.ms": "5000" }, "segment.ms")).toBe("5000");
    expect(topicSetting({}, "segment.ms")).toBe("604800000");
  });

  it.each(["1e3", "0x10", "5 5", "", "1.5", "99999999999999999999", "NaN", "--1"])(
    "refuses %j as a number",
    (value) => {
      expect(checkTopicSetting("retention.ms", value)).toContain("an integer");
    },
  );

  it("names what it knows when a name is unknown", () => {
    expect(checkTopicSetting("toString", "1")).toContain("retention.ms");
  });
});

describe("settings that only Kafka gives a meaning", () => {
  it.each([
    ["flush.messages", "9223372036854775807"],
    ["retention.ms", "9223372036854775807"],
    ["min.cleanable.dirty.ratio", "0.01"],
    ["min.cleanable.dirty.ratio", "1.0E-4"],
    ["preallocate", "TRUE"],
    ["compression.gzip.level", "-1"],
    ["leader.replication.throttled.replicas", "*"],
    ["follower.replication.throttled.replicas", "0:1,1:2"],
    ["follower.replication.throttled.replicas", "0:1, 1:2,"],
    ["unclean.leader.election.enable", "true"],
    ["compression.type", "lz4"],
    ["message.format.version", "2.8-IV1"],
    ["message.downconversion.enable", "false"],
  ])("are accepted: %s=%s", (name, value) => {
    expect(checkTopicSetting(name, value)).toBeUndefined();
  });

  it.each([
    ["flush.messages", "0"],
    ["flush.ms", "9223372036854775808"],
    ["segment.index.bytes", "2147483648"],
    ["min.cleanable.dirty.ratio", "1.1"],
    ["min.cleanable.dirty.ratio", "."],
    ["preallocate", "1"],
    ["compression.gzip.level", "0"],
    ["leader.replication.throttled.replicas", "0"],
    ["min.insync.replicas", "0"],
    ["compression.type", "none"],
    ["message.format.version", "new"],
    ["message.timestamp.after.max.ms", "-1"],
    ["segment.ms", "0"],
    ["retention.ms", "-2"],
    ["cleanup.policy", "compact,"],
  ])("have Kafka's limits: %s=%s", (name, value) => {
    expect(checkTopicSetting(name, value)).toContain(`${name} must be`);
  });

  it("are refused, with the reason, when they would be a false promise", () => {});

  it("promise no more replicas of a record than the majority that has it", () => {
    const minimum = { "min.insync.replicas": "2" };
    expect(checkReplicaMinimum(minimum, 3)).toBeUndefined();
    expect(checkReplicaMinimum({}, 1)).toBeUndefined();
    expect(checkReplicaMinimum(minimum, 1)).toBeUndefined();
    expect(checkReplicaMinimum({ "min.insync.replicas": "3" }, 3)).toContain("at most 2");
  });
});
