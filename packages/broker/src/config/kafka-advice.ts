import { CodedError } from "@stratalog/base";
import { KAFKA_NAMES } from "@stratalog/gateways";
import { isSettingName } from "./settings.ts";

/** What takes the place of Kafka's broker settings, beside those that differ only by name. */
const COUNTERPARTS = new Map<string, string>([
  ...Object.entries(KAFKA_NAMES).flatMap(([ours, names]) =>
    names.map((name) => [name, ours] as const),
  ),
  ["listeners", "listeners.kafka.host and listeners.kafka.port"],
  ["advertised.listeners", "listeners.kafka.advertised.host and listeners.kafka.advertised.port"],
  ["listener.security.protocol.map", "listeners.kafka.tls.*"],
  [
    "ssl.keystore.location",
    "listeners.kafka.tls.cert.file and listeners.kafka.tls.key.file, in PEM",
  ],
  ["ssl.truststore.location", "listeners.kafka.tls.ca.file, in PEM"],
  ["ssl.client.auth", "listeners.kafka.tls.client.auth"],
  ["ssl.enabled.protocols", "listeners.kafka.tls.min.version"],
  ["controller.quorum.voters", "seeds"],
  ["controller.quorum.bootstrap.servers", "seeds"],
  ["zookeeper.connect", "seeds"],
  ["log.retention.hours", "retention.ms, in milliseconds"],
  ["log.retention.minutes", "retention.ms, in milliseconds"],
  ["log.roll.hours", "segment.ms, in milliseconds"],
  ["log.index.interval.bytes", "index.interval.bytes"],
  ["offsets.retention.minutes", "offsets.retention.ms, in milliseconds"],
  ["offsets.topic.num.partitions", "groups.topic.num.partitions"],
  ["replica.fetch.max.bytes", "max.message.bytes, which is enough"],
  ["log.cleanup.policy", "cleanup.policy of each topic"],
  ["compression.type", "compression.type of each topic"],
  ["log.message.timestamp.type", "message.timestamp.type of each topic"],
  ["min.insync.replicas", "nothing: a write always needs a majority"],
  ["unclean.leader.election.enable", "nothing: a leader always has all committed records"],
  ["process.roles", "nothing: every broker can be the controller"],
  [
    "sasl.enabled.mechanisms",
    "nothing: users and permissions are set up with `strata access init`",
  ],
  ["authorizer.class.name", "nothing: users and permissions are set up with `strata access init`"],
  ["sasl.oauthbearer.jwks.endpoint.url", "access.oauth.jwks.url"],
  ["sasl.oauthbearer.expected.issuer", "access.oauth.issuer"],
  ["sasl.oauthbearer.expected.audience", "access.oauth.audience"],
  ["sasl.oauthbearer.sub.claim.name", "access.oauth.user.claim"],
]);

/** Advice for a name of Kafka's that is no setting here; undefined for other names. */
export function kafkaAdvice(name: string): string | undefined {
  const counterpart = isSettingName(name) ? undefined : COUNTERPARTS.get(name);
  return counterpart && `in place of Kafka's ${name}, set ${counterpart}`;
}

/** Warnings about the variables by which images of Kafka take their settings. */
export function kafkaVariableWarnings(variables: readonly string[]): string[] {
  return variables.flatMap((variable) => {
    const name = /^KAFKA_(?:CFG_)?(.+)$/.exec(variable)?.[1]?.toLowerCase().replaceAll("_", ".");
    // Other programs have such variables for their clients, such as KAFKA_SEEDS.
    if (
      name === undefined ||
      !(COUNTERPARTS.has(name) || (name.includes(".") && isSettingName(name)))
    )
      return [];
    const advice = kafkaAdvice(name) ?? `set ${name}`;
    return [`the environment variable ${variable} is not read; ${advice}`];
  });
}

/** Throws INVALID_CONFIG, with advice for its names, when a text is in the format of Java's properties. */
export function refusePropertiesFile(path: string, text: string): void {
  const names = Array.from(text.matchAll(/^([a-z][\w.-]*) *=/gm), ([, name = ""]) => name);
  if (names.length === 0) return;
  const lines = [
    `${path} has lines of a properties file, as Kafka's server.properties; a broker reads YAML, such as "node.id: 1"`,
    ...names.flatMap((name) => kafkaAdvice(name) ?? []),
  ];
  throw new CodedError("INVALID_CONFIG", lines.join("\n  - "));
}
