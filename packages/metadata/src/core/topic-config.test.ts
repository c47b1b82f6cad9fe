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
  it("keeps records for ever unless asked, and follows Kafka's other defaults", () => {
    expect(resolveTopicConfig({})).toEqual({
      retentionMs: -1,
      retentionBytes: -1,
      segmentBytes: 1_073_741_824,
      segmentMs: 604_800_000,
      maxMessageBytes: 1_048_576,
      compressionType: "producer",
      compaction: undefined,
      messageTimestampType: "CreateTime",
    });
  });

  it.each([
    ["delete", 5, false],
    ["compact", -1, true],
    ["delete, compact", 5, true],
  ])("with the policy %j has a retention of %i; compacts: %s", (policy, retention, compacts) => {
    const set = { "cleanup.policy": policy, "retention.ms": "5", "retention.bytes": "5" };
    const config = resolveTopicConfig(set);
    expect(config).toMatchObject({ retentionMs: retention, retentionBytes: retention });
    expect(config.compaction !== undefined).toBe(compacts);
  });

  it("compacts by Kafka's defaults", () => {
    expect(resolveTopicConfig({ "cleanup.policy": "compact" }).compaction).toEqual({
      minLagMs: 0,
      maxLagMs: Number.MAX_SAFE_INTEGER,
      deleteRetentionMs: 86_400_000,
      minDirtyRatio: 0.5,
    });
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

  it.each(["1e3", "0x10", " 5", "", "1.5", "99999999999999999999", "NaN", "--1"])(
    "refuses %j as a number",
    (value) => {
      expect(checkTopicSetting("retention.ms", value)).toContain("whole number");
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
    ["unclean.leader.election.enable", "false"],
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
  ])("have Kafka's limits: %s=%s", (name, value) => {
    expect(checkTopicSetting(name, value)).toContain(`${name} must be`);
  });

  it.each([
    ["compression.type", "zstd", "do not compress"],
    ["message.timestamp.type", "LogAppendTime", "do not change"],
    ["message.timestamp.before.max.ms", "1000", "any timestamp"],
    ["unclean.leader.election.enable", "true", "every acknowledged record"],
    ["remote.storage.enable", "true", "no remote storage"],
  ])("are refused, with the reason, when they would be a false promise: %s=%s", (...one) => {
    const [name, value, reason] = one;
    expect(checkTopicSetting(name, value)).toContain(reason);
  });

  it("promise no more replicas of a record than the majority that has it", () => {
    const minimum = { "min.insync.replicas": "2" };
    expect(checkReplicaMinimum(minimum, 3)).toBeUndefined();
    expect(checkReplicaMinimum({}, 1)).toBeUndefined();
    expect(checkReplicaMinimum(minimum, 1)).toContain("at most 1");
    expect(checkReplicaMinimum({ "min.insync.replicas": "3" }, 3)).toContain("at most 2");
  });
});
