import type { Stratalog } from "@stratalog/client";
import { must, SimulationFailure } from "@stratalog/simulator";
import { CALL } from "../changing-cluster.ts";
import { ClientNetwork } from "../runner/client-network.ts";
import { ClientProcess } from "../runner/client-process.ts";
import { ClientSlot } from "../runner/client-slot.ts";
import { Coverage } from "../runner/coverage.ts";
import { Ending } from "../runner/ending.ts";
import { Faults } from "../faults/faults.ts";
import type { TransactionRunReport } from "../transactions/transactions-preset.ts";
import type { World } from "../runner/world.ts";
import { FILE_STEPS, IndexDisks } from "./index-disks.ts";
import type { Actor } from "./stream-history.ts";

const STEPS = ["read", "read answered", "batch", "batch answered", ...FILE_STEPS];
/** The lines of a broker's log that count, by their beginning. */
const LINES = {
  "compacted a log": "round of compaction",
  "copied a replica's segments": "copy adopted",
  "a file of the key index is damaged": "index made again",
} as const;
/** Writers wake at multiples of it, and so together. */
export const TICK_MS = 150;
const EVENTS_MAX = 300_000;

/** Brokers with key indexes, the processes that write to them, and the faults that strike both. */
export class StreamStorm {
  readonly world: World;
  readonly coverage: Coverage<string>;
  readonly #disks: IndexDisks;
  readonly #network: ClientNetwork;

  /** `covered` names what must happen in a long series of runs. */
  constructor(world: World, covered: readonly string[]) {
    this.world = world;
    this.coverage = new Coverage([...covered, ...FILE_STEPS, "index deleted"]);
    world.kernel.onEvent = () => must(world.kernel.eventCount < EVENTS_MAX, "something spins");
    this.#disks = new IndexDisks(world, (step) => this.coverage.add(step));
    this.#network = new ClientNetwork(world);
  }

  /** Does a whole run, and stops the brokers. Throws `SimulationFailure`. */
  async report(seed: number, work: () => Promise<void>): Promise<TransactionRunReport> {
    const { world, coverage } = this;
    using cluster = world.cluster;
    try {
      await work();
    } catch (error) {
      throw new SimulationFailure(seed, cluster.lines, error);
    }
    const ofFaults = [...world.coverage.counts].filter(([, count]) => count > 0);
    const covered = new Map([...coverage.counts, ...ofFaults]);
    return { eventCount: world.kernel.eventCount, simulatedMs: world.nowMs, covered };
  }

  /**
   * Starts the brokers, and creates the world's topics with these settings. Each broker draws from
   * `tableRows` how many rows its indexes keep in memory.
   */
  async prepare(
    configs: Readonly<Record<string, Record<string, string>>>,
    tableRows: readonly number[],
  ): Promise<void> {
    const { cluster, topics, dice } = this.world;
    for (const machine of cluster.machines) {
      const { onLine } = machine;
      machine.indexLimits = { tableRows: dice.pick(tableRows), cacheBytes: 4_096 };
      machine.onDebugLine = (message) => this.#count(message);
      machine.onLine = (fields, message) => {
        onLine?.(fields, message);
        this.#count(message);
      };
    }
    await cluster.start(...cluster.machines.map(({ id }) => id));
    const created = Array.from(topics, ([name, partitionCount]) => {
      const config = configs[name] ?? {};
      return cluster.services.topics.create(
        { name, partitionCount, config, isDryRun: false },
        CALL,
      );
    });
    await cluster.settled(Promise.all(created));
  }

  /** Runs a program in several processes through the faults, and then until all have ended. */
  async run(
    processCount: number,
    program: (process: ClientProcess) => Promise<void>,
    onTick?: () => void,
  ): Promise<Ending> {
    const { world } = this;
    const { cluster, shape } = world;
    const clients = Array.from({ length: processCount }, (_, at) => {
      return new ClientSlot(world, this.#network, `writers-${at}`, program);
    });
    const faults: Faults = new Faults(world, this.#network, clients, {
      steps: STEPS,
      strikes: {
        "damaged run": (broker) => this.#disks.damage(broker),
        "stalled index": (broker) => this.#disks.stall(broker),
        "deleted index": ({ id }) => {
          faults.crash(id);
          world.spawn(this.#disks.delete(id));
        },
      },
    });
    world.isStormy = true;
    for (const client of clients) client.start();
    faults.aim();
    for (let passedMs = 0; passedMs < shape.stormMs; passedMs += TICK_MS) {
      await cluster.pass(TICK_MS);
      faults.checkBrokers();
      onTick?.();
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

  /** A client that no fault strikes. */
  judgeSdk(): Stratalog {
    return new ClientProcess(this.world, this.#network, "judge").sdk();
  }

  actorOf<Event>(
    process: ClientProcess,
    pauseMsMax: number,
    record: (event: Event) => void,
  ): Actor<Event> {
    const { world } = this;
    return {
      log: process.sdk(),
      dice: world.dice,
      nowMs: () => world.nowMs,
      newName: () => `${process.instance}/${world.next()}`,
      pause: () => this.pause(process, pauseMsMax),
      record: (event) => {
        world.cluster.note(JSON.stringify(event));
        record(event);
      },
    };
  }

  async pause(process: ClientProcess, pauseMsMax: number): Promise<boolean> {
    const { world } = this;
    for (let count = world.dice.below(Math.ceil(pauseMsMax / TICK_MS)); count >= 0; count--) {
      if (world.isStormy) await process.sleep(TICK_MS - (world.nowMs % TICK_MS) + 0.01);
    }
    return world.isStormy;
  }

  #count(message: string): void {
    for (const [start, name] of Object.entries(LINES)) {
      if (message.startsWith(start)) this.coverage.add(name);
    }
  }
}
