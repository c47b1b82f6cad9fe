import { QUEUE_SETTINGS } from "@stratalog/base";
import type { UserDescription } from "@stratalog/client";
import { optionDeclarations } from "@stratalog/client/internal";
import { HISTORY_SETTINGS } from "@stratalog/metadata";
import {
  type ClusterState,
  type AccessInCluster,
  type QueueInCluster,
  type TopicInCluster,
  ownSettings,
} from "./cluster-state.ts";
import { GRANT_KEYS } from "./read-grants.ts";
import { DEFAULT_QUOTA } from "./read-users.ts";
import { scheduleOptions } from "./schedule-options.ts";
import { valueInFile } from "./topic-goal.ts";

const { topic: TOPIC_OPTIONS, newTopicSettings, normalForm, typedSettings } = optionDeclarations;

/** The content of a cluster file that describes a cluster. It has no secret, as the state has none. */
export function exportedFile({ topics, queues, access }: ClusterState): Record<string, object[]> {
  return {
    topics: [...topics.values()].map(topicEntry),
    // A share group makes its queue by joining, and `createQueue` could not make the same one.
    queues: queues.filter(({ origin }) => origin === "created").map(queueEntry),
    ...(access && {
      users: [...access.users.values()].map(userEntry),
      quotas: quotaEntries(access),
    }),
  };
}

function topicEntry(topic: TopicInCluster): object {
  const { name, partitionCount: partitions, replicationFactor } = topic;
  const settings = Object.fromEntries(
    Object.entries(ownSettings(topic)).filter(([setting]) => !HISTORY_SETTINGS.has(setting)),
  );
  const options = typedOptions(settings);
  const covered = new Set(newTopicSettings({ name, ...options }).map((setting) => setting.name));
  const config = Object.entries(settings)
    .filter(([setting]) => !covered.has(setting))
    .map(([setting, text]) => [setting, scalarOf(valueInFile(setting, text))]);
  const rest = config.length > 0 && { config: Object.fromEntries(config) as object };
  // In a file, the default of a small cluster would be a choice of one copy for a large one.
  const factor = topic.growsWithCluster !== true && { replicationFactor };
  return { name, partitions, ...factor, ...options, ...rest };
}

/** The options, such as `keyIndex`, that stand for some of these settings and for no others. */
function typedOptions(settings: Readonly<Record<string, string>>): object {
  let options: Record<string, unknown> = {};
  for (const [path, name] of typedSettings({ name: "" })) {
    const text = settings[name];
    if (text === undefined) continue;
    const value = scalarOf(normalForm(text));
    const [option = "", named] = path.split(".");
    const rule = new Map(Object.entries(TOPIC_OPTIONS.rules)).get(option);
    const parts = rule?.parts?.rules ?? {};
    // A number without a part of its own name belongs to the option's only part.
    const part = named ?? (typeof value === "number" ? Object.keys(parts)[0] : undefined);
    const isValid = (part === undefined ? rule : parts[part])?.kind.accepts(value);
    const others = typeof options[option] === "object" ? options[option] : {};
    const next = {
      ...options,
      [option]: part === undefined ? value : { ...others, [part]: value },
    };
    const fits = ({ name, value }: { name: string; value: string }): boolean =>
      normalForm(settings[name] ?? "") === value;
    if (isValid === true && newTopicSettings({ name: "", ...next }).every(fits)) options = next;
  }
  return options;
}

/** A setting's text as a number or boolean, where writing that gives the same text again. */
function scalarOf(text: string): string | number | boolean {
  if (text === "true" || text === "false") return text === "true";
  return String(Number(text)) === text ? Number(text) : text;
}

function queueEntry(queue: QueueInCluster): object {
  const { name, topic, from, schedules } = queue;
  const settings = QUEUE_SETTINGS.filter(({ stored }) => stored !== "in-topic")
    .map(({ option }) => [option, queue[option]] as const)
    .filter(([, value]) => value !== undefined && value !== "none");
  return {
    name,
    ...(topic !== name && { topic }),
    ...(from === "latest" && { from }),
    ...Object.fromEntries(settings),
    ...(schedules.length > 0 && {
      schedules: schedules.map((each) => ({ name: each.name, ...scheduleOptions(each) })),
    }),
  };
}

function userEntry({ name, isEnabled, grants }: UserDescription): object {
  const short = GRANT_KEYS.flatMap(({ key, right, resource }) =>
    grants
      .filter((grant) => grant.right === right && grant.resource === resource)
      .map(({ pattern }) => ({ [key]: resource === "cluster" ? true : pattern })),
  );
  return { name, ...(!isEnabled && { disabled: true }), grants: short };
}

function quotaEntries({ defaultQuota, users }: AccessInCluster): object[] {
  return [{ name: DEFAULT_QUOTA, quota: defaultQuota }, ...users.values()]
    .filter(({ quota }) => Object.keys(quota).length > 0)
    .map(({ name, quota }) => ({ user: name, ...quota }));
}
