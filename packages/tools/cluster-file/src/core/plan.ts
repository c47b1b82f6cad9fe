import { nameForMetrics } from "@stratalog/metadata";
import type { ClusterFile } from "./cluster-file.ts";
import type { ClusterState } from "./cluster-state.ts";
import type { Given } from "./file-node.ts";
import { planAccess } from "./plan-access.ts";
import { planQueue } from "./plan-queue.ts";
import { planSchedules } from "./plan-schedules.ts";
import { planTopic } from "./plan-topic.ts";
import { type Problem, Problems } from "./problems.ts";
import { PHASES, type Planning, type PlanStep } from "./plan-step.ts";
import { type TopicGoal, topicGoals } from "./topic-goal.ts";

/** How to get from a cluster's state to what a file asks for. */
export interface Plan {
  /** In the order of execution. They must not be run while there are problems. */
  readonly steps: readonly PlanStep[];
  readonly problems: readonly Problem[];
  readonly notes: readonly Given<string>[];
}

/**
 * Compares a file with a cluster. The plan depends on nothing else, so after any of its steps a new
 * plan has the remaining ones.
 */
export function planChanges(file: ClusterFile, state: ClusterState, nowMs: number): Plan {
  const planning: Planning = { state, nowMs, problems: new Problems(), notes: [] };
  const goals = topicGoals(file, planning);
  refuseTwins(goals, planning);
  const steps = [
    ...goals.flatMap((topic) => [
      ...planTopic(topic, planning),
      ...topic.queues.flatMap((queue) => [
        ...planQueue(queue, topic, planning),
        ...planSchedules(queue, topic, planning),
      ]),
    ]),
    ...planAccess(file, planning),
  ];
  return {
    steps: steps.toSorted((a, b) => PHASES.indexOf(a.phase) - PHASES.indexOf(b.phase)),
    problems: planning.problems.all,
    notes: planning.notes,
  };
}

/** The brokers refuse the second of two such topics, but each passes a dry run alone. */
function refuseTwins(goals: readonly TopicGoal[], { problems }: Planning): void {
  const names = new Map<string, string>();
  for (const { name, line } of goals.filter(({ found }) => !found).map(({ wanted }) => wanted)) {
    const twin = names.get(nameForMetrics(name));
    names.set(nameForMetrics(name), name);
    if (twin === undefined) continue;
    problems.add(
      line,
      `topic ${name} differs from ${twin} only in "." and "_"; choose another name`,
    );
  }
}
