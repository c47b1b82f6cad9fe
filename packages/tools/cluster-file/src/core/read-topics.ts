import { measureOf, nearestName, unitAdvice, withoutUnit } from "@stratalog/base";
import { optionDeclarations } from "@stratalog/client/internal";
import {
  ALL_TOPIC_SETTINGS,
  checkTopicName,
  checkTopicSetting,
  checkTopicSettingName,
  PARTITIONS_PER_TOPIC_MAX,
} from "@stratalog/metadata";
import type { TopicOptions, WantedSetting, WantedTopic } from "./cluster-file.ts";
import { type FileNode, type Given, isBlankNode, isNull, shownNode } from "./file-node.ts";
import type { Problems } from "./problems.ts";
import {
  type MapFields,
  fieldsWhere,
  type Form,
  optionsOf,
  readEntries,
  readOptions,
} from "./read-fields.ts";

const { topic: OPTIONS, normalForm, typedSettings } = optionDeclarations;

/** The other options stand for settings. */
const READ_APART = ["name", "partitions", "replicationFactor", "config"];

const TOPIC: Form = {
  what: "a topic",
  keys: optionsOf(OPTIONS),
  mistakes: OPTIONS.mistakes,
  advice: Object.fromEntries(ALL_TOPIC_SETTINGS.map((name) => [name, 'put it under "config"'])),
};

export function readTopics(nodes: readonly FileNode[], problems: Problems): WantedTopic[] {
  return readEntries(nodes, TOPIC, problems).map(({ name, line, fields }) => {
    const wrong = checkTopicName(name);
    if (wrong !== undefined) problems.add(line, wrong);
    return { name, line, ...readTopicOptions(fields, problems) };
  });
}

/** Reads those fields of a topic or a queue that are options of `createTopic`. */
export function readTopicOptions(fields: MapFields, problems: Problems): TopicOptions {
  const plain = fieldsWhere(fields, (key) => !READ_APART.includes(key));
  const options = readOptions(plain, OPTIONS, problems);
  const settings = readConfig(fields.get("config"), problems);
  for (const [key, { value: given, line }] of options) {
    for (const [option, name, value] of typedSettings({ name: "", [key]: given })) {
      // Without its option, a setting is undefined or false.
      if (value === undefined || option.split(".")[0] !== key) continue;
      const isSwitch = given === true && typeof value === "number";
      addSetting(settings, name, { value: String(value), line, option, isSwitch }, problems);
    }
  }
  return {
    partitions: readCount(fields, "partitions", PARTITIONS_PER_TOPIC_MAX, problems),
    replicationFactor: readCount(fields, "replicationFactor", Infinity, problems),
    settings,
  };
}

/** The SDK also takes 0 for the default, which a file gets by leaving the option out. */
function readCount(
  fields: MapFields,
  key: string,
  max: number,
  problems: Problems,
): Given<number> | undefined {
  const field = fields.get(key);
  if (field === undefined) return undefined;
  const { value: node, line } = field;
  const value = node.type === "scalar" && /^\d{1,9}$/.test(node.text) ? Number(node.text) : 0;
  if (value >= 1 && value <= max) return { value, line };
  const range = `from 1 to ${max === Infinity ? "the number of brokers" : max}`;
  return problems.add(line, `${key} is ${shownNode(node)}; it must be an integer ${range}`);
}

/** Adds a setting, unless another option has given it a different value. */
export function addSetting(
  settings: Map<string, WantedSetting>,
  name: string,
  setting: WantedSetting,
  problems: Problems,
): void {
  const other = settings.get(name);
  if (other === undefined || (other.isSwitch === true && Number(setting.value) > 0)) {
    settings.set(name, setting);
    return;
  }
  if (setting.isSwitch === true && Number(other.value) > 0) return;
  if (normalForm(String(other.value)) !== normalForm(String(setting.value))) {
    problems.add(
      setting.line,
      `${setting.option} sets ${name} to ${setting.value}, but line ${other.line} sets it to ` +
        `${other.value}; keep one of the two`,
    );
  }
}

function readConfig(
  field: Given<FileNode> | undefined,
  problems: Problems,
): Map<string, WantedSetting> {
  const settings = new Map<string, WantedSetting>();
  if (field === undefined || isBlankNode(field.value)) return settings;
  if (field.value.type !== "map") {
    problems.add(field.line, "config must be a map, such as { retention.ms: 7d }");
    return settings;
  }
  for (const [name, { value: node, line }] of field.value.fields) {
    const text = isNull(node) ? null : settingText(node);
    const value = text && withoutUnit(name, text);
    const wrong = checkName(name) ?? (value === null ? undefined : checkValue(name, value, node));
    if (wrong !== undefined) problems.add(line, wrong + unitAdvice(measureOf(name), value ?? ""));
    else if (value !== undefined) settings.set(name, { value, line, option: name });
  }
  return settings;
}

/** A number stays as it was written, because some settings take all 64 bits. */
function settingText(node: FileNode): string | undefined {
  if (node.type === "scalar") return isBlankNode(node) ? undefined : node.text;
  if (node.type === "map") return undefined;
  const items = node.items.map(settingText);
  return items.includes(undefined) ? undefined : items.join(",");
}

function checkName(name: string): string | undefined {
  const unknown = checkTopicSettingName(name);
  const meant = unknown && nearestName(name, ALL_TOPIC_SETTINGS);
  if (meant === undefined) return unknown;
  return `there is no topic setting ${JSON.stringify(name)}: did you mean "${meant}"?`;
}

function checkValue(name: string, value: string | undefined, node: FileNode): string | undefined {
  if (value !== undefined) return checkTopicSetting(name, value);
  return `${name} is ${shownNode(node)}; give it a value, or null for its default`;
}
