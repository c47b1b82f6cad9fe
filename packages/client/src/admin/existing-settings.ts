// Decides whether a topic or queue has, or once had, what a call with `ifNotExists` names.
import { CodedError, type ExistingRule, type Logger } from "@stratalog/base";
import type { SettingHistory } from "@stratalog/protocol";
import { warnOnce } from "../runtime/warn-once.ts";
import type { NewTopic, TopicDescription } from "./admin-types.ts";
import { NO_PAST, pastOf, type SettingPast } from "./earlier-settings.ts";
import { newTopicSettings, normalForm } from "./topic-settings.ts";

/** limit: at least as much, but not "no limit" where the call names one. on: anything but 0. */
type Rule = ExistingRule | "limit" | "on";

/** A setting as a call names it and as it is. "at-least" and "at-most" compare the amounts. */
export interface ComparedSetting {
  readonly name: string;
  readonly rule: Rule;
  readonly wanted: string;
  readonly actual: string;
  readonly past: SettingPast;
  /** The next step if they differ. */
  readonly advice: string;
}

/** An existing topic, with the earlier values of its settings. */
export interface FoundTopic {
  readonly topic: TopicDescription;
  readonly history: SettingHistory | null;
}

/** The rule of each topic setting. One that is not listed must be the same. */
const TOPIC_RULES: readonly (readonly [RegExp, Rule])[] = [
  [/^retention\.(ms|bytes)$/, "limit"],
  [/^(delete\.retention\.ms|min\.compaction\.lag\.ms)$/, "at-least"],
  [/^(message\.id\.window\.ms|deletion\.protection|remote\.storage\.enable)$/, "at-least"],
  [/^erasure\.ms$/, "at-most"],
  // Sizes, and the pace of work in the background.
  [/^(segment|compression|local|remote)\./, "any"],
  [/^(max\.message\.bytes|hold\.max\.bytes|min\.insync\.replicas)$/, "any"],
  [/^(max\.compaction\.lag\.ms|min\.cleanable\.dirty\.ratio)$/, "any"],
  // Kafka's settings that have no effect here.
  [/^(flush|file|internal|leader|follower|unclean)\./, "any"],
  [/^(index\.interval\.bytes|preallocate|message\.(format|downconversion)\..*)$/, "any"],
];

/** Brokers list the settings of optional features only when they are set. */
const UNSET_VALUES: ReadonlyMap<string, string> = new Map([
  ["index.keys", "false"],
  ["remove.done", "false"],
  ["deletion.protection", "false"],
  ["remote.storage.enable", "false"],
  ["message.id.window.ms", "0"],
  ["erasure.ms", "-1"],
]);

/**
 * Throws INVALID_CONFIG for the settings that have never been what the call needs. A setting that
 * was changed since only gets a warning, because an operator's change must not stop a service.
 */
export function checkDifferences(
  logger: Logger,
  subject: string,
  settings: readonly ComparedSetting[],
): void {
  const differences = settings.filter((each) => !accepts(each, each.actual));
  if (differences.length === 0) return;
  const refused = differences.filter((each) => !wasChanged(each));
  if (refused.length > 0) {
    const message = `${subject} exists with other settings: ${listOf(refused)}`;
    throw new CodedError(
      "INVALID_CONFIG",
      `${message}. Correct this call, or ${stepsFor(refused)}`,
    );
  }
  const text = `${subject} keeps its present settings: ${listOf(differences)}`;
  warnOnce(logger, {}, `${text}. To apply the call's values, ${stepsFor(differences)}`);
}

/** Whether a setting was, or may have been, what the call needs before it was changed. */
export function wasChanged(setting: ComparedSetting): boolean {
  const { values, others } = setting.past;
  return others === "possible" || values.some((value) => accepts(setting, normalForm(value)));
}

/** What a call names, beside what the topic has. */
export function compareTopic(wanted: NewTopic, { topic, history }: FoundTopic): ComparedSetting[] {
  const settings = newTopicSettings(wanted).map(({ name, value }): ComparedSetting => {
    const isSet = topic.config.some((each) => each.name === name && each.source === "topic");
    // `deduplication: true` asks for no particular window.
    const isSwitch = name === "message.id.window.ms" && wanted.deduplication === true;
    const rule = isSwitch ? "on" : topicRuleOf(name);
    const past = pastOf(history, name, isSet);
    return {
      name,
      // 0.11.0 accepted a topic without the named limit, and its programs must still start.
      rule: rule === "limit" && past.others !== "none" ? "at-least" : rule,
      wanted: normalForm(value),
      actual: settingOf(topic, name),
      past,
      advice: `change topic ${topic.name} with alterConfig or "strata topic alter"`,
    };
  });
  return [comparePartitionCount(wanted.partitions, topic.partitions.length), ...settings];
}

/** An operator may have added partitions. No number, or 0, asks for the cluster's default. */
export function comparePartitionCount(wanted: number | undefined, actual: number): ComparedSetting {
  const advice = 'add partitions with addPartitions or "strata topic add-partitions"';
  const counts = { wanted: String(wanted || 0), actual: String(actual) };
  return { name: "partitions", rule: "at-least", ...counts, past: NO_PAST, advice };
}

/** The value of a topic's setting in its normal form. */
export function settingOf({ config }: TopicDescription, name: string): string {
  const value = config.find((each) => each.name === name)?.value;
  return normalForm(value ?? UNSET_VALUES.get(name) ?? "unset");
}

function topicRuleOf(name: string): Rule {
  return TOPIC_RULES.find(([names]) => names.test(name))?.[1] ?? "same";
}

function accepts({ rule, wanted }: ComparedSetting, value: string): boolean {
  if (rule === "any" || wanted === value) return true;
  const [amount, wantedAmount] = [amountOf(value), amountOf(wanted)];
  if (rule === "on") return amount > 0;
  if (rule === "at-most") return amount <= wantedAmount;
  if (rule === "limit" && amount === Infinity) return wantedAmount === Infinity;
  return rule !== "same" && amount >= wantedAmount;
}

function amountOf(value: string): number {
  // Kafka's tools write the largest number for "no limit".
  if (value === "forever" || Number(value) < 0 || Number(value) >= Number.MAX_SAFE_INTEGER) {
    return Infinity;
  }
  if (value === "false" || value === "none") return 0;
  return value === "true" ? 1 : Number(value);
}

function listOf(settings: readonly ComparedSetting[]): string {
  return settings
    .map(({ name, wanted, actual }) => `${name} is ${actual}, not ${wanted}`)
    .join("; ");
}

function stepsFor(settings: readonly ComparedSetting[]): string {
  return [...new Set(settings.map(({ advice }) => advice))].join(", and ");
}
