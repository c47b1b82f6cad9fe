import { SHARE_GROUP_RULES } from "./share-group-settings.ts";
import { checkSetting, LONG_MAX, type TopicSettingRule } from "./topic-setting-rule.ts";

/** What has settings in the metadata, besides topics. */
export const SETTING_OWNERS = ["group", "broker"] as const;
export type SettingOwner = (typeof SETTING_OWNERS)[number];

/** The settings that were set on one group or broker. */
export type StoredSettings = Readonly<Record<string, string>>;

/** The name under which the defaults of all brokers are stored. */
export const ALL_BROKERS = "";

/**
 * The settings of groups and brokers that change while the cluster runs, under Kafka's names. A new
 * one is a row here, and needs a feature level at which every controller knows it.
 */
export const STORED_SETTING_RULES = {
  group: {
    "consumer.heartbeat.interval.ms": {
      kind: "number",
      type: "integer",
      default: 5_000,
      min: 100,
      max: 60_000,
      meaning: "Interval of the heartbeats of Kafka's clients with group.protocol=consumer.",
    },
    "consumer.session.timeout.ms": {
      kind: "number",
      type: "integer",
      default: 45_000,
      min: 1_000,
      max: 1_800_000,
      meaning:
        "Time without a heartbeat after which a Kafka client with group.protocol=consumer is " +
        "removed from the group.",
    },
    ...SHARE_GROUP_RULES,
  },
  broker: {
    "follower.replication.throttled.rate": rate(
      "Bytes a second at which this broker copies the throttled replicas that move to it.",
    ),
    "leader.replication.throttled.rate": rate(
      "Bytes a second at which each other broker copies throttled replicas from this one.",
    ),
    "replica.alter.log.dirs.io.max.bytes.per.second": rate(
      "Unused: a broker has one data directory.",
    ),
  },
} as const satisfies Record<SettingOwner, Record<string, TopicSettingRule>>;

/** The rule of a setting; undefined for an unknown name. */
export function storedSettingRule(owner: SettingOwner, name: string): TopicSettingRule | undefined {
  const rules: Readonly<Record<string, TopicSettingRule>> = STORED_SETTING_RULES[owner];
  return Object.hasOwn(rules, name) ? rules[name] : undefined;
}

/** Why settings cannot be stored; undefined when they can. */
export function checkStoredSettings(
  owner: SettingOwner,
  settings: StoredSettings,
): string | undefined {
  const problems = Object.entries(settings).map(([name, value]) => {
    const rule = storedSettingRule(owner, name);
    if (rule !== undefined) return checkSetting(name, rule, value);
    const known = Object.keys(STORED_SETTING_RULES[owner]).join(", ");
    return `a ${owner} has no setting ${name.slice(0, 100)}; it has ${known}`;
  });
  return problems.find((problem) => problem !== undefined);
}

function rate(meaning: string): TopicSettingRule {
  const max = Number.MAX_SAFE_INTEGER;
  return { kind: "number", type: "long", default: LONG_MAX, min: 1, max, meaning };
}
