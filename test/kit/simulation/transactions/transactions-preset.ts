import { checkHistory, must, SimulationFailure } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { ClientNetwork } from "../runner/client-network.ts";
import { ClientProcess } from "../runner/client-process.ts";
import { ClientSlot } from "../runner/client-slot.ts";
import { Ending } from "../runner/ending.ts";
import { Faults } from "../faults/faults.ts";
import { endAfter, follow, PIPELINE, QUEUE, transform, watchPosition, work } from "./readers.ts";
import { writeWithSdk } from "./sdk-writer.ts";
import { WireWriter } from "./wire-writer.ts";
import { World } from "../runner/world.ts";

/** What a run did. */
export interface TransactionRunReport {
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly covered: ReadonlyMap<string, number>;
}

const LOOK_MS = 250;
const WIRE = "wire";
const COMPACTED = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

/**
 * Whole brokers and the SDK run transactions through faults, all drawn from one seed. Throws
 * `SimulationFailure` when the history has an anomaly, or something stays open.
 */
export async function runTransactions(seed: number): Promise<TransactionRunReport> {
  const world = new World(seed);
  using cluster = world.cluster;
  try {
    await prepareWorld(world);
    const network = new ClientNetwork(world);
    const { writers, all } = clientsOf(world, network);
    const faults = new Faults(world, network, all);
    world.isStormy = true;
    for (const client of all) client.start();
    watchPosition(new ClientProcess(world, network, "watcher"), WIRE);
    const ending = await passStorm(world, network, faults, writers);
    await ending.finish(world.shape.hasPipeline ? [WIRE, PIPELINE] : [WIRE]);
    judgeHistory(world);
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const { kernel, nowMs, coverage } = world;
  return { eventCount: kernel.eventCount, simulatedMs: nowMs, covered: coverage.counts };
}

/** Starts the brokers, and creates the topics and the queue of the world's shape. */
export async function prepareWorld(world: World): Promise<void> {
  const { cluster, shape, topics, coverage } = world;
  for (const machine of cluster.machines) {
    const { id, onLine } = machine;
    const step = (name: "round of compaction" | "copy adopted"): void => {
      coverage.add(name);
      world.step({ name, brokers: [id] });
    };
    machine.onDebugLine = (message) => message === "compacted a log" && step("round of compaction");
    machine.onLine = (fields, message) => {
      onLine?.(fields, message);
      if (message === "copied a replica's segments") step("copy adopted");
    };
  }
  await cluster.start(...cluster.machines.map(({ id }) => id));
  if (shape.compacts) topics.set("table", 1);
  if (shape.deletesTopic) topics.set("doomed", 1);
  if (shape.hasPipeline) topics.set("derived", 1);
  if (shape.compacts) world.record({ type: "compacted", topic: "table" });
  const { services } = cluster;
  const retention = shape.trims ? { "retention.ms": "500" } : {};
  const configs: Record<string, Record<string, string>> = { events: retention, table: COMPACTED };
  const created = Array.from(topics, ([name, partitionCount]) => {
    const config = configs[name] ?? {};
    return services.topics.create({ name, partitionCount, config, isDryRun: false }, CALL);
  });
  const coordinators = [services.groups, services.transactions].map((service) =>
    service.findCoordinator(WIRE, CALL),
  );
  await cluster.settled(Promise.all([...created, ...coordinators]));
  if (!shape.hasQueue) return;
  const queue = { name: QUEUE, topic: "events", lockMs: 1_000, attempts: 100, backoffMs: 0 };
  await cluster.settled(services.queues.create(queue, CALL));
}

/** Writers stop with the faults; the others go on to the end of the run. */
function clientsOf(world: World, network: ClientNetwork) {
  const { dice, shape } = world;
  const slot = (name: string, program: (process: ClientProcess) => Promise<void>) =>
    new ClientSlot(world, network, name, program);
  const lasting = (name: string, program: (process: ClientProcess) => Promise<void>) => {
    const one = slot(name, (process) =>
      program(process).catch((error) => endAfter(process, error)),
    );
    one.isWanted = () => true;
    return one;
  };
  const [isNamed, isStatic] = [!dice.oneIn(3), dice.oneIn(2)];
  const writers = [
    slot(WIRE, (process) => new WireWriter(process).run()),
    slot("sdk", (process) => writeWithSdk(process, isNamed)),
  ];
  const readers = [
    lasting("reader", follow),
    ...(shape.hasQueue ? [lasting("worker", work)] : []),
    ...(shape.hasPipeline ? [lasting(PIPELINE, (process) => transform(process, isStatic))] : []),
  ];
  return { writers, all: [...writers, ...readers] };
}

/** Lets the faults strike, and then waits until the brokers are back and the writers have ended. */
export async function passStorm(
  world: World,
  network: ClientNetwork,
  faults: Faults,
  writers: readonly ClientSlot[],
): Promise<Ending> {
  const { cluster, shape } = world;
  faults.aim();
  for (let passedMs = 0; passedMs < shape.stormMs; passedMs += LOOK_MS) {
    await cluster.pass(LOOK_MS);
    faults.checkBrokers();
  }
  world.isStormy = false;
  cluster.note("the faults end");
  faults.cure();
  network.late.releaseAll();
  const ending = new Ending(world, () => faults.checkBrokers());
  await ending.reach(() => [
    ...cluster.machines.flatMap(({ id, isReady }) => (isReady ? [] : `broker ${id} is not ready`)),
    ...writers.flatMap(({ name, isRunning }) => (isRunning ? `writer ${name} hangs` : [])),
  ]);
  return ending;
}

/** Throws if the history has an anomaly. */
export function judgeHistory({ history, coverage }: World): void {
  const { anomalies, counts } = checkHistory(history);
  const found = anomalies.slice(0, 3).map(({ kind, text }) => `${kind}: ${text}`);
  must(found.length === 0, found.join("; "));
  for (const name of ["committed", "aborted", "unknown", "read"] as const) {
    coverage.add(name, counts[name]);
  }
  coverage.add("unknown and committed", counts.unknownCommitted);
  coverage.add("output of a pipeline", counts.outputs);
}
