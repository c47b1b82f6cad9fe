import { CodedError } from "@stratalog/base";
import { ANONYMOUS } from "@stratalog/services";
import { type Dice, must, SimulationFailure } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { ClientNetwork } from "../transactions/client-network.ts";
import { ClientProcess } from "../transactions/client-process.ts";
import { ClientSlot } from "../transactions/client-slot.ts";
import { Coverage } from "../transactions/coverage.ts";
import { Ending } from "../transactions/ending.ts";
import { Faults } from "../transactions/faults.ts";
import type { TransactionRunReport } from "../transactions/transaction-run.ts";
import { World } from "../transactions/world.ts";
import { checkStreams } from "./check-streams.ts";
import { compareIndexes, logStartsOf, unsettled } from "./compare-indexes.ts";
import { EntityWriter } from "./entity-writer.ts";
import { writeIds } from "./id-writer.ts";
import { FILE_STEPS, IndexDisks } from "./index-disks.ts";
import { type Actor, ENTITIES, HOOKS, replayed, type StreamEvent } from "./stream-history.ts";

const COVERED = [
  ...(["appended", "read", "conflict", "deleted", "known", "refused", "trimmed"] as const),
  ...(["sent", "duplicate id", "round of compaction", "copy adopted"] as const),
  ...(["index made again", "index built under load"] as const),
  ...FILE_STEPS,
] as const;
const STEPS = ["read", "read answered", "batch", "batch answered", ...FILE_STEPS];
/** The lines of a broker's log that count, by their beginning. */
const LINES = {
  "compacted a log": "round of compaction",
  "copied a replica's segments": "copy adopted",
  "a file of the key index is damaged": "index made again",
} as const;

const [PROCESS_COUNT, WRITERS_PER_PROCESS] = [2, 16];
/** Writers wake at multiples of it, and so together. */
const TICK_MS = 150;
const EVENTS_MAX = 300_000;
const TIMEOUT_MS = 1_500;
const WINDOW = { "message.id.window.ms": "3600000" };
const COMPACTED = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

/**
 * Whole brokers and the SDK update entities and send message ids through faults, all drawn from one
 * seed. Throws `SimulationFailure` when the history or an index is wrong, or something hangs.
 */
export async function runStreams(seed: number): Promise<TransactionRunReport> {
  const run = new StreamRun(seed);
  const { world, coverage } = run;
  using cluster = world.cluster;
  try {
    await run.prepare();
    await run.judge(await run.storm());
  } catch (error) {
    throw new SimulationFailure(seed, cluster.lines, error);
  }
  const ofFaults = [...world.coverage.counts].filter(([, count]) => count > 0);
  const covered = new Map([...coverage.counts, ...ofFaults]);
  return { eventCount: world.kernel.eventCount, simulatedMs: world.nowMs, covered };
}

function shapeOf(dice: Dice) {
  const variant = dice.pick(["plain", "plain", "trims", "compacts"]);
  const compacts = variant === "compacts";
  // Compaction needs sealed segments, and several rounds to remove a tombstone.
  const stormMs = compacts ? 3_000 : dice.pick([750, 750, 1_500]);
  return { trims: variant === "trims", compacts, stormMs, lateOdds: dice.pick([12, 40]) };
}

class StreamRun {
  readonly world: World;
  readonly coverage = new Coverage(COVERED);
  readonly #history: StreamEvent[] = [];
  readonly #disks: IndexDisks;
  readonly #network: ClientNetwork;
  /** Whether the entities have a window of ids, and the topic of ids is there. */
  readonly #hasIds: boolean;
  #isIndexed: boolean;

  constructor(seed: number) {
    const world = new World(seed, shapeOf);
    this.world = world;
    world.kernel.onEvent = () => must(world.kernel.eventCount < EVENTS_MAX, "something spins");
    this.#disks = new IndexDisks(world, (step) => this.coverage.add(step));
    this.#network = new ClientNetwork(world);
    this.#hasIds = !world.shape.trims && !world.shape.compacts;
    this.#isIndexed = !world.dice.oneIn(5);
  }

  async prepare(): Promise<void> {
    const { cluster, shape, topics, dice } = this.world;
    for (const machine of cluster.machines) {
      const { onLine } = machine;
      machine.indexLimits = { tableRows: dice.pick([6, 12, 24]), cacheBytes: 4_096 };
      machine.onDebugLine = (message) => this.#count(message);
      machine.onLine = (fields, message) => {
        onLine?.(fields, message);
        this.#count(message);
      };
    }
    await cluster.start(...cluster.machines.map(({ id }) => id));
    if (this.#hasIds) topics.set(HOOKS, 1);
    const entities = {
      ...(this.#isIndexed && { "index.keys": "true" }),
      ...(this.#hasIds && WINDOW),
      ...(shape.compacts && COMPACTED),
      ...(shape.trims && dice.oneIn(2) && { "retention.ms": "500" }),
    };
    const created = Array.from(topics, ([name, partitionCount]) => {
      const config = name === HOOKS ? WINDOW : entities;
      return cluster.services.topics.create(
        { name, partitionCount, config, isDryRun: false },
        CALL,
      );
    });
    await cluster.settled(Promise.all(created));
  }

  async storm(): Promise<Ending> {
    const { world } = this;
    const { cluster, shape, dice } = world;
    const clients = this.#clients();
    const faults = new Faults(world, this.#network, clients, {
      steps: STEPS,
      strikes: {
        "damaged run": (broker) => this.#disks.damage(broker),
        "stalled index": (broker) => this.#disks.stall(broker),
      },
    });
    world.isStormy = true;
    for (const client of clients) client.start();
    faults.aim();
    for (let passedMs = 0; passedMs < shape.stormMs; passedMs += TICK_MS) {
      await cluster.pass(TICK_MS);
      faults.checkBrokers();
      if (dice.oneIn(3)) this.#operate(() => this.#turnIndexOn());
      if (shape.trims && dice.oneIn(3)) this.#operate(() => this.#trim());
    }
    world.isStormy = false;
    cluster.note("the faults end");
    faults.cure();
    this.#network.late.releaseAll();
    const ending = new Ending(world, () => faults.checkBrokers());
    await ending.reach(() => [
      ...cluster.machines.flatMap(({ id, isReady }) =>
        isReady ? [] : `broker ${id} is not ready`,
      ),
      ...clients.flatMap(({ name, isRunning }) => (isRunning ? `${name} hangs` : [])),
    ]);
    return ending;
  }

  async judge(ending: Ending): Promise<void> {
    const { cluster, shape } = this.world;
    const log = new ClientProcess(this.world, this.#network, "judge").sdk();
    await ending.reach(async () => {
      this.#operate(() => this.#turnIndexOn());
      const problems = [...unsettled(cluster), ...(this.#hasIds ? ending.unstable(HOOKS) : [])];
      if (problems.length > 0) return problems;
      const hooks = this.#hasIds ? await replayed(log, HOOKS) : [];
      const entities = await replayed(log, ENTITIES);
      const remains = { logStarts: logStartsOf(cluster), isCompacted: shape.compacts };
      checkStreams(this.#history, { entities, hooks, ...remains });
      await compareIndexes(cluster, entities, shape.compacts);
      return [];
    });
  }

  #clients(): readonly ClientSlot[] {
    const { world } = this;
    const { dice, shape } = world;
    const plan = { hasIds: this.#hasIds, deletes: dice.oneIn(2), deliveryTimeoutMs: TIMEOUT_MS };
    const idCount = (): number => 4 + Math.floor(this.#history.length / 8);
    const idPlan = { timeoutMs: TIMEOUT_MS, hasTransactions: dice.oneIn(3), idCount };
    const program = async (process: ClientProcess): Promise<void> => {
      // A writer has a turn or two, however long the faults last.
      const actor = this.#actorOf(process, shape.stormMs - TICK_MS);
      const writers = Array.from({ length: WRITERS_PER_PROCESS }, () =>
        new EntityWriter(actor, plan).run(),
      );
      const sender = { ...actor, pause: () => this.#pause(process, shape.stormMs / 3) };
      await Promise.all([...writers, ...(this.#hasIds ? [writeIds(sender, idPlan)] : [])]);
    };
    return Array.from({ length: PROCESS_COUNT }, (_, at) => {
      return new ClientSlot(world, this.#network, `writers-${at}`, program);
    });
  }

  #actorOf(process: ClientProcess, pauseMsMax: number): Actor {
    const { world } = this;
    return {
      log: process.sdk(),
      dice: world.dice,
      nowMs: () => world.nowMs,
      newName: () => `${process.instance}/${world.next()}`,
      pause: () => this.#pause(process, pauseMsMax),
      record: (event) => this.#record(event),
    };
  }

  async #pause(process: ClientProcess, pauseMsMax: number): Promise<boolean> {
    const { world } = this;
    for (let count = world.dice.below(Math.ceil(pauseMsMax / TICK_MS)); count >= 0; count--) {
      if (world.isStormy) await process.sleep(TICK_MS - (world.nowMs % TICK_MS) + 0.01);
    }
    return world.isStormy;
  }

  #record(event: StreamEvent): void {
    this.#history.push(event);
    if (event.type !== "deleting") this.coverage.add(event.type);
    if (event.type === "sent" && event.duplicate) this.coverage.add("duplicate id");
    this.world.cluster.note(JSON.stringify(event));
  }

  #count(message: string): void {
    for (const [start, name] of Object.entries(LINES)) {
      if (message.startsWith(start)) this.coverage.add(name);
    }
  }

  /** An operator's call, which may be refused. */
  #operate(call: () => Promise<void>): void {
    if (this.world.cluster.serving.length === 0) return;
    const work = call().catch((error: unknown) => {
      if (!CodedError.is(error) || error.code === "INTERNAL") throw error;
    });
    this.world.spawn(work);
  }

  async #turnIndexOn(): Promise<void> {
    if (this.#isIndexed) return;
    const change = { name: ENTITIES, set: { "index.keys": "true" }, reset: [], isDryRun: false };
    await this.world.cluster.services.topics.alterConfig(change, CALL);
    this.#isIndexed = true;
    if (this.world.isStormy) this.coverage.add("index built under load");
  }

  async #trim(): Promise<void> {
    const { cluster, dice } = this.world;
    const place = { topic: ENTITIES, partition: dice.below(2) };
    const replica = dice.pick(cluster.serving).services?.finder.find(place, "fetch", ANONYMOUS);
    if (replica === undefined) return;
    const offset = dice.below(replica.highWatermark + 1);
    await replica.deleteRecords({ before: offset, timeoutMs: TIMEOUT_MS });
    this.#record({ type: "trimmed", partition: place.partition, offset, atMs: this.world.nowMs });
  }
}
