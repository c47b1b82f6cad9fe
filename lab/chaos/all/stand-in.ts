import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { Dice } from "@stratalog/simulator";
import {
  type ClientProcess,
  endAfter,
} from "../../../test/kit/simulation/runner/client-process.ts";
import { Coverage } from "../../../test/kit/simulation/runner/coverage.ts";
import type { Simulation } from "../../../test/kit/simulation/runner/simulation.ts";
import { type TopicPlan, World } from "../../../test/kit/simulation/runner/world.ts";
import type { Run } from "../run.ts";

type Program = (process: ClientProcess) => Promise<void>;

const RESTART_MS = 200;

/** The part of a `Simulation` that the shared workloads use, made of real clients, time and files. */
export function standIn(run: Run, topics: readonly TopicPlan[]) {
  const world = worldOf(run, topics);
  const starts: (() => Promise<unknown>)[] = [];
  /** The writers that have not ended. */
  const writers = new Set<string>();
  const process = (name: string, clients: Stratalog[] = []) => {
    const instance = `${name}.${world.next()}`;
    const warn = (_fields: object, text: string) => run.note(`${instance}: ${text}`);
    const logger: typeof silentLogger = { ...silentLogger, warn, child: () => logger };
    const sdk = (): Stratalog => {
      clients.push(connect({ brokers: run.network.addresses.external, logger }));
      return clients.at(-1)!;
    };
    return { world, name, instance, sdk, sleep } as unknown as ClientProcess;
  };
  const supervise = async (name: string, program: Program): Promise<never> => {
    for (const clients: Stratalog[] = []; ; await sleep(RESTART_MS)) {
      const instance = process(name, clients);
      await program(instance).catch((error: unknown) => endAfter(instance, error));
      await Promise.allSettled(clients.splice(0).map((log) => log.close({ timeoutMs: 0 })));
    }
  };
  const simulation = {
    world,
    process,
    faults: { rollback: { isPreparing: false } },
    ending: { reach: run.reach.bind(run), unstable: () => [] },
    reader: (name: string, program: Program) => starts.push(() => supervise(name, program)),
    writer: (name: string, program: Program) => {
      writers.add(name);
      starts.push(() => program(process(name)).then(() => writers.delete(name)));
    },
  } as unknown as Simulation;
  return { simulation, writers, startClients: () => starts.forEach((start) => void start()) };
}

function worldOf(run: Run, topics: readonly TopicPlan[]): World {
  let serial = 0;
  const world = {
    dice: new Dice(run.random.fork("actors")),
    coverage: new Coverage([]),
    topics: new Map(topics.map(({ name, partitionCount }) => [name, partitionCount])),
    deletions: [],
    kernel: { monotonicMs: () => performance.now() },
    next: () => ++serial,
    // An unhandled rejection ends the run.
    spawn: () => {},
    cluster: {
      machines: [],
      note: (text: string) => run.note(text),
      settled: (work: Promise<unknown>) => work,
      // So the ledger lets readers miss any record of a topic with retention.
      replicasOf: () => [{ hosted: { service: { logStartOffset: Infinity } } }],
    },
    // The search for erased records gets the brokers' files along with the archive's.
    bucket: { put: () => {}, objects: { [Symbol.iterator]: () => filesIn(run.options.directory) } },
  };
  return Object.setPrototypeOf(world, World.prototype) as World;
}

function* filesIn(folder: string): Generator<[path: string, bytes: Buffer]> {
  for (const entry of unlessGone(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) yield* filesIn(path);
    else if (entry.isFile() && !["ballast", "run.log"].includes(entry.name))
      yield [path, unlessGone(() => readFileSync(path)) ?? Buffer.of()];
  }
}

function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    return undefined;
  }
}
