import { briefRetentionWarning, changeInWords, checkZeroRetention } from "@stratalog/base";
import {
  erasureMsOf,
  isCompacted,
  isProtected,
  PINNED_SETTINGS,
  refuseConfig,
  REPARTITION_ADVICE,
  topicLosses,
  wantsKeyIndex,
} from "@stratalog/metadata";
import type { WantedSetting } from "./cluster-file.ts";
import { type TopicInCluster, ownSettings } from "./cluster-state.ts";
import type { Difference, Planning, PlanStep } from "./plan-step.ts";
import { currentValue, hasQueueLimit, type TopicGoal } from "./topic-goal.ts";

type ExistingGoal = TopicGoal & { readonly found: TopicInCluster };

/** Erasure needs a key index that is ready, and a protected topic would refuse erasure. */
const AFTER_KEY_INDEX: ReadonlySet<string> = new Set(["erasure.ms", "deletion.protection"]);

/** The steps that create a topic or change it. */
export function planTopic(goal: TopicGoal, planning: Planning): readonly PlanStep[] {
  const { found } = goal;
  checkSettings(goal, planning);
  noteSingleCopy(goal, planning);
  if (found === undefined) {
    const value = briefRetentionWarning(goal.wanted.name, goal.settings);
    if (value !== undefined) planning.notes.push({ value, line: goal.wanted.line });
    return [creation(goal)];
  }
  const existing = { ...goal, found };
  return [
    ...replicaChange(existing),
    ...growth(existing, planning),
    ...settingsChanges(existing, planning),
  ];
}

function noteSingleCopy({ wanted, found }: TopicGoal, { state, notes }: Planning): void {
  const { name, replicationFactor } = wanted;
  if (replicationFactor?.value !== 1 || found?.replicationFactor === 1 || state.brokerCount < 3)
    return;
  const value =
    `warning: topic ${name} gets only one replica on ${state.brokerCount} brokers, ` +
    "so one failed disk loses records; set replicationFactor to 3";
  notes.push({ value, line: replicationFactor.line });
}

function checkSettings(goal: TopicGoal, { state, problems }: Planning): void {
  const { wanted, found, changes, settings } = goal;
  // The brokers' dry run checks a new topic against the default factor.
  const factor = wanted.replicationFactor?.value ?? found?.replicationFactor ?? Infinity;
  const isUnchanged = changes.size === 0 && factor === found?.replicationFactor;
  const refusal = isUnchanged ? undefined : refuseConfig(settings, factor);
  const lineOf = (name: unknown): number => changes.get(String(name))?.line ?? wanted.line;
  if (refusal !== undefined) {
    problems.add(lineOf(refusal.details?.["name"]), refusal.message, refusal.code);
  }
  for (const [name, { value, line }] of changes) {
    const wrong = checkZeroRetention(name, value ?? "");
    if (wrong !== undefined) problems.add(line, wrong);
  }
  for (const name of isProtected(settings) ? PINNED_SETTINGS : []) {
    const given = wanted.settings.get(name);
    if (given?.value !== null) continue;
    const message = `topic ${wanted.name} has deletion protection, so ${name} cannot follow the brokers' default`;
    problems.add(given.line, `${message}; give it a value, or leave it out`);
  }
  const queue = goal.queues[0]?.wanted;
  const hasQueue = queue !== undefined || state.queues.some(({ topic }) => topic === wanted.name);
  if (isCompacted(settings) && hasQueue) {
    const why = "because compaction could remove a job before it runs";
    const message = `topic ${wanted.name} cannot be compacted and have a queue, ${why}`;
    problems.add((changes.get("cleanup.policy") ?? queue ?? wanted).line, message);
  }
}

function creation({ wanted, changes, settings, queues }: TopicGoal): PlanStep {
  const { name, line } = wanted;
  const partitions = wanted.partitions?.value ?? (queues.some(hasQueueLimit) ? 1 : undefined);
  const replicationFactor = wanted.replicationFactor?.value;
  const counts = {
    ...(partitions !== undefined && { partitions }),
    ...(replicationFactor !== undefined && { replicationFactor }),
  };
  return {
    phase: "new topics",
    action: "create",
    kind: "topic",
    name,
    line,
    differences: [
      ...Object.entries(counts).map(([option, after]) => ({ option, after })),
      ...[...changes.values()].map(({ option, value }) => ({ option, after: value })),
    ],
    call: { type: "createTopic", topic: { name, ...counts, config: settings } },
  };
}

function replicaChange({ wanted, found, changes }: ExistingGoal): PlanStep[] {
  const before = found.replicationFactor;
  if (wanted.replicationFactor === undefined || wanted.replicationFactor.value === before)
    return [];
  const { value: after, line } = wanted.replicationFactor;
  const isFewer = after < before;
  return [
    {
      phase: isFewer ? "fewer replicas" : "more replicas",
      action: "change",
      kind: "topic",
      name: wanted.name,
      line,
      differences: [{ option: "replicationFactor", before, after }],
      losses: isFewer ? [{ value: "copies of every record are deleted", line }] : [],
      isDependent: isFewer && changes.has("min.insync.replicas"),
      call: { type: "alterReplicationFactor", factor: after },
    },
  ];
}

function growth(goal: ExistingGoal, { state, problems }: Planning): PlanStep[] {
  const { wanted, found } = goal;
  const { name, partitionCount: before } = found;
  // An operator may have added partitions, which cannot be removed and must stop no deployment.
  if (wanted.partitions === undefined || wanted.partitions.value <= before) return [];
  const { value: after, line } = wanted.partitions;
  const refuse = (why: string): [] =>
    problems.add(line, `topic ${name} cannot go from ${before} to ${after} partitions: ${why}`) ??
    [];
  const hasIndex = wantsKeyIndex(ownSettings(found));
  if (hasIndex && wantsKeyIndex(goal.settings)) return refuse("it has a key index");
  // The brokers would not notice this, because the topic grows before its settings change.
  if (isCompacted(goal.settings) && !isCompacted(ownSettings(found)) && found.isUnused !== true)
    return refuse(`it has records and would be compacted. ${REPARTITION_ADVICE}`);
  const queues = state.queues.filter(({ topic }) => topic === name);
  for (const queue of queues) {
    const listed = goal.queues.find((each) => each.found === queue) ?? { found: queue };
    if (hasQueueLimit(listed)) return refuse(`queue ${queue.name} has rate or maxRunning`);
    if (queue.unique ?? queue.fairBy) return refuse(`queue ${queue.name} has unique or fairBy`);
  }
  return [
    {
      phase: "more partitions",
      action: "change",
      kind: "topic",
      name,
      line,
      differences: [{ option: "partitions", before, after }],
      losses: [{ value: "most keys move to another partition, which cannot be undone", line }],
      isDependent: hasIndex || queues.some((queue) => hasQueueLimit({ found: queue })),
      call: { type: "addPartitions", total: after },
    },
  ];
}

/** All settings change in one call, because some are valid only together. Only erasure may wait. */
function settingsChanges(goal: ExistingGoal, planning: Planning): PlanStep[] {
  const { found, changes, settings } = goal;
  const before = ownSettings(found);
  const hasIndex = wantsKeyIndex(before) && found.isBuildingIndex !== true;
  // A protected topic refuses erasure, and only the dry run of a single step shows that in time.
  if (hasIndex || isProtected(before) || erasureMsOf(settings) === undefined) {
    return settingsChange(goal, planning);
  }
  const change = (isLater: boolean): PlanStep[] => {
    const some = [...changes].filter(([name]) => AFTER_KEY_INDEX.has(name) === isLater);
    return settingsChange({ ...goal, changes: new Map(some) }, planning);
  };
  const needs = [{ right: "manage", resource: "topic", pattern: found.name }] as const;
  return [
    ...change(false),
    ...change(true).map(
      (step): PlanStep => ({ ...step, phase: "erasure", isDependent: true, needs }),
    ),
  ];
}

function settingsChange(goal: ExistingGoal, { notes }: Planning): PlanStep[] {
  const { wanted, found, changes } = goal;
  const [first] = changes.values();
  if (first === undefined) return [];
  const values = new Map([...changes].map(([name, { value }]) => [name, value]));
  const effective = Object.fromEntries(found.config.map(({ name, value }) => [name, value]));
  const set = Object.entries(goal.settings).filter(([name]) => changes.has(name));
  const reset = [...values.keys()].filter((name) => values.get(name) === null);
  const addsReplicas = (wanted.replicationFactor?.value ?? 0) > found.replicationFactor;
  const losses = topicLosses(effective, values).map(({ setting, loss }) => {
    const line = changes.get(setting)?.line ?? wanted.line;
    const after = values.get(setting) ?? "the default";
    const change = changeInWords(setting, effective[setting], after);
    notes.push({ value: `topic ${wanted.name}: ${change}`, line });
    return { value: loss, line };
  });
  return [
    {
      phase: settingsPhase(goal),
      action: "change",
      kind: "topic",
      name: wanted.name,
      line: changes.size === 1 ? first.line : wanted.line,
      differences: [...changes].map(([name, setting]) => differenceOf(name, setting, found)),
      losses,
      isDependent: addsReplicas && changes.has("min.insync.replicas"),
      call: { type: "alterConfig", changes: { set: Object.fromEntries(set), reset } },
    },
  ];
}

function settingsPhase({ found, settings }: ExistingGoal): PlanStep["phase"] {
  const before = ownSettings(found);
  if (wantsKeyIndex(before) && !wantsKeyIndex(settings)) return "key index off";
  return isCompacted(before) && !isCompacted(settings) ? "compaction off" : "topic settings";
}

function differenceOf(name: string, setting: WantedSetting, found: TopicInCluster): Difference {
  const isDefault = found.config.some((each) => each.name === name && each.source === "default");
  const before = `${currentValue(name, found)}${isDefault ? " (default)" : ""}`;
  return { option: setting.option, before, after: setting.value ?? "default" };
}
