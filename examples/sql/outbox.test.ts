import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { Database } from "./database.ts";
import { addToOutbox, placeOrder, relayOnce, runRelay, setUpOutbox } from "./outbox.ts";
import { openTestDatabase, type TestDatabase } from "./test-database.ts";

let cluster: TestCluster;
let log: Stratalog;
let db: TestDatabase;

beforeEach(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  db = await openTestDatabase();
  await setUpOutbox(log, db);
});

afterEach(async () => {
  await log.close();
  await cluster.stop();
  await db[Symbol.asyncDispose]();
});

async function published(): Promise<unknown[]> {
  const values: unknown[] = [];
  for await (const record of log.replay({ topic: "sales" })) values.push(record.json());
  return values;
}

/** The database of a relay that loses its connection between a send and the deletion. */
function failingToDelete(isFailing: () => boolean): Database {
  return {
    ...db,
    query: (sql, parameters) =>
      sql.startsWith("DELETE") && isFailing()
        ? Promise.reject(new Error("connection lost"))
        : db.query(sql, parameters),
  };
}

test("publishes the event of a committed transaction, and none of a rolled back one", async () => {
  await placeOrder(db, "o-1", 1200);
  const failing = db.transaction(async (query) => {
    await addToOutbox(query, { topic: "sales", key: "o-2", value: { type: "placed" } });
    throw new Error("out of stock");
  });
  await expect(failing).rejects.toThrow("out of stock");
  expect(await relayOnce(log.producer(), db)).toBe(1);
  expect(await published()).toEqual([{ type: "placed", cents: 1200 }]);
  expect(await db.query("SELECT * FROM outbox")).toEqual([]);
});

test("stores an event once when the relay crashes before it deletes the row", async () => {
  await placeOrder(db, "o-1", 1200);
  const broken = failingToDelete(() => true);
  await expect(relayOnce(log.producer(), broken)).rejects.toThrow("connection lost");
  await using restarted = cluster.connect();
  expect(await relayOnce(restarted.producer(), db)).toBe(1);
  expect(await published()).toHaveLength(1);
});

test("keeps the order of a key when two relays run at once", async () => {
  const values = Array.from({ length: 20 }, (_, step) => ({ step }));
  for (const value of values) await addToOutbox(db.query, { topic: "sales", key: "o-1", value });
  await using other = cluster.connect();
  await Promise.all([relayOnce(log.producer(), db), relayOnce(other.producer(), db)]);
  expect(await published()).toEqual(values);
});

test("holds back only the key of a row that the broker refuses", async () => {
  const tooLarge = { text: "x".repeat(2_000_000) };
  await addToOutbox(db.query, { topic: "sales", key: "o-1", value: tooLarge });
  await placeOrder(db, "o-1", 1);
  await placeOrder(db, "o-2", 2);
  await expect(relayOnce(log.producer(), db)).rejects.toMatchObject({ retriable: false });
  expect(await published()).toEqual([{ type: "placed", cents: 2 }]);
});

test("the relay reports a failure, carries on, and stops at its signal", async () => {
  const errors: unknown[] = [];
  const stop = new AbortController();
  const flaky = failingToDelete(() => errors.length === 0);
  const running = runRelay(log, flaky, { signal: stop.signal, onError: (e) => errors.push(e) });
  await placeOrder(db, "o-1", 1200);
  await expect.poll(() => db.query("SELECT * FROM outbox")).toEqual([]);
  stop.abort();
  await running;
  expect([errors.length, (await published()).length]).toEqual([1, 1]);
});
