import type { BrokerSetting } from "@stratalog/services";
import type { KafkaSettings } from "../handlers.ts";

/** Kafka's names of our brokers' settings. */
export const KAFKA_NAMES: Readonly<Record<string, readonly string[]>> = {
  "node.id": ["broker.id", "node.id"],
  "data.dir": ["log.dir", "log.dirs"],
  rack: ["broker.rack"],
  "num.partitions": ["num.partitions"],
  "default.replication.factor": ["default.replication.factor"],
  "segment.bytes": ["log.segment.bytes"],
  "segment.ms": ["log.roll.ms"],
  "retention.ms": ["log.retention.ms"],
  "retention.bytes": ["log.retention.bytes"],
  "max.message.bytes": ["message.max.bytes"],
};

/**
 * Kafka settings that have only one possible value here. Admin consoles read them, and infer from
 * `inter.broker.protocol.version` which requests the broker serves.
 */
const FIXED: Readonly<Record<string, string>> = {
  "compression.type": "producer",
  "delete.topic.enable": "true",
  "inter.broker.protocol.version": "3.1",
  "log.cleanup.policy": "delete",
  "log.message.timestamp.type": "CreateTime",
  "unclean.leader.election.enable": "false",
};

/** The settings of a broker under Kafka's names. Called by `describeConfigsHandler`. */
export function kafkaBrokerSettings(
  settings: readonly BrokerSetting[],
  { autoCreateTopics }: KafkaSettings,
): readonly BrokerSetting[] {
  const fixed = Object.entries({
    ...FIXED,
    "auto.create.topics.enable": String(autoCreateTopics),
  });
  return [
    ...settings.flatMap(({ name, ...setting }) => {
      return (KAFKA_NAMES[name] ?? []).map((kafkaName) => ({ ...setting, name: kafkaName }));
    }),
    ...fixed.map(([name, value]) => ({ name, value, isChanged: false })),
  ].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
