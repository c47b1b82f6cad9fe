// Brokers are far from each other and the client is near all of them, so simulated time counts the
// round trips between brokers. The README of packages/cores/transactions says what each one is for.
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, onTestFinished, test } from "vitest";
import { CALL } from "../../kit/simulation/changing-cluster.ts";
import { ClientNetwork } from "../../kit/simulation/runner/client-network.ts";
import { ClientProcess } from "../../kit/simulation/runner/client-process.ts";
import { SecondProtocol } from "../../kit/simulation/transactions/second-protocol.ts";
import { World } from "../../kit/simulation/runner/world.ts";

const ROUND_TRIP_MS = 140;
/** Each broker leads one of them. */
const PARTITIONS = [0, 1, 2];
const RECORDS = PARTITIONS.map((partition) => ({ topic: "events", partition, value: "paid" }));
const WARM_UP_COUNT = 2;
const MEASURED_COUNT = 5;

async function setUp() {
  const world = new World(1);
  const { cluster, kernel } = world;
  onTestFinished(() => cluster[Symbol.dispose]());
  await cluster.start(1, 2, 3);
  const { topics, transactions } = cluster.services;
  for (const name of ["input", "events"]) {
    const topic = { name, partitionCount: PARTITIONS.length, config: {}, isDryRun: false };
    await cluster.settled(topics.create(topic, CALL));
  }
  await cluster.settled(transactions.findCoordinator("any", CALL));
  const process = new ClientProcess(world, new ClientNetwork(world), "billing");
  // The simulator shuffles the tasks of a turn, which would split one Add in two. Node does not.
  process.node.timers.endOfTurn = (task) => kernel.schedule(0, task, { order: "first" });
  cluster.network.detour = (_from, _to, _message, deliver) => {
    kernel.schedule(ROUND_TRIP_MS / 2, deliver);
    return true;
  };
  /** The mean of consecutive calls, to the nearest half, since the client's calls add a little. */
  const roundTripsOf = async (transact: () => Promise<unknown>) => {
    const repeat = async (count: number) => {
      for (let done = 0; done < count; done++) await transact();
      return world.nowMs;
    };
    const measure = async () => {
      const startMs = await repeat(WARM_UP_COUNT);
      return ((await repeat(MEASURED_COUNT)) - startMs) / MEASURED_COUNT;
    };
    const meanMs = await cluster.settled(measure());
    return Math.round((2 * meanMs) / ROUND_TRIP_MS) / 2;
  };
  return { world, cluster, process, roundTripsOf };
}

test("a transaction takes 4 round trips on its coordinator's broker, and 5.5 on others", async () => {
  const { process, roundTripsOf } = await setUp();
  const producer = process.sdk().producer();
  const sending = (records: typeof RECORDS) => () =>
    producer.transaction((tx) => Promise.all(records.map((record) => tx.send(record))));
  const counts = [];
  for (const record of RECORDS) counts.push(await roundTripsOf(sending([record])));
  expect(await roundTripsOf(sending(RECORDS))).toBe(5.5);
  expect(counts.toSorted((a, b) => a - b)).toEqual([4, 5.5, 5.5]);
});

test("a producer's first transaction takes 7 round trips", async () => {
  const { cluster, process, roundTripsOf } = await setUp();
  const client = process.sdk();
  const producers = Array.from({ length: WARM_UP_COUNT + MEASURED_COUNT }, () => client.producer());
  await cluster.settled(Promise.all(producers.map((producer) => producer.initTransactions())));
  const transact = () =>
    producers.pop()!.transaction((tx) => Promise.all(RECORDS.map((record) => tx.send(record))));
  expect(await roundTripsOf(transact)).toBe(7);
});

test("the offsets of a transform add no round trip", async () => {
  const { world, cluster, process, roundTripsOf } = await setUp();
  const client = process.sdk();
  const producer = client.producer();
  const feed = () => producer.send({ topic: "input", partition: 0, value: "ordered" });
  let onCommitted = () => {};
  world.onStep(({ name }) => {
    // The next input arrives during the commit, so the transform never waits for it.
    if (name === "endTransaction") world.spawn(feed());
    if (name === "endTransaction answered") onCommitted();
  });
  await cluster.settled(feed());
  const consumer = client.consumer({ group: "billing", topics: ["input"], fromBeginning: true });
  world.spawn(consumer.transform({ handler: () => RECORDS }));
  const nextCommit = () =>
    new Promise<void>((resolve) => {
      onCommitted = resolve;
    });
  expect(await roundTripsOf(nextCommit)).toBe(5.5);
});

test("a transaction of Kafka's second protocol takes 6 round trips", async () => {
  const { cluster, process, roundTripsOf } = await setUp();
  const protocol = new SecondProtocol(process);
  const init = { transactionalId: process.name, timeoutMs: 10_000 };
  let instance: { producerId: number; epoch: number } = await cluster.settled(
    process.askServices("coordinator", {
      step: "initTransactions",
      work: ({ transactions }) => transactions.init(init, CALL),
    }),
  );
  const append = (partition: number) => {
    const { producerId, epoch: producerEpoch } = instance;
    const fields = { producerId, producerEpoch, baseSequence: 0, isTransactional: true };
    const builder = new BatchBuilder(fields);
    builder.append({ key: null, value: null, timestampMs: 1_000 });
    return protocol.append({ topic: "events", partition, batch: builder.build() });
  };
  const transact = async () => {
    await Promise.all(PARTITIONS.map(append));
    instance = await protocol.end(instance, "committed");
  };
  expect(await roundTripsOf(transact)).toBe(6);
});
