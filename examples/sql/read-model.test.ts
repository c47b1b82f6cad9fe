import { json, type Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Database } from "./database.ts";
import {
  applyPayments,
  createTables,
  type Payment,
  resetReadModel,
  runReadModel,
} from "./read-model.ts";
import { openTestDatabase, type TestDatabase } from "./test-database.ts";

let cluster: TestCluster;
let log: Stratalog;
let db: TestDatabase;

beforeEach(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  db = await openTestDatabase();
  await createTables(db);
  await log.admin().createTopic({ name: "payments", partitions: 2 });
});

afterEach(async () => {
  await log.close();
  await cluster.stop();
  await db[Symbol.asyncDispose]();
});

function payment(cents: number, partition = 0) {
  return { topic: "payments", partition, value: { customer: `c-${partition}`, cents } };
}

async function total(): Promise<number> {
  const rows = await db.query<{ cents: string | number }>("SELECT cents FROM customer_totals");
  return rows.reduce((sum, { cents }) => sum + Number(cents), 0);
}

/** Runs the read model on a client of its own, as another process would. */
function startInstance(database: Database = db): AsyncDisposable {
  const client = cluster.connect();
  const running = runReadModel(client, database);
  return { [Symbol.asyncDispose]: () => client.close().then(() => running) };
}

async function runUntilTotalIs(cents: number, database: Database = db): Promise<void> {
  await using _instance = startInstance(database);
  await expect.poll(total).toBe(cents);
}

test("continues after a restart, also across the gap of an aborted transaction", async () => {
  const producer = log.producer();
  await producer.send(payment(1));
  await runUntilTotalIs(1);
  const aborted = producer.transaction(async (tx) => {
    await tx.send(payment(10));
    throw new Error("declined");
  });
  await expect(aborted).rejects.toThrow("declined");
  expect(await producer.send(payment(100))).toMatchObject({ offset: 2n });
  await runUntilTotalIs(101);
});

test("counts each payment once when a former owner of the partition still writes", async () => {
  for (const cents of [1, 10, 100]) await log.producer().send(payment(cents));
  const applyAll = async (max: number): Promise<void> => {
    const replay = log.replay({ topic: "payments", value: json<Payment>() });
    for await (const batch of replay.batches({ max })) await applyPayments(db, batch);
  };
  await Promise.all([applyAll(1), applyAll(2), applyAll(3)]);
  await applyAll(2);
  expect(await total()).toBe(111);
});

test("counts a payment once when the response to COMMIT is lost", async () => {
  await log.producer().send(payment(1));
  const losing = runReadModel(log, {
    ...db,
    transaction: (work) => db.transaction(work).then(() => Promise.reject(new Error("lost"))),
  });
  await expect(losing).rejects.toThrow("lost");
  await log.producer().send(payment(10));
  await runUntilTotalIs(11);
});

test("applies a backlog of single events in a few transactions", async () => {
  const producer = log.producer();
  for (let n = 0; n < 300; n++) {
    await producer.send({ ...payment(1), value: { customer: `c-${n % 7}`, cents: 1 } });
  }
  let count = 0;
  await runUntilTotalIs(300, { ...db, transaction: (work) => (count++, db.transaction(work)) });
  expect(count).toBeLessThan(5);
});

test("counts each payment once when partitions with the same customers are applied at once", async () => {
  const records = Array.from({ length: 400 }, (_, n) => {
    return { partition: n % 2, value: { customer: `c-${(n % 2 ? n : 1_000 - n) % 21}`, cents: 1 } };
  });
  await log.producer().sendBatch({ topic: "payments", records });
  const apply = async (partition: number): Promise<void> => {
    const replay = log.replay({
      topic: "payments",
      partitions: [partition],
      value: json<Payment>(),
    });
    for await (const batch of replay.batches({ max: 20 })) await applyPayments(db, batch);
  };
  await Promise.all([0, 1, 0, 1].map(apply));
  expect(await total()).toBe(400);
});

test("counts each payment once while partitions move between instances", async () => {
  const producer = log.producer();
  let sent = 0;
  const sendTwo = () => Promise.all([0, 1].map(() => producer.send(payment(1, sent++ % 2))));
  const busyMembers = async (): Promise<number> => {
    await sendTwo();
    const { members } = await log.admin().describeGroup("customer-totals");
    return members.filter(({ owned }) => owned.length > 0).length;
  };
  await sendTwo();
  const first = startInstance();
  await expect.poll(total).toBe(2);
  await using _second = startInstance();
  await expect.poll(busyMembers).toBe(2);
  await first[Symbol.asyncDispose]();
  await sendTwo();
  await expect.poll(total).toBe(sent);
});

test("rebuilds from the first record, although the group has committed the last", async () => {
  for (const cents of [1, 10]) await log.producer().send(payment(cents));
  await runUntilTotalIs(11);
  await resetReadModel(db);
  expect(await total()).toBe(0);
  await runUntilTotalIs(11);
});

test("fails instead of skipping records that were deleted before it read them", async () => {
  for (const cents of [1, 10]) await log.producer().send(payment(cents));
  await log.admin().deleteRecords("payments", { before: { offset: 1n }, partitions: [0] });
  await expect(runReadModel(log, db)).rejects.toThrow("were deleted before they were counted");
  expect(await total()).toBe(0);
});
