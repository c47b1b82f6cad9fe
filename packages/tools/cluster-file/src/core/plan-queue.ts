import {
  changeInWords,
  firstHolderLoss,
  QUEUE_SETTINGS,
  queueLoss,
  type QueueSetting,
} from "@stratalog/base";
import { checkQueueName, isCompacted, isProtected, queueRetention } from "@stratalog/metadata";
import { type QueueInCluster, ownSettings } from "./cluster-state.ts";
import { withoutLines } from "./read-fields.ts";
import type { Loss, Planning, PlanStep } from "./plan-step.ts";
import { finalOption, hasQueueLimit, type QueueGoal, type TopicGoal } from "./topic-goal.ts";

/** The step that creates a queue or changes its settings, if it needs one. */
export function planQueue(
  queue: QueueGoal,
  topic: TopicGoal,
  planning: Planning,
): readonly PlanStep[] {
  const { wanted, found } = queue;
  const partitions = Math.max(
    topic.wanted.partitions?.value ?? 1,
    topic.found?.partitionCount ?? 1,
  );
  if (hasQueueLimit(queue) && partitions > 1 && !hasQueueLimit({ found })) {
    const { line } = wanted.options.get("rate") ?? wanted.options.get("maxRunning") ?? wanted;
    planning.problems.add(
      line,
      `rate and maxRunning need a topic with one partition, not ${partitions}`,
    );
  }
  return found === undefined
    ? creation(queue, topic, planning)
    : change({ wanted, found }, topic, planning);
}

function creation(queue: QueueGoal, topic: TopicGoal, planning: Planning): PlanStep[] {
  const { name, line, options } = queue.wanted;
  const wrong = checkQueueName(name);
  if (wrong !== undefined) return planning.problems.add(line, wrong) ?? [];
  // Brokers refuse to skip the records of such a topic, and cannot tell that it has none yet.
  const startsAtZero =
    isProtected(topic.settings) &&
    queueRetention(topic.settings).removesDone &&
    (topic.found === undefined || topic.found.isUnused === true);
  const given = [...options].filter(
    ([option, { value }]) => value !== null && !(startsAtZero && option === "from"),
  );
  const on = topic.wanted.name;
  const skipsRecords =
    finalOption(queue, "from") === "latest" && finalOption(queue, "holdsRecords") !== false;
  return [
    {
      phase: "new queues",
      action: "create",
      kind: "queue",
      name,
      line,
      differences: [
        ...(on === name ? [] : [{ option: "topic", after: on }]),
        ...given.map(([option, { value }]) => ({ option, after: value })),
      ],
      losses: skipsRecords ? firstHolderLosses(topic, line, planning) : [],
      isDependent: isCompacted(ownSettings(topic.found)),
      needs: [
        { right: "manage", resource: "group", pattern: name },
        { right: "read", resource: "topic", pattern: on },
      ],
      call: {
        type: "createQueue",
        queue: {
          name,
          topic: on,
          ...withoutLines(given),
          ...(startsAtZero && { from: "earliest" }),
        },
      },
    },
  ];
}

function change(
  { wanted, found }: QueueGoal & { readonly found: QueueInCluster },
  topic: TopicGoal,
  planning: Planning,
): PlanStep[] {
  const { name, line, options } = wanted;
  const given = QUEUE_SETTINGS.flatMap((setting) => {
    const each = options.get(setting.option);
    return each === undefined ? [] : [{ ...each, setting, before: found[setting.option] ?? null }];
  });
  const changed = given.filter(({ setting, before, value, line }) => {
    const [from, to] = [comparable(setting, before), comparable(setting, value)];
    if (from === to || setting.kind !== "key") return from !== to;
    const message = `queue ${name} has ${setting.option}: ${from}, which cannot be changed`;
    return planning.problems.add(line, `${message}; create a queue with another name`);
  });
  if (changed.length === 0) return [];
  const losses = changed.flatMap(({ setting: { option }, before, value, line }) => {
    if (option === "holdsRecords" && value === true)
      return firstHolderLosses(topic, line, planning);
    const loss = queueLoss(option, before, value);
    if (loss === undefined) return [];
    planning.notes.push({ value: `queue ${name}: ${changeInWords(option, before, value)}`, line });
    return [{ value: loss, line }];
  });
  // Unchanged settings are sent too: a broker would move an absent maxBackoffMs with backoffMs.
  const alterable = given.filter(({ setting }) => setting.kind !== "key");
  const settings = withoutLines(alterable.map((each) => [each.setting.option, each]));
  return [
    {
      phase: "queue settings",
      action: "change",
      kind: "queue",
      name,
      line,
      losses,
      differences: changed.map(({ setting: { option }, before, value }) => ({
        option,
        before,
        after: value,
      })),
      call: { type: "alterQueue", queue: { name, topic: found.topic }, settings },
    },
  ];
}

/** `removeDone` deletes nothing until a queue holds the topic's records, and then it starts. */
function firstHolderLosses({ found }: TopicGoal, line: number, { state }: Planning): Loss[] {
  if (found === undefined || found.isUnused === true) return [];
  if (!queueRetention(ownSettings(found)).removesDone) return [];
  if (state.queues.some(({ topic, holdsRecords }) => topic === found.name && holdsRecords))
    return [];
  const value = firstHolderLoss(found.name);
  return [{ value, line }];
}

/** Returns a string by which two values of a setting can be compared, absent ones included. */
function comparable({ kind }: QueueSetting, value: unknown): string {
  if (kind === "flag") return String(value === true);
  if (kind === "key") return value === "key" ? "key" : "none";
  const isObject = typeof value === "object" && value !== null;
  return JSON.stringify(
    isObject ? Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)) : value,
  );
}
