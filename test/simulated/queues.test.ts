import { CodedError, decodeUtf8, encodeUtf8, type KeyValueStore, present } from "@stratalog/base";
import { STORED_METADATA_PREFIX } from "@stratalog/controller";
import type { Settlement } from "@stratalog/queues";
import { BatchBuilder, decodeBatch } from "@stratalog/record-batch";
import { ANONYMOUS, type QueueCreation } from "@stratalog/services";
import type { PartitionJobs } from "@stratalog/services/testing";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { recover } from "./stopped-directories.ts";

// A queue on simulated brokers, through the services that the gateways call.

const MAIL = { name: "mail" };
const NO_BALANCE = "auto.replica.rebalance.enable=false";

function servicesOf(cluster: OperatedCluster, id: number | undefined) {
  return present(cluster.machine(present(id, "a broker")).services, "its services");
}

function create(cluster: OperatedCluster, creation: Partial<QueueCreation> = {}) {
  const queue = { ...MAIL, topic: "orders", lockMs: 600_000, backoffMs: 300_000, ...creation };
  return cluster.settled(cluster.services.queues.create(queue, CALL));
}

/** Takes from a partition's leader, which may be new. */
async function take(cluster: OperatedCluster, maxJobs: number, partition = 0) {
  await cluster.leader(partition);
  const { work } = servicesOf(cluster, cluster.leaderId(partition));
  const sources = [{ queue: work.resolve(MAIL, ANONYMOUS) }];
  const request = { sources, worker: "ann", maxJobs, maxBytes: 1 << 20, maxWaitMs: 2_000 };
  const { taken } = await cluster.settled(work.take({ ...request, ...CALL }, ANONYMOUS));
  return taken[0];
}

function settle(
  cluster: OperatedCluster,
  taken: PartitionJobs | undefined,
  action: Settlement["action"],
) {
  const { queue, partition, token, jobs } = present(taken, "jobs");
  const failure = { code: "SMTP_550", message: "no such address" };
  const settlements = jobs.map((range) => ({ ...range, holder: { token }, action, failure }));
  return cluster.retried(partition, () => {
    const { work } = servicesOf(cluster, cluster.leaderId(partition));
    return work.settle(queue, partition, settlements, ANONYMOUS);
  });
}

function valuesOf(taken: PartitionJobs | undefined): readonly string[] {
  const records = (taken?.batches ?? []).flatMap((batch) => [...decodeBatch(batch)]);
  return records.map(({ value }) => decodeUtf8(present(value ?? undefined, "a value")).trim());
}

async function counts(cluster: OperatedCluster) {
  const details = await cluster.settled(cluster.services.queues.describe(MAIL, CALL));
  expect(details.failures).toEqual([]);
  return details.counts;
}

const ONE_OF_EACH = { waiting: 1, delayed: 0, locked: 1, retrying: 1, dead: 1 };

/** Partition 0 gets a job that is done and those of `ONE_OF_EACH`. Resolves with the locked one. */
async function fill(cluster: OperatedCluster, valueBytes = 0): Promise<PartitionJobs | undefined> {
  await create(cluster);
  const values = ["done", "dead", "retrying", "locked", "waiting"];
  await cluster.produce(
    0,
    values.map((value) => value.padEnd(valueBytes)),
  );
  for (const action of ["done", "fail", "retry"] as const) {
    await settle(cluster, await take(cluster, 1), action);
  }
  return await take(cluster, 1);
}

/** The state that `fill` made is there, and its lock still holds. */
async function expectFilled(cluster: OperatedCluster, locked: PartitionJobs | undefined) {
  expect(await counts(cluster)).toEqual(ONE_OF_EACH);
  expect(valuesOf(await take(cluster, 10))).toEqual(["waiting"]);
  expect(await settle(cluster, locked, "done")).toEqual([]);
}

function configure(cluster: OperatedCluster, set: Readonly<Record<string, string>>) {
  const change = { name: "orders", set, reset: [] };
  return cluster.settled(cluster.services.topicConfig.change(change, CALL));
}

async function moveTo(cluster: OperatedCluster, brokers: readonly number[]): Promise<void> {
  const move = { topic: "orders", partition: 0, brokers, isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.reach(() => (cluster.leaderId(0) === brokers[0] ? [] : ["moving"]));
  await cluster.pass(2_000);
}

const large = (count: number) => Array.from({ length: count }, (_, at) => String(at).padEnd(1_000));

describe("a job for which a worker waits", () => {
  /** Adds a job after `fault` has hit the leader at which a worker waits in vain. */
  async function addAfter(
    cluster: OperatedCluster,
    acks: "leader" | "all",
    fault: (leaderId: number) => void,
  ): Promise<void> {
    await create(cluster);
    const leader = await cluster.leader(0);
    const { work } = servicesOf(cluster, cluster.leaderId(0));
    const sources = [{ queue: work.resolve(MAIL, ANONYMOUS) }];
    const request = { sources, worker: "ann", maxJobs: 1, maxBytes: 1 << 20, maxWaitMs: 1_000 };
    const waiting = work.take({ ...request, ...CALL }, ANONYMOUS);
    await cluster.pass(100);
    fault(present(cluster.leaderId(0), "a leader"));
    await cluster.pass(100);
    const builder = new BatchBuilder();
    builder.append({ key: null, value: encodeUtf8("late"), timestampMs: 1_000 });
    await cluster.settled(leader.produce({ batch: builder.build(), acks, timeoutMs: 1_000 }));
    await cluster.pass(5_000);
    expect((await cluster.settled(waiting)).taken).toEqual([]);
  }

  it("is not left locked when it is added to a leader that has lost its followers", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    let followers: number[] = [];
    await addAfter(cluster, "leader", (leaderId) => {
      followers = [1, 2, 3].filter((id) => id !== leaderId);
      for (const id of followers) cluster.crash(id);
    });
    // With only one follower back, the former leader wins the election by its longer log.
    await cluster.start(...followers.slice(0, 1));
    expect(valuesOf(await take(cluster, 1))).toEqual(["late"]);
  });

  it("is not left locked when it is added to a leader whose disk hangs", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await addAfter(cluster, "all", (leaderId) => {
      cluster.diskOf(leaderId).fileSystem.observer = () => new Promise<void>(() => {});
    });
    expect((await take(cluster, 1))?.jobs).toMatchObject([{ attempt: 1 }]);
  });
});

describe("jobs, locks and dead letters", () => {
  it("outlast the leader, and then a power cut of all brokers, and then a clean restart", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    const locked = await fill(cluster);
    const leader = present(cluster.leaderId(0), "a leader");
    cluster.crash(leader);
    expect(await counts(cluster)).toEqual(ONE_OF_EACH);
    await cluster.start(leader);
    for (const id of [1, 2, 3]) cluster.crash(id);
    await cluster.start(1, 2, 3);
    expect(await counts(cluster)).toEqual(ONE_OF_EACH);
    await cluster.settled(Promise.all([1, 2, 3].map((id) => cluster.machine(id).stop())));
    for (const id of [1, 2, 3]) cluster.crash(id);
    await cluster.start(1, 2, 3);
    await expectFilled(cluster, locked);
  });

  it("go with a replica that is copied, and are there after its restart", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    const locked = await fill(cluster, 10_000);
    await cluster.pass(5_000);
    await cluster.start(4);
    await moveTo(cluster, [4, 1, 2]);
    expect(cluster.lines.filter((line) => line.includes("copied a replica's"))).toHaveLength(1);
    expect(await counts(cluster)).toEqual(ONE_OF_EACH);
    await cluster.healed();
    for (const id of [1, 2, 3, 4]) cluster.crash(id);
    await recover(cluster, [4]);
    await cluster.start(4);
    await expectFilled(cluster, locked);
  });

  it("are answered for by every broker, which names a partition without a leader", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await fill(cluster);
    const { queues } = servicesOf(cluster, (present(cluster.leaderId(0), "a leader") % 3) + 1);
    const run = <T>(call: Promise<T>) => cluster.settled(call);
    const { jobs } = await run(queues.peek(MAIL, { maxJobs: 10, hasRecords: true }, CALL));
    expect(jobs.map(({ state }) => state)).toEqual(["dead", "retrying", "locked", "waiting"]);
    expect(jobs.map(({ record }) => decodeUtf8(record!.value!))).toEqual(
      jobs.map(({ state }) => state),
    );
    expect([jobs[0]?.failure?.code, jobs[2]?.lock?.worker]).toEqual(["SMTP_550", "ann"]);
    expect(await run(queues.revive(MAIL, { code: "OTHER" }, CALL))).toMatchObject({ count: 0 });
    expect(await run(queues.revive(MAIL, { isDryRun: true }, CALL))).toMatchObject({ count: 1 });
    expect(await run(queues.revive(MAIL, { maxJobs: 5 }, CALL))).toMatchObject({ count: 1 });
    expect(await run(queues.cancel(MAIL, { partition: 0, offset: 3 }, CALL))).toBe("locked");
    expect(await run(queues.cancel(MAIL, { partition: 0, offset: 2 }, CALL))).toBe("cancelled");
    expect(await run(queues.purge(MAIL, {}, CALL))).toEqual({ count: 2, failures: [] });
    expect(await run(queues.reset(MAIL, "earliest", CALL))).toEqual({ failures: [] });
    expect(await counts(cluster)).toMatchObject({ waiting: 5, locked: 0 });

    await create(cluster, {
      name: "frail",
      topic: "frail",
      partitionCount: 3,
      replicationFactor: 1,
    });
    cluster.crash(3);
    const frail = await run(cluster.services.queues.describe({ name: "frail" }, CALL));
    expect(frail.partitions.map(({ leader }) => leader).toSorted((a, b) => a - b)).toEqual([1, 2]);
    expect(frail.failures).toHaveLength(1);
  });
});

describe("a recovery", () => {
  it("forgets a queue that only the partitions remember, and gives its number to no other", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    await cluster.start(4);
    await moveTo(cluster, [4, 1, 2]);
    await cluster.healed();
    await cluster.pass(5_000);
    const { keyValue } = cluster.diskOf(4);
    const older = await entriesOf(keyValue, STORED_METADATA_PREFIX);
    await fill(cluster);
    await cluster.pass(500);
    for (const id of [1, 2, 3, 4]) cluster.crash(id);
    // Broker 4 is no voter of the controller, so this is all that it knows.
    const newer = await entriesOf(keyValue, STORED_METADATA_PREFIX);
    await keyValue.write(
      newer.map(([key]) => ({ type: "delete", key })),
      { sync: true },
    );
    await keyValue.write(
      older.map(([key, value]) => ({ type: "put", key, value })),
      { sync: true },
    );
    await recover(cluster, [4]);
    await cluster.start(4);
    expect(cluster.services.queues.list({}, CALL)).toEqual([]);
    await create(cluster);
    expect(await counts(cluster)).toMatchObject({ waiting: 5, locked: 0, dead: 0 });
  });

  it("from old files that lack their beginning hands out all of their records again", async () => {
    using cluster = await OperatedCluster.found(3, 2, [NO_BALANCE, "repair.keep.files.ms=10000"]);
    await cluster.start(4, 5);
    const factor = { name: "orders", replicationFactor: 1, isDryRun: false };
    await cluster.settled(cluster.services.repairs.alterReplicationFactor(factor, CALL));
    await cluster.pass(25_000);
    await moveTo(cluster, [4]);
    await create(cluster, { from: "latest" });
    await cluster.produce(0, large(42));
    await cluster.retried(0, (leader) => leader.deleteRecords({ before: 39, timeoutMs: 5_000 }));
    await cluster.pass(15_000);
    await settle(cluster, await take(cluster, 1), "done");
    await cluster.pass(1_000);
    // A backup from before the move has no replica, and broker 4 sets its own aside.
    const copy = cluster.copyDisk(5);
    await moveTo(cluster, [5]);
    for (const { id } of cluster.machines) cluster.crash(id);
    cluster.putDisk(5, copy);
    await recover(cluster, [1, 2, 3, 4, 5]);
    await cluster.start(1, 2, 3, 4, 5);
    expect(await counts(cluster)).toMatchObject({ waiting: 3 });
    expect(valuesOf(await take(cluster, 10))).toEqual(["39", "40", "41"]);
  });
});

async function entriesOf(store: KeyValueStore, prefix: string) {
  const entries = [];
  for await (const entry of store.entries({ from: prefix, to: `${prefix}~` })) entries.push(entry);
  return entries;
}

describe("the records of a queue", () => {
  it("stay beyond retention until hold.max.bytes refuses producers, and deleteRecords wins", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await create(cluster);
    await cluster.produce(0, large(20));
    await configure(cluster, { "retention.bytes": "3000", "hold.max.bytes": "10000" });
    await cluster.pass(5_000);
    const leader = await cluster.leader(0);
    expect(leader.logStartOffset).toBe(0);
    const refusal = await cluster
      .produce(0, ["more"])
      .catch((error: unknown) => CodedError.from(error));
    expect(refusal).toMatchObject({ code: "QUEUE_FULL", details: { queue: "mail", offset: 0 } });
    const metrics = await cluster.machine(present(cluster.leaderId(0), "a leader")).metricsText?.();
    expect(metrics).toContain(
      'stratalog_queue_at_bound{queue="mail",topic="orders",bound="hold"} 1',
    );
    expect(metrics).toContain(
      'stratalog_queue_jobs{queue="mail",topic="orders",state="waiting"} 20',
    );

    await cluster.settled(leader.deleteRecords({ before: 15, timeoutMs: 5_000 }));
    await cluster.pass(3_000);
    await cluster.produce(0, ["more"]);
    expect(await counts(cluster)).toMatchObject({ waiting: 6 });
    expect(valuesOf(await take(cluster, 2))).toEqual(["15", "16"]);
  });

  it("go with remove.done when every holding queue has done them, and stay without a queue", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await create(cluster, { removesDone: true });
    await create(cluster, { name: "audit" });
    const { work, queues } = cluster.services;
    await cluster.settled(work.join({ name: "idle", topic: "orders", from: "earliest" }, CALL));
    await cluster.produce(0, large(10));
    await settle(cluster, await take(cluster, 6), "done");
    const startAfterAWhile = async () => {
      await cluster.pass(3_000);
      return (await cluster.leader(0)).logStartOffset;
    };
    expect(await startAfterAWhile()).toBe(0);
    await cluster.settled(queues.delete({ name: "audit" }, CALL));
    expect(await startAfterAWhile()).toBe(6);
    await cluster.settled(queues.delete(MAIL, CALL));
    expect(await startAfterAWhile()).toBe(6);
  });
});

describe("a queue", () => {
  it("that is deleted and created again begins anew, and refuses the former one's locks", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    const locked = await fill(cluster);
    await cluster.settled(cluster.services.queues.delete(MAIL, CALL));
    await create(cluster);
    await expect(settle(cluster, locked, "done")).rejects.toMatchObject({
      code: "QUEUE_NOT_FOUND",
    });
    expect(await counts(cluster)).toMatchObject({ waiting: 5, locked: 0, dead: 0 });
    await cluster.settled(cluster.services.topics.delete({ name: "orders" }, CALL));
    expect(cluster.services.queues.list({}, CALL)).toEqual([]);
  });

  it("from the latest record has what comes after its creation, also in partitions added later", async () => {
    using cluster = await OperatedCluster.found(3, 0);
    await cluster.produce(0, ["before"]);
    await create(cluster, { from: "latest" });
    await cluster.produce(0, ["after"]);
    const growth = { name: "orders", partitionCount: 3 };
    const growing = cluster.services.topics.addPartitions(growth, CALL);
    await cluster.produce(2, ["first"]);
    await cluster.settled(growing);
    expect(await counts(cluster)).toMatchObject({ waiting: 2 });
  });
});
