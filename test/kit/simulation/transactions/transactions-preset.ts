import type { Dice } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { USUAL_FAULTS, weighted } from "../faults/fault-list.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import { COMPACTED, type TopicPlan, type World } from "../runner/world.ts";
import { follow, PIPELINE, QUEUE, transform, watchPosition, work } from "./readers.ts";
import { writeWithSdk } from "./sdk-writer.ts";
import { type Shape, TransactionsEnding } from "./transactions-ending.ts";
import { WireWriter } from "./wire-writer.ts";

const COVERED = [
  "committed",
  "aborted",
  "unknown",
  "unknown and committed",
  "timed out or aborted by an operator",
  "fenced",
  "batch outside of a transaction",
  "sequence used again",
  "second protocol: batch",
  "second protocol: offset",
  "second protocol: committed",
  "second protocol: aborted",
  "second protocol: abort after a failure",
  "second protocol: late request",
  "read",
  "position",
  "job",
  "output of a pipeline",
  "late call of a client",
  "late batch",
  "late call of a broker",
  "repeated announcement",
  "lost answer",
  "round of compaction",
  "copy adopted",
  "log start moved",
  "replicas compared",
];
const STEPS = [
  ...["initTransactions", "addToTransaction", "batch", "commitTransactionOffsets", "endTransaction"]
    .concat("transaction.announce", "transaction.state", "transaction.settle")
    .flatMap((name) => [name, `${name} answered`]),
  "round of compaction",
  "copy adopted",
];
const WIRE = "wire";

export const TRANSACTION_FAULTS = {
  ...USUAL_FAULTS,
  "second instance": 4,
  "abort by an operator": 2,
};

/** Transactions of the SDK and of the bare protocol leave no anomaly, and nothing stays open. */
export function transactionsPreset(dice: Dice): Plan {
  const hasPipeline = dice.oneIn(3);
  const [trims, hasQueue] = [!hasPipeline && dice.oneIn(2), !hasPipeline && dice.oneIn(3)];
  const [compacts, deletesTopic, hasSpare] = [dice.oneIn(2), dice.oneIn(6), dice.oneIn(4)];
  const shape = { hasPipeline, trims, hasQueue, compacts };
  const topics = [eventsTopic(trims)];
  if (compacts) topics.push({ name: "table", partitionCount: 1, config: COMPACTED });
  if (deletesTopic) topics.push({ name: "doomed", partitionCount: 1, deletable: "topic" });
  if (hasPipeline) topics.push({ name: "derived", partitionCount: 1 });
  return {
    hasSpare,
    topics,
    workloads: [{ open: (simulation) => openTransactions(simulation, shape) }],
    faults: weighted({
      ...TRANSACTION_FAULTS,
      "deleted topic": deletesTopic && 6,
      "deleted records": trims && 6,
      move: hasSpare && 20,
    }),
    steps: STEPS,
    lateOdds: dice.pick([8, 20, 60]),
    stormMs: dice.pick([750, 750, 1_500, 1_500, 3_500]),
    covered: COVERED,
  };
}

export function eventsTopic(trims: boolean): TopicPlan {
  const topic = { name: "events", partitionCount: 2 };
  return trims ? { ...topic, config: { "retention.ms": "500" }, deletable: "records" } : topic;
}

/** Creates the internal topics, which would otherwise take much of a short run. */
export async function startCoordinators({ cluster }: World): Promise<void> {
  const { groups, transactions } = cluster.services;
  await cluster.settled(
    Promise.all([groups, transactions].map((each) => each.findCoordinator(WIRE, CALL))),
  );
}

function openTransactions(simulation: Simulation, shape: Shape): WorkloadRun {
  const { world } = simulation;
  const { cluster, dice } = world;
  const [isNamed, isStatic] = [!dice.oneIn(3), dice.oneIn(2)];
  simulation.writer(WIRE, (process) => new WireWriter(process).run());
  simulation.writer("sdk", (process) => writeWithSdk(process, isNamed));
  simulation.reader("reader", follow);
  if (shape.hasQueue) simulation.reader("worker", work);
  if (shape.hasPipeline) simulation.reader(PIPELINE, (process) => transform(process, isStatic));
  if (shape.compacts) world.record({ type: "compacted", topic: "table" });
  return {
    prepare: async () => {
      await startCoordinators(world);
      const queue = { name: QUEUE, topic: "events", lockMs: 1_000, attempts: 100, backoffMs: 0 };
      if (shape.hasQueue) await cluster.settled(cluster.services.queues.create(queue, CALL));
    },
    start: () => watchPosition(simulation.process("watcher"), WIRE),
    check: () =>
      new TransactionsEnding(simulation, shape).finish(
        shape.hasPipeline ? [WIRE, PIPELINE] : [WIRE],
      ),
  };
}
