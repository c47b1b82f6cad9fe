// What a command's change of settings would lose, by the rules that `apply` uses.
import {
  changeInWords,
  CodedError,
  firstHolderLoss,
  QUEUE_SETTINGS,
  queueLoss,
} from "@stratalog/base";
import type { NewQueue, Stratalog, TopicDescription } from "@stratalog/client";
import { checkTopicSetting, queueRetention, topicLosses } from "@stratalog/metadata";
import { unlessDenied } from "../access/unless-denied.ts";

type Config = TopicDescription["config"];

interface ConfigChange {
  readonly set?: Readonly<Record<string, string>>;
  readonly reset?: readonly string[];
}

export async function lossesOfTopic(
  client: Stratalog,
  name: string,
  change: ConfigChange,
  signal: AbortSignal,
): Promise<string[]> {
  return lossesOfConfig(name, (await configOf(client, name, signal)) ?? [], change);
}

export async function lossesOfQueue(
  client: Stratalog,
  action: "create" | "alter",
  wanted: NewQueue,
  signal: AbortSignal,
): Promise<string[]> {
  if (action === "create" && wanted.removeDone !== true && wanted.from !== "latest") return [];
  const queues = (await unlessDenied(client.admin().listQueues({ signal }))) ?? [];
  const found = queues.find(
    ({ name, topic }) => name === wanted.name && topic === (wanted.topic ?? topic),
  );
  if (action === "create" && found !== undefined) return [];
  const losses = QUEUE_SETTINGS.flatMap(({ option }) => {
    if (found === undefined || wanted[option] === undefined) return [];
    const loss = queueLoss(option, found[option], wanted[option]);
    if (loss === undefined) return [];
    return `queue ${found.name}: ${changeInWords(option, found[option], wanted[option])}: ${loss}`;
  });
  const topic = found?.topic ?? wanted.topic ?? wanted.name;
  const skipsRecords = wanted.from === "latest" && wanted.holdsRecords !== false;
  const startsRemoval =
    (action === "create" ? skipsRecords : wanted.holdsRecords === true) &&
    !queues.some((queue) => queue.topic === topic && queue.holdsRecords);
  if (!(wanted.removeDone ?? startsRemoval)) return losses;
  const config = await configOf(client, topic, signal);
  if (config === undefined) return losses;
  if (startsRemoval && queueRetention(valuesOf(config)).removesDone) {
    losses.push(firstHolderLoss(topic));
  } else if (wanted.removeDone === true) {
    losses.push(...lossesOfConfig(topic, config, { set: { "remove.done": "true" } }));
  }
  return losses;
}

function lossesOfConfig(topic: string, config: Config, change: ConfigChange): string[] {
  const { set = {}, reset = [] } = change;
  const before = valuesOf(config);
  const changes = new Map<string, string | null>(
    Object.entries(set).filter(([name, value]) => checkTopicSetting(name, value) === undefined),
  );
  for (const { name, source } of config) {
    if (source === "topic" && reset.includes(name)) changes.set(name, null);
  }
  return topicLosses(before, changes).map(({ setting, loss }) => {
    const after = changes.get(setting) ?? "the default";
    return `topic ${topic}: ${changeInWords(setting, before[setting], after)}: ${loss}`;
  });
}

function valuesOf(config: Config): Record<string, string> {
  return Object.fromEntries(config.map(({ name, value }) => [name, value]));
}

/** Undefined for a topic that is missing or hidden. The change itself reports that, if it matters. */
async function configOf(
  client: Stratalog,
  name: string,
  signal: AbortSignal,
): Promise<Config | undefined> {
  try {
    return (await unlessDenied(client.admin().describeTopic(name, { signal })))?.config;
  } catch (error) {
    if (CodedError.from(error).code === "UNKNOWN_TOPIC_OR_PARTITION") return undefined;
    throw error;
  }
}
