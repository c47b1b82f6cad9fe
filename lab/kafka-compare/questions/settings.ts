import {
  alterConfigsApi,
  describeConfigsApi,
  incrementalAlterConfigsApi,
  listConfigResourcesApi,
} from "@stratalog/kafka-protocol";
import { ALL_TOPIC_SETTINGS, topicSettingRule } from "@stratalog/metadata";
import { ask, type Question } from "../question.ts";
import { TOPICS } from "../side.ts";

/** Kafka has none of these. */
const OWN_SETTINGS = [
  "remove.done",
  "hold.max.bytes",
  "index.keys",
  "message.id.window.ms",
  "erasure.ms",
  "segment.compression.delay.ms",
  "deletion.protection",
  "remote.upload.interval.ms",
  "import.source",
  "restored.from",
  "imported.from",
  "snapshots.of",
  "accepted.start.offsets",
];

const [TOPIC, BROKER, GROUP] = [2, 4, 32];
const [SET, RESET, APPEND, SUBTRACT] = [0, 1, 2, 3];
const SESSION = "consumer.session.timeout.ms";
const INTERVAL = "consumer.heartbeat.interval.ms";
const THROTTLES = [
  "leader.replication.throttled.rate",
  "follower.replication.throttled.rate",
  "replica.alter.log.dirs.io.max.bytes.per.second",
];

type Owner = readonly [resourceType: number, resourceName: string];

const topic: Owner = [TOPIC, TOPICS.filled];
const group: Owner = [GROUP, "compare-settings"];
const broker: Owner = [BROKER, "1"];

function settingsOf([resourceType, resourceName]: Owner, names: readonly string[] | null) {
  return () => ({ resources: [{ resourceType, resourceName, configurationKeys: names }] });
}

function changeOf(
  [resourceType, resourceName]: Owner,
  values: Readonly<Record<string, string | null>>,
  { configOperation = SET, validateOnly = true } = {},
) {
  const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation }));
  return () => ({ validateOnly, resources: [{ resourceType, resourceName, configs }] });
}

const WHOLE_NUMBERS = ["", "x", "1.5", " 1 ", "-3", "-2", "-1", "0", "1", "2", "14", "1048576"];
const INTEGERS = [...WHOLE_NUMBERS, "2147483647", "2147483648"];
const VALUES_BY_TYPE = {
  integer: INTEGERS,
  long: [...INTEGERS, "9223372036854775807", "9223372036854775808"],
  double: ["", "x", "-0.1", "0", "1.0E-4", ".5", "1", "1.1"],
  boolean: ["", "true", "false", "FALSE", "yes"],
  text: ["", "x"],
  list: ["", "x"],
};
const REPLICAS = ["*", "0:1", "0:1,1:1", "0:1, 1:1", "0", "*,0:1"];
const VALUES_BY_NAME: Readonly<Record<string, readonly string[]>> = {
  "cleanup.policy": ["delete", "compact", "compact,delete", "delete, compact", "Delete"],
  "compression.type": ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd", "none", "LZ4"],
  "message.timestamp.type": ["CreateTime", "LogAppendTime", "createtime"],
  "follower.replication.throttled.replicas": REPLICAS,
  "leader.replication.throttled.replicas": REPLICAS,
};

/** Each setting at and around the ends of its type. "a topic" shows a name that only Kafka has. */
const everyTopicSetting = ALL_TOPIC_SETTINGS.flatMap((name) => {
  if (OWN_SETTINGS.includes(name)) return [];
  const ofType = VALUES_BY_TYPE[topicSettingRule(name)?.type ?? "text"];
  return [...ofType, ...(VALUES_BY_NAME[name] ?? [])].map((value) => {
    const change = changeOf(topic, { [name]: value });
    return ask(incrementalAlterConfigsApi, `${name}="${value}"`, change, [1, 1]);
  });
});

const ofTopics = [
  ask(describeConfigsApi, "a topic", settingsOf(topic, null)),
  ask(describeConfigsApi, "a topic, with no names", settingsOf(topic, [])),
  ask(describeConfigsApi, "one setting", settingsOf(topic, ["retention.ms"])),
  ask(describeConfigsApi, "an unknown setting", settingsOf(topic, ["no.such", ""])),
  ask(describeConfigsApi, "an unknown topic", settingsOf([TOPIC, "compare-nothing"], null)),
  ask(describeConfigsApi, "a topic without a name", settingsOf([TOPIC, ""], null)),
  ask(describeConfigsApi, "an unknown type", settingsOf([99, "a"], null)),
  ...Object.entries({
    "a setting": changeOf(topic, { "retention.ms": "86400000" }),
    "no settings": changeOf(topic, {}),
    "a wrong value": changeOf(topic, { "retention.ms": "x" }),
    "a null value": changeOf(topic, { "retention.ms": null }),
    "an unknown setting": changeOf(topic, { "no.such": "1" }),
    "a setting without a name": changeOf(topic, { "": "1" }),
    "a topic without a name": changeOf([TOPIC, ""], { "retention.ms": "1" }),
  }).flatMap(([name, change]) => [
    ask(alterConfigsApi, name, change),
    ask(incrementalAlterConfigsApi, name, change),
  ]),
  ...(
    [
      ["a reset", { "retention.ms": null }, RESET],
      ["a reset with an empty value", { "retention.ms": "" }, RESET],
      ["a reset of an unknown setting", { "no.such": null }, RESET],
      ["an addition to a number", { "retention.ms": "1" }, APPEND],
      ["an addition of null", { "cleanup.policy": null }, APPEND],
      ["an addition of nothing", { "leader.replication.throttled.replicas": "" }, APPEND],
      ["a subtraction of nothing", { "cleanup.policy": "" }, SUBTRACT],
    ] as const
  ).map(([name, values, configOperation]) => {
    return ask(incrementalAlterConfigsApi, name, changeOf(topic, values, { configOperation }));
  }),
];

const storing = { validateOnly: false };
const resetting = { ...storing, configOperation: RESET };

const ofGroups = [
  ask(describeConfigsApi, "a group, all settings", settingsOf(group, null)),
  ask(describeConfigsApi, "a group without a name", settingsOf([GROUP, ""], null)),
  ...Object.entries({
    "a group's session": changeOf(group, { [SESSION]: "50000" }, storing),
    "a group's short session": changeOf(group, { [SESSION]: "10000" }),
    "a group's session below its heartbeat": changeOf(group, { [SESSION]: "4000" }),
    "a group's empty session": changeOf(group, { [SESSION]: "" }),
    "a group's heartbeat": changeOf(group, { [INTERVAL]: "6000" }),
    "a group's unknown setting": changeOf(group, { "no.such": "1" }),
    "a group's setting for shares": changeOf(group, { "share.auto.offset.reset": "earliest" }),
    "a group without a name": changeOf([GROUP, ""], { [SESSION]: "50000" }),
  }).flatMap(([name, change]) => [
    ask(alterConfigsApi, name, change),
    ask(incrementalAlterConfigsApi, name, change),
  ]),
  ask(describeConfigsApi, "a group that has a setting", settingsOf(group, [SESSION, INTERVAL])),
  ask(listConfigResourcesApi, "groups", () => ({ resourceTypes: [GROUP] })),
  ask(incrementalAlterConfigsApi, "a group's reset", changeOf(group, { [SESSION]: "" }, resetting)),
];

const throttlesAt = (value: string | null) =>
  Object.fromEntries(THROTTLES.map((name) => [name, value]));

const ofBrokers = [
  ask(describeConfigsApi, "an unknown broker", settingsOf([BROKER, "999"], null)),
  ask(describeConfigsApi, "a broker by a name", settingsOf([BROKER, "one"], null)),
  ask(describeConfigsApi, "the brokers' defaults", settingsOf([BROKER, ""], THROTTLES)),
  ...Object.entries({
    "throttles that are not set": changeOf(broker, throttlesAt(null), resetting),
    "a broker's reset": changeOf(broker, { "log.cleaner.threads": null }, resetting),
    "a wrong throttle": changeOf(broker, throttlesAt("x")),
    "throttles of all brokers": changeOf([BROKER, ""], throttlesAt("1000000")),
    "throttles of an unknown broker": changeOf([BROKER, "999"], throttlesAt("1000000")),
    throttles: changeOf(broker, throttlesAt("1000000"), storing),
  }).map(([name, change]) => ask(incrementalAlterConfigsApi, name, change)),
  ask(describeConfigsApi, "a broker's throttles", settingsOf(broker, THROTTLES)),
  ask(alterConfigsApi, "a broker without settings", changeOf(broker, {}, storing)),
];

/** Requests about the settings of topics, groups and brokers. */
export const settingQuestions: readonly Question[] = [
  ...ofTopics,
  ...everyTopicSetting,
  ...ofGroups,
  ...ofBrokers,
];
