import { majorityOf, type TopicConfigOverrides, topicSettingRule } from "./topic-config.ts";
import { LONG_MAX } from "./topic-setting-rule.ts";

/** Settings of which release 0.2.0 took one value only. */
const ONLY_VALUES: ReadonlyMap<string, string> = new Map([
  ["compression.type", "producer"],
  ["message.timestamp.type", "CreateTime"],
  ["message.timestamp.before.max.ms", LONG_MAX],
  ["message.timestamp.after.max.ms", LONG_MAX],
]);

const WHOLE = /^-?\d{1,16}$/;
const DOUBLE = /^-?(\d{1,16}(\.\d{0,20})?|\.\d{1,20})(e-?\d{1,3})?$/i;

/**
 * The name of the first valid setting that release 0.2.0 refused. Its brokers would ignore or
 * misread such a value, and its controller would refuse every later change of the topic.
 */
export function settingBeyondSecondRelease(
  overrides: TopicConfigOverrides,
  replicationFactor: number,
): string | undefined {
  if (Number(overrides["min.insync.replicas"] ?? 1) > majorityOf(replicationFactor)) {
    return "min.insync.replicas";
  }
  return Object.entries(overrides).find(([name, value]) => !wasAccepted(name, value))?.[0];
}

function wasAccepted(name: string, value: string): boolean {
  const rule = topicSettingRule(name);
  if (rule === undefined) return false;
  if (ONLY_VALUES.has(name)) return value === ONLY_VALUES.get(name);
  if (name === "unclean.leader.election.enable") return value.toLowerCase() === "false";
  switch (rule.kind) {
    case "number": {
      if (rule.type === "long" && value === LONG_MAX) return true;
      const parsed = (rule.type === "double" ? DOUBLE : WHOLE).test(value) ? Number(value) : NaN;
      return parsed === rule.unlimited || (parsed >= rule.min && parsed <= rule.max);
    }
    case "choice":
      return rule.type === "list" ? value.trim() !== "" : value === value.trim();
    case "replicas":
      return value.length <= 1_024 && /^(\*|\d+:\d+(,\d+:\d+)*)?$/.test(value);
    case "version":
    case "text":
      return false;
  }
}
