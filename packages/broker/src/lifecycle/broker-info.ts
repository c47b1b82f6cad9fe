import type { LocalBrokerInfo, BrokerSetting } from "@stratalog/services";
import type { BrokerConfig } from "../config/broker-config.ts";
import { consoleUrlOf } from "../config/console-config.ts";
import { settingRule } from "../config/setting-rules.ts";
import type { SettingName } from "../config/settings.ts";
import type { Environment } from "../environment.ts";

/** What this broker tells clients about its configuration and disk. */
export function brokerInfo(
  config: BrokerConfig,
  { fileSystem, clock }: Pick<Environment, "fileSystem" | "clock">,
  httpPort: number,
): LocalBrokerInfo {
  const { dataDir, topicDefaults } = config;
  const setting = (
    name: SettingName,
    value: number | string | boolean | undefined,
  ): BrokerSetting => ({
    name,
    value: value === undefined ? null : String(value),
    isChanged: value !== settingRule(name).defaultValue,
  });
  const { replicationFactor } = topicDefaults;
  const { pollTiming, classicSessionMs } = config.groups;
  const startMs = clock.monotonicMs();
  return {
    directory: dataDir,
    uptimeMs: () => Math.floor(clock.monotonicMs() - startMs),
    space: () => fileSystem.space(dataDir),
    consoleUrl: consoleUrlOf(config, httpPort),
    allSettings: config.explained,
    settings: [
      setting("node.id", config.nodeId),
      setting("data.dir", dataDir),
      setting("rack", config.rack),
      setting("num.partitions", topicDefaults.partitions),
      setting(
        "default.replication.factor",
        replicationFactor === "auto" ? undefined : replicationFactor,
      ),
      setting("segment.bytes", topicDefaults.segmentBytes),
      setting("segment.ms", topicDefaults.segmentMs),
      setting("retention.ms", topicDefaults.retentionMs),
      setting("retention.bytes", topicDefaults.retentionBytes),
      setting("max.message.bytes", topicDefaults.maxMessageBytes),
      setting("auto.leader.rebalance.enable", config.leaderRebalance.isEnabled),
      setting("group.consumer.session.timeout.ms", pollTiming.sessionTimeoutMs),
      {
        name: "group.consumer.heartbeat.interval.ms",
        value: String(pollTiming.heartbeatIntervalMs),
        isChanged:
          pollTiming.heartbeatIntervalMs !==
          settingRule("group.heartbeat.interval.ms").defaultValue,
      },
      setting("group.min.session.timeout.ms", classicSessionMs.min),
      setting("group.max.session.timeout.ms", classicSessionMs.max),
      setting("group.initial.rebalance.delay.ms", config.groups.initialRebalanceDelayMs),
      setting("offsets.retention.ms", config.groups.offsetsRetentionMs),
    ],
  };
}
