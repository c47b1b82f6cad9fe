import type { Dice } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { weighted } from "../faults/fault-list.ts";
import { operate } from "../faults/operator.ts";
import type { ClientProcess } from "../runner/client-process.ts";
import type { Plan, Simulation, WorkloadRun } from "../runner/simulation.ts";
import { ACCEPTS_EVERY_LOSS, COMPACTED } from "../runner/world.ts";
import { checkStreams } from "./check-streams.ts";
import { compareIndexes, logStartsOf, unsettled } from "./compare-indexes.ts";
import { EntityWriter } from "./entity-writer.ts";
import { writeIds } from "./id-writer.ts";
import { ENTITIES, HOOKS, replayed, type StreamEvent } from "./stream-history.ts";
import {
  actorOf,
  INDEX_COVERED,
  INDEX_FAULTS,
  limitIndexes,
  pause,
  STEPS,
  TICK_MS,
} from "./stream-actors.ts";

const COVERED = [
  "appended",
  "read",
  "conflict",
  "deleted",
  "known",
  "refused",
  "deleted records",
  "sent",
  "duplicate id",
  "round of compaction",
  "copy adopted",
  "index made again",
  "index built under load",
  ...INDEX_COVERED,
];
const [PROCESS_COUNT, WRITERS_PER_PROCESS] = [2, 16];
const TIMEOUT_MS = 1_500;
const WINDOW = { "message.id.window.ms": "3600000" };
const INDEXED = { "index.keys": "true", ...ACCEPTS_EVERY_LOSS };

interface Shape {
  /** With `ids`, the entities have a window of ids, and the topic of ids is there. */
  readonly variant: "ids" | "trims" | "compacts";
  readonly stormMs: number;
  isIndexed: boolean;
}

/** Entities and message ids have a consistent history, and each replica's index agrees with it. */
export function streamsPreset(dice: Dice): Plan {
  const variant = dice.pick(["ids", "ids", "trims", "compacts"]);
  // Compaction needs sealed segments, and several rounds to remove a tombstone.
  const stormMs = variant === "compacts" ? 3_000 : dice.pick([750, 750, 1_500]);
  const [isIndexed, hasSpare] = [!dice.oneIn(5), dice.oneIn(4)];
  const trims = dice.oneIn(2) && { "retention.ms": "500" };
  const config = {
    ...(isIndexed && INDEXED),
    ...{ ids: WINDOW, compacts: COMPACTED, trims }[variant],
  };
  const hooks = variant === "ids" ? [{ name: HOOKS, partitionCount: 1, config: WINDOW }] : [];
  return {
    hasSpare,
    topics: [{ name: ENTITIES, partitionCount: 2, config, deletable: "records" }, ...hooks],
    workloads: [{ open: (simulation) => openStreams(simulation, { variant, stormMs, isIndexed }) }],
    faults: weighted({ ...INDEX_FAULTS, move: hasSpare && 20 }),
    steps: STEPS,
    lateOdds: dice.pick([12, 40]),
    stormMs,
    covered: COVERED,
  };
}

function openStreams(simulation: Simulation, shape: Shape): WorkloadRun {
  const { world, faults, ending } = simulation;
  const { cluster, coverage, dice } = world;
  const [hasIds, isCompacted] = [shape.variant === "ids", shape.variant === "compacts"];
  const history: StreamEvent[] = [];
  const record = (event: StreamEvent): void => {
    history.push(event);
    if (event.type !== "deleting") coverage.add(event.type);
    if (event.type === "sent" && event.duplicate) coverage.add("duplicate id");
  };
  const plan = { hasIds, deletes: dice.oneIn(2), deliveryTimeoutMs: TIMEOUT_MS };
  const idCount = (): number => 4 + Math.floor(history.length / 8);
  const idPlan = { timeoutMs: TIMEOUT_MS, hasTransactions: dice.oneIn(3), idCount };
  const write = async (process: ClientProcess): Promise<void> => {
    // A writer acts once or twice, however long the faults last.
    const actor = actorOf(process, shape.stormMs - TICK_MS, record);
    const writers = Array.from({ length: WRITERS_PER_PROCESS }, () =>
      new EntityWriter(actor, plan).run(),
    );
    const sender = { ...actor, pause: () => pause(process, shape.stormMs / 3) };
    await Promise.all([...writers, ...(hasIds ? [writeIds(sender, idPlan)] : [])]);
  };
  const turnIndexOn = (): void =>
    operate(world, async ({ topics }) => {
      if (shape.isIndexed) return;
      await topics.alterConfig({ name: ENTITIES, set: INDEXED, reset: [], isDryRun: false }, CALL);
      shape.isIndexed = true;
      if (world.isStormy) coverage.add("index built under load");
    });
  limitIndexes(world, [6, 12, 24]);
  for (let at = 0; at < PROCESS_COUNT; at++) simulation.writer(`writers-${at}`, write);
  return {
    tick: () => {
      if (dice.oneIn(4)) turnIndexOn();
      if (shape.variant === "trims" && dice.oneIn(10)) faults.strike("deleted records");
    },
    check: () => {
      const log = simulation.process("judge").sdk();
      return ending.reach(async () => {
        turnIndexOn();
        const problems = [...unsettled(cluster), ...ending.unstable(HOOKS)];
        if (problems.length > 0) return problems;
        const hooks = hasIds ? await replayed(log, HOOKS) : [];
        const entities = await replayed(log, ENTITIES);
        const trims = world.deletions.flatMap(({ partition, offset, doneMs: atMs }) =>
          atMs === undefined ? [] : ({ type: "trimmed", partition, offset, atMs } as const),
        );
        const remains = { entities, hooks, logStarts: logStartsOf(cluster), isCompacted };
        checkStreams([...history, ...trims], remains);
        await compareIndexes(cluster, entities, isCompacted);
        return [];
      });
    },
  };
}
