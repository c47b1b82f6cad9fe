import {
  ALL_TOPIC_SETTINGS,
  inheritedSettings,
  majorityOf,
  type TopicConfigOverrides,
  type TopicImage,
  type TopicSettingType,
  topicSettingRule,
} from "@stratalog/metadata";
import { defaultOf } from "./topic-view.ts";

/** Where a value comes from: the topic, the configuration of the broker that answers, or neither. */
export type SettingSource = "topic" | "broker" | "default";

/** One setting of a topic. */
export interface TopicSettingDetails {
  readonly name: string;
  readonly type: TopicSettingType;
  readonly meaning: string;
  /** The value in force, then the values that it overrides. */
  readonly values: readonly [SettingValue, ...SettingValue[]];
}

interface SettingValue {
  readonly value: string;
  readonly source: SettingSource;
}

/** All settings of a topic, sorted by name. */
export function topicSettings(
  topic: Pick<TopicImage, "config" | "replicationFactor">,
  brokerDefaults: TopicConfigOverrides,
): readonly TopicSettingDetails[] {
  const defaults = inheritedSettings(topic.config, brokerDefaults);
  return ALL_TOPIC_SETTINGS.flatMap((name) => {
    const rule = topicSettingRule(name);
    if (rule === undefined) return [];
    if (rule.isUnlisted === true && topic.config[name] === undefined) return [];
    const { type, meaning } = rule;
    // Raft commits on a majority, so that is the default of `min.insync.replicas`.
    const builtIn =
      name === "min.insync.replicas"
        ? majorityOf(topic.replicationFactor)
        : defaultOf(topic.config, name);
    const last: SettingValue = { value: String(builtIn), source: "default" };
    const others: SettingValue[] = [];
    const onTopic = topic.config[name];
    if (onTopic !== undefined) others.push({ value: onTopic, source: "topic" });
    const onBroker = defaults[name] && defaultOf(topic.config, name, defaults[name]);
    if (onBroker !== undefined && onBroker !== last.value) {
      others.push({ value: onBroker, source: "broker" });
    }
    // The same as `[...others, last]`, in a form whose type shows that the list is not empty.
    const [first = last, ...rest] = others;
    const values = first === last ? ([last] as const) : ([first, ...rest, last] as const);
    return [{ name, type, meaning, values }];
  });
}
