import { setTimeout as delay } from "node:timers/promises";
import { chosen } from "../../../scripts/tool-options.ts";
import { judge } from "./judge.ts";
import { Observer } from "./observer.ts";
import { javaFolder } from "../pipelines/programs.ts";
import type { Load, Preset, Run } from "../run.ts";
import { type ClientLibrary, PARTITIONS, TOPIC } from "./client-library.ts";
import { grpcCarrier } from "./grpc-carrier.ts";
import { HeldRequests } from "./held-requests.ts";
import { History } from "./history.ts";
import { JavaAgent, javaLibrary } from "./java-library.ts";
import { kafkaCarrier } from "./kafka-carrier.ts";
import { kafkajsLibrary } from "./kafkajs-library.ts";
import { sdkLibrary } from "./sdk-library.ts";
import type { Stage } from "./stage.ts";
import { Writer } from "./writer.ts";

const SETTINGS = {
  "raft.election.ms": 600,
  "raft.heartbeat.ms": 100,
  "groups.topic.num.partitions": 3,
  "group.initial.rebalance.delay.ms": 0,
};
const WRITERS_PER_LIBRARY = 3;
/** A run goes on until each client has done at least so much, and fails if it does not get there. */
const LEAST = { committed: 30, aborted: 5, fenced: 1 };
const CALM_MS = 400;

export const transactions: Preset = async (_dice, { clients = "sdk,kafkajs" }) => {
  const names = chosen(["sdk", "kafkajs", "java"], clients.split(","));
  const agent = names.includes("java") && new JavaAgent(await javaFolder());
  const held = new HeldRequests();
  return {
    settings: SETTINGS,
    carriers: { external: grpcCarrier(held), kafka: kafkaCarrier(held) },
    faults: ["kill", "kill of all", "freeze", "isolation", "cut link", "cut clients"],
    // A fault mostly outlasts an election, and often the clients' timeouts.
    durationsMs: [600, 1_000, 1_400, 1_800],
    open: (run) =>
      open(run, held, [
        ...(names.includes("sdk") ? [sdkLibrary(run.network.addresses.external)] : []),
        ...(names.includes("kafkajs") ? [kafkajsLibrary(run.network.addresses.kafka)] : []),
        ...(agent ? [javaLibrary(agent, run.network.addresses.kafka)] : []),
      ]),
  };
};

async function open(run: Run, held: HeldRequests, libraries: ClientLibrary[]): Promise<Load> {
  const history = new History((line) => run.note(line));
  const observer = new Observer(run);
  const stage = { run, held, observer, history, random: run.random };
  const writers = libraries.flatMap((library) =>
    Array.from({ length: WRITERS_PER_LIBRARY }, (_, at) => {
      return new Writer(stage, library, `${library.name}-w${at + 1}`);
    }),
  );
  const counted = (what: string, least = history.countOf(what) + 1): Promise<void> =>
    run.until(`it has ${least} times "${what}"`, () => history.countOf(what) >= least);
  const allCommit = () => Promise.all(libraries.map(({ name }) => counted(`${name} committed`)));
  await run.client.admin().createTopic({ name: TOPIC, partitions: PARTITIONS });
  const readers = await Promise.all(libraries.map((library) => startReader(history, library)));
  const writing = Promise.all(writers.map((writer) => writer.run()));
  await allCommit();
  return {
    topics: [TOPIC],
    round: async (strike) => {
      await delay(CALM_MS).then(strike).then(allCommit);
    },
    async check() {
      for (const { name, requestKinds } of libraries) {
        for (const [what, least] of Object.entries(LEAST)) await counted(`${name} ${what}`, least);
        for (const kind of requestKinds) {
          await counted(`${name} late ${kind}`, 1);
          run.count("Faults", "late request", history.countOf(`${name} late ${kind}`));
        }
      }
      for (const writer of writers) writer.stop();
      await writing;
      await finish(stage, readers);
      for (const { name } of libraries)
        run.count("Checked", `atomic commits of ${name}`, history.countOf(`${name} committed`));
      return { "records read, none aborted, skipped or doubled": judge(history.events).read };
    },
  };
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
    await stage.run.until(`${name} gets to the last record`, () =>
      stored.every(({ partition, offset }) => reached(partition) > offset),
    );
  }
}
