import { checkZeroRetention } from "@stratalog/base";
import { optionDeclarations } from "@stratalog/client/internal";
import { topicSettingRule } from "@stratalog/metadata";
import type { ClusterFile, WantedQueue, WantedSetting, WantedTopic } from "./cluster-file.ts";
import { type QueueInCluster, type TopicInCluster, ownSettings } from "./cluster-state.ts";
import type { Given } from "./file-node.ts";
import { addSetting } from "./read-topics.ts";
import type { Planning } from "./plan-step.ts";

const { normalForm } = optionDeclarations;

/** All that the file says about one topic, under `topics` and under `queues`, beside what exists. */
export interface TopicGoal {
  readonly wanted: WantedTopic;
  readonly found: TopicInCluster | undefined;
  /** The settings that differ from the topic's. */
  readonly changes: ReadonlyMap<string, WantedSetting>;
  /** The settings that the topic has itself once the file is applied. */
  readonly settings: Readonly<Record<string, string>>;
  /** The file's queues on this topic. */
  readonly queues: readonly QueueGoal[];
}

export interface QueueGoal {
  readonly wanted: WantedQueue;
  readonly found: QueueInCluster | undefined;
}

/** A goal for each topic that the file lists, or that one of its queues is on. */
export function topicGoals(file: ClusterFile, planning: Planning): readonly TopicGoal[] {
  const topics = new Map(
    file.topics.map((wanted) => [wanted.name, { wanted, queues: new Array<QueueGoal>() }]),
  );
  for (const queue of file.queues) {
    const found = findQueue(queue, planning);
    if (found === null) continue;
    const name = found?.topic ?? queue.topic?.value ?? queue.name;
    const own = { name, line: queue.line, ...queue.ofTopic };
    const listed = topics.get(name);
    topics.set(name, {
      wanted: listed === undefined ? own : merged(listed.wanted, own, planning),
      queues: [...(listed?.queues ?? []), { wanted: queue, found }],
    });
  }
  return [...topics.values()].map(({ wanted, queues }) => {
    const found = planning.state.topics.get(wanted.name);
    const changes = new Map(
      [...wanted.settings].filter(([name, setting]) => differs(name, setting, found)),
    );
    const settings = ownSettings(found);
    for (const [name, { value }] of changes) {
      if (value === null) Reflect.deleteProperty(settings, name);
      else settings[name] = value;
    }
    return { wanted, found, changes, settings, queues };
  });
}

/** Null after a problem. Share groups can have queues of one name on several topics. */
function findQueue(
  { name, line, topic }: WantedQueue,
  { state, problems }: Planning,
): QueueInCluster | undefined | null {
  const named = state.queues.filter((queue) => queue.name === name);
  const found = named.filter((queue) => topic === undefined || queue.topic === topic.value);
  if (named.length === 0 || found.length === 1) return found[0];
  const where = `queue ${name} is on topic ${named.map((queue) => queue.topic).join(" and on ")}`;
  if (topic === undefined) problems.add(line, `${where}: choose one with "topic"`);
  else problems.add(topic.line, `${where}, and cannot move: create a queue with another name`);
  return null;
}

function merged(first: WantedTopic, second: WantedTopic, { problems }: Planning): WantedTopic {
  const count = (option: "partitions" | "replicationFactor"): Given<number> | undefined => {
    const [a, b] = [first[option], second[option]];
    if (a !== undefined && b !== undefined && a.value !== b.value) {
      const message = `${option} is ${b.value}, but line ${a.line} gives topic ${first.name} ${a.value}`;
      problems.add(b.line, `${message}; keep one of the two`);
    }
    return a ?? b;
  };
  const settings = new Map(first.settings);
  for (const [name, setting] of second.settings) addSetting(settings, name, setting, problems);
  const [partitions, replicationFactor] = [count("partitions"), count("replicationFactor")];
  return { ...first, partitions, replicationFactor, settings };
}

function differs(name: string, wanted: WantedSetting, topic: TopicInCluster | undefined): boolean {
  const found = topic?.config.find((each) => each.name === name);
  if (wanted.value === null) return found?.source === "topic";
  // A value that only equals the brokers' default is set too, or it would change with that default.
  if (topic === undefined || found?.source === "default") return true;
  const actual = currentValue(name, topic);
  if (wanted.isSwitch === true) return !(Number(actual) > 0);
  return normalForm(valueInFile(name, actual)) !== normalForm(valueInFile(name, wanted.value));
}

/** Kafka's clients can store a retention of 0, which a file cannot set. 1 has the same effect. */
export function valueInFile(name: string, stored: string): string {
  return checkZeroRetention(name, stored) === undefined ? stored : "1";
}

/** Brokers describe the settings of optional features only when they are set. */
export function currentValue(name: string, { config }: TopicInCluster): string {
  const found = config.find((each) => each.name === name);
  return found?.value ?? String(topicSettingRule(name)?.default);
}

/** A queue's option once the file is applied; null if it has none. */
export function finalOption({ wanted, found }: Partial<QueueGoal>, option: string): unknown {
  const given = wanted?.options.get(option);
  return (given === undefined ? found && Reflect.get(found, option) : given.value) ?? null;
}

/** Whether a queue has a limit that one broker must enforce. */
export function hasQueueLimit(queue: Partial<QueueGoal>): boolean {
  return finalOption(queue, "rate") !== null || finalOption(queue, "maxRunning") !== null;
}
