// The topic of the transactions' coordinators among whole brokers that grow, drain, fail and recover.
import { CodedError, encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { PARTITION_LIMITS } from "@stratalog/partition/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import type { Services, WriterRequest } from "@stratalog/services";
import { describe, expect, it, onTestFinished } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { recover } from "./stopped-directories.ts";

const HOUR_MS = 3_600_000;

/** Tries a call at the coordinator of an id until it passes, as a client does. */
async function at<T>(
  cluster: OperatedCluster,
  id: string,
  call: (transactions: Services["transactions"]) => Promise<T>,
): Promise<T> {
  for (let attempt = 0; ; attempt++) {
    try {
      const broker = await cluster.settled(cluster.services.transactions.findCoordinator(id, CALL));
      const { services } = cluster.serving.find((machine) => machine.id === broker) ?? cluster;
      return await cluster.settled(call(services!.transactions));
    } catch (error) {
      if (!CodedError.is(error) || !error.retriable || attempt > 100) throw error;
      await cluster.pass(250);
    }
  }
}

function write(
  cluster: OperatedCluster,
  writer: WriterRequest,
  partition: number,
  baseSequence = 0,
) {
  const { transactionalId, producerId, epoch: producerEpoch } = writer;
  return cluster.retried(partition, (leader) => {
    const fields = { producerId, producerEpoch, baseSequence, isTransactional: true };
    const builder = new BatchBuilder(fields);
    builder.append({ key: null, value: encodeUtf8(transactionalId), timestampMs: 1_000 });
    return leader.produce({ batch: builder.build(), acks: "all", timeoutMs: 5_000 });
  });
}

/** Opens a transaction that writes its id to both partitions of the cluster's topic. */
async function open(cluster: OperatedCluster, transactionalId: string, topics = ["orders"]) {
  const writer = await at(cluster, transactionalId, (transactions) =>
    transactions.init({ transactionalId, timeoutMs: HOUR_MS }, CALL),
  );
  const partitions = topics.map((topic) => ({ topic, partitions: [0, 1] }));
  await at(cluster, transactionalId, (transactions) =>
    transactions.add({ ...writer, partitions, groupIds: [] }, CALL),
  );
  for (const partition of [0, 1]) await write(cluster, writer, partition);
  return writer;
}

function commit(cluster: OperatedCluster, writer: WriterRequest): Promise<void> {
  return at(cluster, writer.transactionalId, (transactions) =>
    transactions.end({ ...writer, outcome: "committed" }, CALL),
  );
}

/** The committed records of both partitions, once nothing is open there. */
async function readBoth(cluster: OperatedCluster): Promise<readonly (readonly string[])[]> {
  await cluster.reach(() =>
    [0, 1].flatMap((partition) => {
      const { highWatermark = 0, stableOffset } = cluster.leaderNow(partition) ?? {};
      return highWatermark > 0 && stableOffset === highWatermark ? [] : `${partition} is held`;
    }),
  );
  return [await cluster.read(0), await cluster.read(1)];
}

/** Broker 4 joins once the coordinators of transactions are placed, and gets none of them. */
async function withBrokerForPartitions(): Promise<OperatedCluster> {
  const settings = ["auto.replica.rebalance.enable=false", `repair.after.ms=${HOUR_MS}`];
  const cluster = await OperatedCluster.found(3, 1, settings);
  await at(cluster, "payer", (each) => each.findCoordinator("payer", CALL));
  await cluster.start(4);
  const { topics } = cluster.services;
  await cluster.settled(topics.delete({ name: "orders" }, CALL));
  const topic = { name: "orders", partitionCount: 2, replicationFactor: 4, config: {} };
  await cluster.settled(topics.create({ ...topic, isDryRun: false }, CALL));
  return cluster;
}

/** Opens the next transaction as Kafka's clients do: in the same epoch, and without a number. */
async function openNext(cluster: OperatedCluster, last: WriterRequest) {
  const { number: _, ...writer } = last;
  const partitions = [{ topic: "orders", partitions: [0, 1] }];
  await at(cluster, writer.transactionalId, (transactions) =>
    transactions.add({ ...writer, partitions, groupIds: [] }, CALL),
  );
  for (const partition of [0, 1]) await write(cluster, writer, partition, 1);
  return writer;
}

function abort(cluster: OperatedCluster, writer: WriterRequest): Promise<void> {
  return at(cluster, writer.transactionalId, (transactions) =>
    transactions.end({ ...writer, outcome: "aborted" }, CALL),
  );
}

describe("a recovery from copies of different ages", () => {
  it("aborts an open transaction whose coordinator is still committing the one before", async () => {
    using cluster = await withBrokerForPartitions();
    const first = await open(cluster, "payer");
    await commit(cluster, first);
    await cluster.pass(10);
    cluster.crash(3);
    await openNext(cluster, first);
    await cluster.pass(200);
    for (const id of [1, 2, 4]) cluster.crash(id);
    const report = await recover(cluster, [3, 4]);
    await cluster.start(3, 4);
    expect(await readBoth(cluster)).toEqual([["payer"], ["payer"]]);
    expect(cluster.leaderNow(0)?.describe().abortedTransactionCount).toBe(1);
    expect(report.mayConfuseTransactions).toBe(false);
  });

  it.each([
    { does: "aborts an earlier transaction", isEarlier: true, values: [] },
    { does: "completes the same transaction", isEarlier: false, values: ["payer"] },
  ])("$does in partitions that are behind a commit", async ({ isEarlier, values }) => {
    using cluster = await withBrokerForPartitions();
    let writer: WriterRequest = await open(cluster, "payer");
    await cluster.pass(5_000);
    cluster.crash(4);
    if (isEarlier) {
      await abort(cluster, writer);
      writer = await openNext(cluster, writer);
    }
    await cluster.pass(5_000);
    await commit(cluster, writer);
    await cluster.pass(10);
    for (const id of [1, 2, 3]) cluster.crash(id);
    // Of broker 3, only the coordinators and the controller are left.
    const { fileSystem } = cluster.diskOf(3);
    for (const { group } of topicByName(cluster.machine(3).services!.metadata.image, "orders")!
      .partitions) {
      const segment = new RegExp(`/${group}-\\d+/\\d+\\.seg$`);
      for (const path of fileSystem.files().keys()) {
        if (segment.test(path)) await fileSystem.remove(path);
      }
    }
    await recover(cluster, [3, 4]);
    await cluster.start(3, 4);
    expect(await readBoth(cluster)).toEqual([values, values]);
  });
});

describe("the coordinator of a transaction", () => {
  it("keeps it open while its topic grows, is drained, repaired and moved away", async () => {
    using cluster = await OperatedCluster.found(1, 3, ["auto.replica.rebalance.enable=false"]);
    const writer = await open(cluster, "kept");
    await cluster.start(2, 3);
    await cluster.healed();
    expect(cluster.brokersOf("__transactions/0")).toHaveLength(3);

    const find = () => at(cluster, "kept", (each) => each.findCoordinator("kept", CALL));
    const broker = await find();
    cluster.machine(broker).services!.drains.change({ broker, durationMs: 3_000 }, CALL);
    await cluster.pass(2_000);
    expect(await find()).not.toBe(broker);
    await cluster.pass(2_000);

    await cluster.start(4);
    cluster.wipe(1);
    await cluster.healed();
    for (const name of ["__transactions/0", "__transactions/1"]) {
      expect(new Set(cluster.brokersOf(name))).toEqual(new Set([2, 3, 4]));
    }
    await cluster.crashAndRestart();
    await commit(cluster, writer);
    expect(await readBoth(cluster)).toEqual([["kept"], ["kept"]]);
  });

  it("commits the rest when one of its topics is deleted, and refuses a made-up producer", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    const stranger = { transactionalId: "stranger", producerId: 2 ** 52, epoch: 0 };
    await expect(write(cluster, stranger, 0)).rejects.toMatchObject({
      code: "INVALID_TRANSACTION_STATE",
    });
    await cluster.createTopic({}, "gone");
    const writer = await open(cluster, "rest", ["orders", "gone"]);
    await cluster.settled(cluster.services.topics.delete({ name: "gone" }, CALL));
    await commit(cluster, writer);
    await open(cluster, "next").then((next) => commit(cluster, next));
    const details = await at(cluster, "rest", (each) => each.describe("rest", CALL));
    expect(details).toMatchObject({ phase: "idle", lastOutcome: "committed" });
    expect(await readBoth(cluster)).toEqual([
      ["rest", "next"],
      ["rest", "next"],
    ]);
  });

  it("remembers its outcome when the clock is set forward by a month", async () => {
    using cluster = await OperatedCluster.found(1, 0);
    const writer = await open(cluster, "idle");
    await commit(cluster, writer);
    await cluster.pass(3_000);
    cluster.machine(1).node.skew.wallMs = 30 * 24 * HOUR_MS;
    // Idle ids are checked every ten minutes.
    await cluster.pass(HOUR_MS / 5);
    await expect(commit(cluster, writer)).resolves.toBeUndefined();
  });

  it("forgets it in a recovery, after which nothing hangs and its producer cannot commit", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await commit(cluster, await open(cluster, "before"));
    const writer = await open(cluster, "open");
    await cluster.pass(200);
    for (const id of [1, 2, 3]) cluster.crash(id);
    expect(await recover(cluster, [3])).toMatchObject({ mayTearTransactions: true });
    await cluster.start(3);
    await expect(commit(cluster, writer)).rejects.toMatchObject({ code: "TRANSACTION_NOT_FOUND" });
    expect(await readBoth(cluster)).toEqual([["before"], ["before"]]);
    await commit(cluster, await open(cluster, "open"));
    expect(await cluster.read(0)).toEqual(["before", "open"]);
  });

  it("lets its id write again after a recovery has lost the id's last epoch", async () => {
    using cluster = await withBrokerForPartitions();
    // Broker 3 goes down with the decision in its log, but before the transaction has finished.
    const first = await open(cluster, "payer");
    await commit(cluster, first);
    await cluster.pass(10);
    cluster.crash(3);
    await commit(cluster, await open(cluster, "payer"));
    await cluster.pass(200);
    for (const id of [1, 2, 4]) cluster.crash(id);
    await recover(cluster, [3, 4]);
    await cluster.start(3, 4);

    await expect(commit(cluster, first)).resolves.toBeUndefined();
    await commit(cluster, await open(cluster, "payer"));
    expect(await cluster.read(0)).toEqual(["payer", "payer", "payer"]);
  });

  it("takes timeouts up to transaction.max.timeout.ms", async () => {
    using cluster = await OperatedCluster.found(1, 0, ["transaction.max.timeout.ms=5000"]);
    const init = (timeoutMs: number) =>
      at(cluster, "a", (each) => each.init({ transactionalId: "a", timeoutMs }, CALL));
    await init(5_000);
    await expect(init(5_001)).rejects.toMatchObject({ code: "INVALID_TRANSACTION_TIMEOUT" });
  });
});

it.each([
  { way: "tiered storage", values: ["kept", "later"] },
  { way: "a deletion", values: ["later"] },
])("a partition shows its aborts, and gets below their limit by $way", async ({ way, values }) => {
  const limits = { ...PARTITION_LIMITS };
  onTestFinished(() => void Object.assign(PARTITION_LIMITS, limits));
  Object.assign(PARTITION_LIMITS, { abortedTransactionsMax: 3 });
  const settings = ["remote.storage.url=file:///archive"];
  using cluster = new OperatedCluster({ seed: testSeed(), founders: 1, joiners: 0, settings });
  cluster.machine(1).store = new MemoryObjectStore();
  await cluster.start(1);
  await cluster.createTopic();
  const metrics = () => cluster.settled(cluster.machine(1).metricsText!());
  const alter = (set: Record<string, string>) =>
    cluster.settled(
      cluster.services.topics.alterConfig(
        { name: "orders", set, reset: [], isDryRun: false },
        CALL,
      ),
    );
  await commit(cluster, await open(cluster, "kept"));
  for (const id of ["a", "b", "c"]) await abort(cluster, await open(cluster, id));
  await expect(open(cluster, "later")).rejects.toMatchObject({ code: "TRANSACTION_LIMIT" });
  expect(await metrics()).toContain('aborted_ranges_max{topic="orders"} 3');

  await alter({ "segment.ms": "60000" });
  await cluster.pass(62_000);
  if (way === "tiered storage") {
    await alter({ "remote.storage.enable": "true", "local.retention.ms": "60000" });
  } else {
    const deletion = { before: "end", timeoutMs: 5_000 } as const;
    for (const partition of [0, 1]) {
      await cluster.retried(partition, (leader) => leader.deleteRecords(deletion));
    }
  }
  await cluster.pass(360_000);
  expect(await metrics()).not.toContain("aborted_ranges_max{");
  await commit(cluster, await open(cluster, "later"));
  expect(await cluster.read(0)).toEqual(values);
});
