import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom } from "@stratalog/base";
import { eventually } from "../../../test/kit/waits/eventually.ts";
import { ProcessCluster } from "../../../test/kit/clusters/process-cluster.ts";
import { QUICK_STRATA } from "../../../test/kit/strata/strata-program.ts";
import { judge, keepEvidence } from "../evidence.ts";
import { Network } from "../network/network.ts";
import { Observer } from "../observer.ts";
import { type ClientLibrary, PARTITIONS, TOPIC } from "./client-library.ts";
import { ELECTION_MS, Faults } from "./faults.ts";
import { History } from "./history.ts";
import type { Stage } from "./stage.ts";
import { Writer } from "./writer.ts";

const SETTINGS = {
  "raft.election.ms": ELECTION_MS,
  "raft.heartbeat.ms": 100,
  "groups.topic.num.partitions": 3,
  "group.initial.rebalance.delay.ms": 0,
  // Leaderships go back to a broker after its fault, so coordinators also move without one.
  "leader.rebalance.delay.ms": 1_000,
};
const WRITERS_PER_LIBRARY = 3;
/** A run goes on until each client has done at least so much, and fails if it does not get there. */
const LEAST = { committed: 30, aborted: 5, fenced: 1 };
const CALM_MS = 400;

/** One run on a cluster of its own. Resolves with its counts; rejects when a claim does not hold. */
export async function runHistory(
  seed: number,
  librariesOf: (network: Network) => readonly ClientLibrary[],
): Promise<string> {
  await using cluster = await ProcessCluster.create({ brokers: 3, settings: SETTINGS });
  using network = new Network();
  await network.surround(cluster);
  for (const broker of cluster.brokers) broker.program = QUICK_STRATA;
  await using observer = new Observer(cluster.addresses);
  const [history, random] = [new History(), new SeededRandom(seed)];
  const faults = new Faults(cluster, network, random.fork("faults"));
  const stage = { network, observer, faults, history, random };
  const libraries = librariesOf(network);
  const writers = libraries.flatMap((library) =>
    Array.from({ length: WRITERS_PER_LIBRARY }, (_, at) => {
      return new Writer(stage, library, `${library.name}-w${at + 1}`);
    }),
  );
  try {
    await cluster.startAll();
    await observer.client.admin().createTopic({ name: TOPIC, partitions: PARTITIONS });
    const readers = await Promise.all(libraries.map((library) => startReader(history, library)));
    const writing = Promise.all(writers.map((writer) => writer.run()));
    const longestMs = await Promise.race([strike(stage, libraries), writing.then(() => 0)]);
    for (const writer of writers) writer.stop();
    await writing;
    await finish(stage, readers);
    const { read, unknownCommitted } = judge(history.events);
    return [
      `${history.countOf("fault")} faults, commits again within ${(longestMs / 1_000).toFixed(1)} s;` +
        ` ${read} records read; ${unknownCommitted} unknown outcomes were commits`,
      ...libraries.map((library) => `  ${summaryOf(history, library)}`),
    ].join("\n");
  } catch (error) {
    await keepEvidence(`seed-${seed}`, cluster, [await observer.state(TOPIC), ...history.diary]);
    throw error;
  } finally {
    for (const writer of writers) writer[Symbol.dispose]();
    await Promise.all(libraries.map((library) => library[Symbol.asyncDispose]()));
  }
}

interface Reader {
  readonly name: string;
  /** The offset after the last record that it got, by partition. Throws when the reader has failed. */
  readonly reached: (partition: number) => number;
}

async function startReader(history: History, library: ClientLibrary): Promise<Reader> {
  const reader = `${library.name}-reader`;
  const reached = new Map<number, number>();
  let failure: Error | undefined;
  const seekAll = (to: { offset?: number }): void => {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      history.add({ type: "seek", reader, topic: TOPIC, partition, ...to });
    }
  };
  seekAll({ offset: 0 });
  await library.read({
    onRecord(partition, offset, value) {
      const atMs = performance.now();
      history.add({ type: "read", reader, topic: TOPIC, partition, offset, value, atMs });
      reached.set(partition, offset + 1);
    },
    onRebalance: () => seekAll({}),
    onFailure: (error) => void (failure = error),
  });
  return {
    name: reader,
    reached(partition) {
      if (failure !== undefined) throw new Error(`${reader} has failed`, { cause: failure });
      return reached.get(partition) ?? 0;
    },
  };
}

/** Resolves with the longest time from the end of a fault until each client had committed again. */
async function strike({ faults, history }: Stage, libraries: readonly ClientLibrary[]) {
  const allCommit = async (when: string): Promise<number> => {
    const startMs = performance.now();
    const waits = libraries.map(({ name }) => {
      const before = history.countOf(`${name} committed`);
      const hasMore = (): boolean => history.countOf(`${name} committed`) > before;
      return eventually(`${name} commits ${when}`, hasMore);
    });
    await Promise.all(waits);
    return performance.now() - startMs;
  };
  await allCommit("at all");
  let longestMs = 0;
  for (const { name, brokerId, strike } of faults.plan()) {
    await delay(CALM_MS);
    history.note("fault", { name, brokerId });
    await strike();
    history.note("mended");
    longestMs = Math.max(longestMs, await allCommit(`after the ${name}`));
  }
  for (const { name, requestKinds } of libraries) {
    const late = requestKinds.map((kind) => [`late ${kind}`, 1] as const);
    for (const [what, least] of [...Object.entries(LEAST), ...late]) {
      const isEnough = (): boolean => history.countOf(`${name} ${what}`) >= least;
      await eventually(`${name} has ${least} times "${what}"`, isEnough);
    }
  }
  return longestMs;
}

/** Waits until nothing is open or pending and the readers have it all, and notes what is stored. */
async function finish(stage: Stage, readers: readonly Reader[]) {
  const { observer, history } = stage;
  const ids = history.events.flatMap((one) => (one.type === "started" ? one.transactionalId : []));
  await observer.settled(TOPIC, ids);
  for (const group of new Set(ids)) {
    const [offset = -1] = await observer.positions(group, TOPIC, [0]);
    history.add({ type: "position", group, topic: TOPIC, partition: 0, offset });
  }
  const stored = await observer.stored(TOPIC);
  for (const event of stored) history.add(event);
  for (const { name, reached } of readers) {
    await eventually(`${name} gets to the last record`, () =>
      stored.every(({ partition, offset }) => reached(partition) > offset),
    );
  }
}

function summaryOf(history: History, { name, requestKinds }: ClientLibrary): string {
  const counted = (what: string): string => `${history.countOf(`${name} ${what}`)} ${what}`;
  const ends = ["committed", "aborted", "unknown", "fenced", "lost answer"].map(counted);
  const late = requestKinds.map((kind) => `${history.countOf(`${name} late ${kind}`)} ${kind}`);
  return `${name.padEnd(8)}${ends.join(", ")}; late: ${late.join(", ")}`;
}
