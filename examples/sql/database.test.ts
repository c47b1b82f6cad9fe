import { PGlite } from "@electric-sql/pglite";
import { postgresOffsets } from "@stratalog/client/postgres";
import { startTestCluster } from "@stratalog/testing";
import type { Client } from "pg";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { testPool } from "../orders/test-pool.ts";
import { postgres, type Query } from "./database.ts";
import { placeOrder, runRelay, setUpOutbox } from "./outbox.ts";

// Starting PGlite takes seconds, so the tests share one and use different tables.
const server = await PGlite.create();
afterAll(() => server.close());

// An uncaught exception, which would end a service, fails the run.
test("a lost connection fails only the call that uses it", async () => {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  const pool = testPool(server);
  onTestFinished(() => pool.end());
  let drop = (): void => {};
  pool.on("connect", (client) => {
    drop = () => void (client as unknown as Client).connection.stream.destroy();
  });
  const db = postgres(pool);
  await setUpOutbox(log, db);
  await placeOrder(db, "o-1", 1200);

  drop();
  await expect.poll(() => pool.totalCount).toBe(0);

  const errors: unknown[] = [];
  const stop = new AbortController();
  pool.once("acquire", () => drop());
  const running = runRelay(log, db, { signal: stop.signal, onError: (e) => errors.push(e) });
  await expect.poll(() => db.query("SELECT * FROM outbox")).toEqual([]);
  stop.abort();
  await running;
  expect(errors).toMatchObject([{ message: "Connection terminated unexpectedly" }]);

  await expect(db.transaction(async () => drop())).rejects.toThrow(/connection/i);
});

test("a failed transaction rejects and stores nothing, even if its error was caught", async () => {
  const pool = testPool(server);
  onTestFinished(() => pool.end());
  const db = postgres(pool);
  await db.query("CREATE TABLE totals (cents integer)");
  const failures: ((query: Query) => Promise<unknown>)[] = [
    () => Promise.reject(new Error("failed")),
    (query) => query("SELECT 1 / 0"),
    (query) => query("SELECT 1 / 0").catch(() => {}),
  ];
  for (const fail of failures) {
    const written = db.transaction((query) =>
      query("INSERT INTO totals VALUES (1)").then(() => fail(query)),
    );
    await expect(written).rejects.toThrow(/failed|zero/);
    expect(await db.query("SELECT * FROM totals")).toEqual([]);
  }
});

test("a failed projection leaves PGlite's session ready for the next commit", async () => {
  const pool = testPool(server);
  onTestFinished(() => pool.end());
  const key = { group: "totals", topic: "payments", partition: 0 };
  const limits = { signal: new AbortController().signal, timeoutMs: 30_000 };
  const failing = postgresOffsets(pool).advance(
    key,
    () => Promise.reject(new Error("failed")),
    limits,
  );
  await expect(failing).rejects.toThrow("failed");
  await expect(server.exec("BEGIN; COMMIT")).resolves.toHaveLength(2);
});
