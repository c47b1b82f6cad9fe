import type { ClientListener } from "@stratalog/metadata";
import type { BrokerSetting } from "@stratalog/services";
import type { KafkaSettings } from "../kafka-settings.ts";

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

/** Settings that have Kafka's name already. */
const SAME_NAME = /^(group\.|auto\.leader\.rebalance\.enable$)/;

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

/** The settings of a broker under Kafka's names. `listener` is the one that the client uses. */
export function kafkaBrokerSettings(
  settings: readonly BrokerSetting[],
  { autoCreateTopics }: KafkaSettings,
  listener: ClientListener | undefined,
): readonly BrokerSetting[] {
  const fixed = Object.entries({
    ...FIXED,
    "auto.create.topics.enable": String(autoCreateTopics),
  });
  return [
    ...settings.flatMap(({ name, ...setting }) => {
      const kafkaNames = SAME_NAME.test(name) ? [name] : (KAFKA_NAMES[name] ?? []);
      return kafkaNames.map((kafkaName) => ({ ...setting, name: kafkaName }));
    }),
    ...fixed.map(([name, value]) => ({ name, value, isChanged: false })),
    {
      name: "advertised.listeners",
      value: listener ? listenerText(listener) : null,
      isChanged: true,
    },
  ].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** NAME://HOST:PORT, with the characters that Kafka allows in a name. */
function listenerText({ name, host, port }: ClientListener): string {
  const kafkaName = name.toUpperCase().replaceAll(/\W/g, "_");
  return `${kafkaName}://${host.includes(":") ? `[${host}]` : host}:${port}`;
}
