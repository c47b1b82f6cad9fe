import { type Dice, SimulationFailure } from "@stratalog/simulator";
import "../../setup/buffer-pools.ts";
import type { SimulationReport } from "../runner/run-simulation.ts";
import { World } from "../runner/world.ts";
import { type EventName, EVENTS, MONTHS_MS } from "./events.ts";
import { Scene } from "./scene.ts";
import { DAY_MS, HOUR_MS } from "./topic-model.ts";
import { Year } from "./year.ts";

const YEAR_MS = 365 * DAY_MS;
const EVENT_NAMES = Object.keys(EVENTS) as readonly EventName[];
/** Every year has each event once, and these a second time. */
const REPEATED: readonly EventName[] = ["changed retention", "new partition"];
/** The default, because heartbeats cost more than anything else that an idle service does. */
const SETTINGS = ["group.heartbeat.interval.ms=5000"];
export const YEAR_COVERED = [
  ...EVENT_NAMES,
  "accepted command",
  "refused command",
  "grown topic",
  "scheduled job",
  "deleted record",
  "expired tombstone",
  "start",
  "start refused for a lost record: deleted record",
  "start refused for a lost record: expired tombstone",
];

/**
 * Takes a service with every kind of reader through a year of ordinary events, all drawn from one
 * seed. Throws `SimulationFailure` if a state is wrong, or if a start fails although the records
 * that it needs are there.
 */
export async function runYear(seed: number): Promise<SimulationReport> {
  const world = new World(seed, { founders: 1, settings: SETTINGS, covered: YEAR_COVERED });
  world.phase = "year";
  using cluster = world.cluster;
  try {
    for (const machine of cluster.machines) machine.hasTinyFiles = false;
    await cluster.start(...cluster.machines.map(({ id }) => id));
    await live(new Year(new Scene(world)));
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const { kernel, nowMs, coverage } = world;
  return { eventCount: kernel.eventCount, simulatedMs: nowMs, covered: coverage.counts };
}

async function live(year: Year): Promise<void> {
  const { scene } = year;
  const { world, dice } = scene;
  const events = shuffled([...EVENT_NAMES, ...REPEATED], dice);
  await year.start();
  const shareMs = (YEAR_MS - MONTHS_MS) / events.length;
  for (const name of events) {
    // The odd hours keep records from reaching a limit of whole days just while the service starts.
    await year.pass(shareMs + dice.below(12 * HOUR_MS));
    scene.count(name);
    await EVENTS[name](year);
    await year.restart();
  }
  for (const topic of scene.topics.values()) {
    const losses = await world.cluster.settled(scene.losses(topic));
    for (const loss of losses.values()) world.coverage.add(loss);
  }
}

function shuffled<T>(items: readonly T[], dice: Dice): readonly T[] {
  const result: T[] = [];
  for (const item of items) result.splice(dice.below(result.length + 1), 0, item);
  return result;
}
