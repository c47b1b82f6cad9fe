import { encodeUtf8, present } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

const UPDATES = [
  ["a", "1"],
  ["b", "1"],
  ["a", null],
  ["b", "2"],
  ["b", "3"],
] as const;
const CONFIG = {
  "cleanup.policy": "compact",
  "max.compaction.lag.ms": "100",
  "delete.retention.ms": "0",
};

test("a tombstone waits for an absent replica, and later leaders know removed batches", async () => {
  const settings = ["log.cleaner.backoff.ms=200", "auto.replica.rebalance.enable=false"];
  using cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 1, settings });
  await cluster.start(1, 2, 3);
  await cluster.createTopic(CONFIG);
  const produce = (baseSequence: 0 | 1 | 2 | 3 | 4) =>
    cluster.retried(0, (leader) => {
      const [key, value] = UPDATES[baseSequence];
      const builder = new BatchBuilder({ producerId: 9, producerEpoch: 0, baseSequence });
      builder.append({ key: encodeUtf8(key), value: value && encodeUtf8(value), timestampMs: 1 });
      return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
    });
  const offsetsLater = async (): Promise<readonly number[]> => {
    await cluster.pass(5_000);
    const request = { offset: 0, maxBytes: 4_000, minBytes: 1, maxWaitMs: 0 };
    const { batches } = await cluster.retried(0, (leader) => leader.fetch(request));
    return batches.flatMap((batch) => [...decodeBatch(batch)].map(({ offset }) => offset));
  };
  await produce(0);
  expect(await offsetsLater()).toEqual([0]);
  cluster.crash(3);
  for (const sequence of [1, 2, 3, 4] as const) await produce(sequence);
  expect(await offsetsLater()).toEqual([2, 4]);
  await cluster.start(3, 4);
  for (const id of [3, 4]) {
    const move = { topic: "orders", partition: 0, brokers: [id, 1, 2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.reach(() => (cluster.leaderId(0) === id ? [] : [`broker ${id} does not lead`]));
    expect(await offsetsLater()).toEqual([4]);
    expect(await produce(3)).toMatchObject({ baseOffset: 3, duplicate: true });
  }
  expect(cluster.lines.filter((line) => line.includes("copied a replica's"))).toHaveLength(1);
});

test("the end of a transaction waits for an absent replica, and a copy needs none", async () => {
  const settings = ["log.cleaner.backoff.ms=200", "auto.replica.rebalance.enable=false"];
  using cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 1, settings });
  await cluster.start(1, 2, 3);
  await cluster.createTopic(CONFIG);
  const transactionalId = "changelog";
  const coordinatorId = await cluster.settled(
    cluster.services.transactions.findCoordinator(transactionalId, CALL),
  );
  const { transactions } = present(cluster.machine(coordinatorId).services, "services");
  const absentId = coordinatorId === 3 ? 2 : 3;
  const writer = await cluster.settled(
    transactions.init({ transactionalId, timeoutMs: 600_000 }, CALL),
  );
  let count = 0;
  const write = async (
    key: string,
    outcome: "committed" | "aborted",
    meanwhile = async () => {},
  ) => {
    const request = { ...writer, number: writer.number + count };
    const partitions = [{ topic: "orders", partitions: [0] }];
    await cluster.settled(transactions.add({ ...request, partitions, groupIds: [] }, CALL));
    const { producerId, epoch: producerEpoch } = writer;
    const builder = new BatchBuilder({
      producerId,
      producerEpoch,
      baseSequence: count++,
      isTransactional: true,
    });
    builder.append({ key: encodeUtf8(key), value: encodeUtf8(outcome), timestampMs: 1 });
    const batch = builder.build();
    await cluster.retried(0, (leader) => leader.produce({ batch, acks: "all", timeoutMs: 5_000 }));
    await meanwhile();
    await cluster.settled(transactions.end({ ...request, outcome }, CALL));
  };
  const stateLater = async () => {
    await cluster.pass(5_000);
    const request = { offset: 0, maxBytes: 4_000, isUncommitted: true };
    return cluster.retried(0, async (leader) => {
      const { batches, bounds } = await leader.read(request);
      const stored = batches.flatMap((batch) => [...decodeBatch(batch)].map((each) => each.offset));
      return [stored, bounds.stableOffset, leader.describe().abortedTransactionCount];
    });
  };
  const lead = async (id: number): Promise<void> => {
    const brokers = [id, ...[1, 2, 3].filter((each) => each !== absentId)];
    const move = { topic: "orders", partition: 0, brokers, isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.reach(() => (cluster.leaderId(0) === id ? [] : [`broker ${id} does not lead`]));
  };
  await write("a", "committed");
  await write("a", "aborted", async () => {
    await cluster.pass(2_000);
    cluster.crash(absentId);
  });
  await write("b", "committed");
  await write("b", "committed");
  expect(await stateLater()).toEqual([[0, 3], 4, 1]);
  await cluster.start(absentId, 4);
  for (const id of [absentId, 4]) {
    await lead(id);
    expect(await stateLater()).toEqual([[0, 3], 4, 0]);
  }
  expect(cluster.lines.filter((line) => line.includes("copied a replica's"))).not.toEqual([]);
});

test("a topic whose compaction is held is reported until it advances, and idle ones never", async () => {
  using cluster = new ChangingCluster({ seed: testSeed(), founders: 1, joiners: 0 });
  await cluster.start(1);
  const topics = {
    held: { ...CONFIG, "message.id.window.ms": "800000" },
    clean: CONFIG,
    small: { "cleanup.policy": "compact" },
  };
  for (const [name, config] of Object.entries(topics)) {
    const creation = { name, config, partitionCount: 1, isDryRun: false };
    await cluster.settled(cluster.services.topics.create(creation, CALL));
    await cluster.pass(1_000);
    const builder = new BatchBuilder();
    builder.append({ key: encodeUtf8("a"), value: null, timestampMs: 1 });
    const leader = cluster.services.finder.find(
      { topic: name, partition: 0 },
      "fetch",
      CALL.principal,
    );
    await cluster.settled(
      leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 }),
    );
  }
  const reportAfter = async (durationMs: number) => {
    await cluster.pass(durationMs);
    const metrics = await cluster.settled(cluster.machine(1).metricsText!());
    const count = Number(/^stratalog_compaction_stalled_logs\S* (\d+)/m.exec(metrics)?.[1]);
    return [count, ...cluster.services.cluster.replication(CALL).warnings];
  };
  expect(await reportAfter(500_000)).toEqual([0]);
  expect(await reportAfter(270_000)).toEqual([
    1,
    "compaction of held does not advance on broker 1: message.id.window.ms keeps its records",
  ]);
  expect(await reportAfter(250_000)).toEqual([0]);
});
