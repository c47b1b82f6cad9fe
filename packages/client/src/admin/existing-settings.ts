// Decides whether an existing topic or queue has what a call with `ifNotExists` names.
import { CodedError, type ExistingRule } from "@stratalog/base";
import type { NewTopic, TopicDescription } from "./admin-types.ts";
import { newTopicSettings, normalForm } from "./topic-settings.ts";

/** A setting as a call names it and as it is. "at-least" and "at-most" compare the amounts. */
export interface ComparedSetting {
  readonly name: string;
  readonly rule: ExistingRule;
  readonly wanted: string;
  readonly actual: string;
  /** The next step if they differ. */
  readonly advice: string;
}

/** The rule of each topic setting. One that is not listed must be the same. */
const TOPIC_RULES: readonly (readonly [RegExp, ExistingRule])[] = [
  [/^(retention\.(ms|bytes)|delete\.retention\.ms|min\.compaction\.lag\.ms)$/, "at-least"],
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
  ["message.id.window.ms", "0"],
  ["erasure.ms", "-1"],
]);

/** Throws INVALID_CONFIG if a setting breaks its rule, and names each such setting. */
export function refuseDifferences(subject: string, settings: readonly ComparedSetting[]): void {
  const differences = settings.filter((each) => !isAccepted(each));
  if (differences.length === 0) return;
  const texts = differences.map(
    ({ name, wanted, actual }) => `${name} is ${actual}, not ${wanted}`,
  );
  const steps = new Set(differences.map(({ advice }) => advice));
  throw new CodedError(
    "INVALID_CONFIG",
    `${subject} exists with other settings: ${texts.join("; ")}. Correct this call, or ` +
      [...steps].join(", and "),
  );
}

/** What a call names, beside what the topic has. */
export function compareTopic(wanted: NewTopic, found: TopicDescription): ComparedSetting[] {
  const settings = newTopicSettings(wanted).map(({ name, value }): ComparedSetting => {
    const actual = settingOf(found, name);
    // `deduplication: true` asks for no particular window.
    const isSwitch = name === "message.id.window.ms" && wanted.deduplication === true;
    return {
      name,
      rule: isSwitch && actual !== "0" ? "any" : topicRuleOf(name),
      wanted: normalForm(value),
      actual,
      advice: `change topic ${found.name} with alterConfig or "strata topic alter"`,
    };
  });
  return [comparePartitionCount(wanted.partitions, found.partitions.length), ...settings];
}

/** An operator may have added partitions. No number, or 0, asks for the cluster's default. */
export function comparePartitionCount(wanted: number | undefined, actual: number): ComparedSetting {
  const advice = 'add partitions with addPartitions or "strata topic add-partitions"';
  const counts = { wanted: String(wanted || 0), actual: String(actual) };
  return { name: "partitions", rule: "at-least", ...counts, advice };
}

/** The value of a topic's setting in its normal form. */
export function settingOf({ config }: TopicDescription, name: string): string {
  const value = config.find((each) => each.name === name)?.value;
  return normalForm(value ?? UNSET_VALUES.get(name) ?? "unset");
}

function topicRuleOf(name: string): ExistingRule {
  return TOPIC_RULES.find(([names]) => names.test(name))?.[1] ?? "same";
}

function isAccepted({ rule, wanted, actual }: ComparedSetting): boolean {
  if (rule === "any" || wanted === actual) return true;
  if (rule === "at-least") return amountOf(actual) >= amountOf(wanted);
  return rule === "at-most" && amountOf(actual) <= amountOf(wanted);
}

function amountOf(value: string): number {
  if (value === "forever" || Number(value) < 0) return Infinity;
  if (value === "false" || value === "none") return 0;
  return value === "true" ? 1 : Number(value);
}
