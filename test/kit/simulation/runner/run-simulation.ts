import { SeededRandom } from "@stratalog/base";
import { Dice, must, SimulationFailure } from "@stratalog/simulator";
import "../../setup/buffer-pools.ts";
import { CALL } from "../changing-cluster.ts";
import { type Plan, Simulation, type WorkloadRun } from "./simulation.ts";
import type { Phase, World } from "./world.ts";

/** What a run did. */
export interface SimulationReport {
  readonly eventCount: number;
  readonly simulatedMs: number;
  readonly covered: ReadonlyMap<string, number>;
}

const TICK_MS = 100;
/** Several times as many as the longest run has. */
const EVENTS_MAX = 1_000_000;

/**
 * Runs workloads on whole brokers through faults, all drawn from one seed. Throws
 * `SimulationFailure` when a rule is broken, or something does not finish.
 */
export async function runSimulation(
  preset: (dice: Dice) => Plan,
  seed: number,
): Promise<SimulationReport> {
  const plan = preset(new Dice(new SeededRandom(seed).fork("plan")));
  const simulation = new Simulation(seed, plan);
  const { world } = simulation;
  using cluster = world.cluster;
  try {
    await play(simulation, plan);
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const { kernel, nowMs, coverage } = world;
  return { eventCount: kernel.eventCount, simulatedMs: nowMs, covered: coverage.counts };
}

async function play(simulation: Simulation, plan: Plan): Promise<void> {
  const { world, faults, ending, clients } = simulation;
  const { cluster, kernel } = world;
  const runs = plan.workloads.flatMap((workload) => {
    const topics = plan.topics.filter((topic) => workload.canUse?.(topic) ?? true);
    return topics.length === 0 ? [] : workload.open(simulation, topics);
  });
  const behind = (): readonly string[] => runs.flatMap((run) => run.behind?.() ?? []);
  kernel.onEvent = () => {
    must(kernel.eventCount < EVENTS_MAX, "something spins");
    for (const run of runs) run.watch?.();
  };
  await startCluster(world, plan);
  for (const run of runs) await run.prepare?.();
  await passFaults(simulation, runs, plan);
  await ending.reach(() => faults.heal());
  if (plan.hasOutage === true) {
    enter(world, "outage");
    faults.outages.loseOneBroker();
    await ending.reach(behind);
    faults.outages.end();
  }
  enter(world, "ending");
  await ending.reach(() => [
    ...faults.heal(),
    ...clients.flatMap(({ name, isRunning, isLasting }) =>
      isRunning && !isLasting ? `${name} hangs` : [],
    ),
    ...behind(),
  ]);
  for (const run of runs) await run.check?.();
  faults.checkLosses();
  // A violation in the last event has only been scheduled so far.
  await cluster.pass(1);
}

async function startCluster({ cluster }: World, { topics }: Plan): Promise<void> {
  await cluster.start(...cluster.machines.map(({ id }) => id));
  const created = topics.map(({ name, partitionCount, config = {} }) => {
    cluster.note(`topic ${name} has ${partitionCount} partitions and ${JSON.stringify(config)}`);
    return cluster.services.topics.create({ name, partitionCount, config, isDryRun: false }, CALL);
  });
  await cluster.settled(Promise.all(created));
}

async function passFaults(
  { world, faults, network, clients }: Simulation,
  runs: readonly WorkloadRun[],
  { historyMs = 0, stormMs }: Plan,
): Promise<void> {
  enter(world, "faults");
  for (const client of clients) client.start();
  for (const run of runs) run.start?.();
  if (historyMs > 0) {
    await world.cluster.pass(historyMs);
    await world.cluster.settled(faults.loss.age());
    faults.strike("damage");
  }
  faults.drawNext();
  const untilMs = world.nowMs + stormMs;
  while (world.nowMs < untilMs || faults.rollback.isUnderWay) {
    await world.cluster.pass(TICK_MS);
    faults.outages.checkBrokers();
    for (const run of runs) await run.tick?.();
  }
  enter(world, "healing");
  for (const run of runs) run.stop?.();
  faults.outages.end();
  network.late.releaseAll();
}

function enter(world: World, phase: Phase): void {
  world.phase = phase;
  world.cluster.note(`phase: ${phase}`);
}
