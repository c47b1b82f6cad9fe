// postgresOffsets, and the stores and SQL of docs/recipes/sql-read-model.md.
import { readFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect, json, type Stratalog } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import { startTestCluster } from "@stratalog/testing";
import pg from "pg";
import { beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { drizzleOn, kyselyOn } from "../../../examples/sql/query-builders.ts";
import { writeEach } from "../../../examples/sql/savepoint.ts";
import { sqliteOffsets } from "../../../examples/sql/sqlite-offsets.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { hasPostgres, PostgresServer } from "../../kit/outside/postgres-server.ts";
import { LAST_RELEASE, releasedProgram } from "../../kit/repository/releases.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const guide = readFileSync(`${repositoryRoot}docs/recipes/sql-read-model.md`, "utf8");
const [MIGRATION, REBUILD, CARRY_OVER] = [...guide.matchAll(/```sql\n([^`]+)/g)].map(
  ([, sql]) => sql,
);
const TOTALS = "CREATE TABLE totals (cents integer)";
const SUM = "SELECT cast(sum(cents) AS integer) AS sum FROM totals";
const [group, topic] = ["customer-totals", "payments"];
const key = { group, topic, partition: 0 };
const limits = { signal: new AbortController().signal, timeoutMs: 30_000 };
const increment = async (_tx, { offset }) => ({ offset: offset + 1n, origin: "here" });

async function newClient(): Promise<Stratalog> {
  const cluster = await startTestCluster();
  onTestFinished(() => cluster.stop());
  return cluster.connect({ logger: silentLogger });
}

/** Sends a payment, and projects the topic to its end. Every first attempt fails after its writes. */
async function pay(log: Stratalog, cents: number, { store, insert, name = group, orderBy }) {
  await log.admin().createTopic({ name: topic, partitions: 1, ifNotExists: true });
  await log.producer().send({ topic, value: cents });
  const projection = await log.project({
    group: name,
    topics: [topic],
    value: json(),
    store,
    orderBy,
    retry: { backoffMs: 1, attempts: 3 },
    async apply(records, tx, { attempt }) {
      for (const { value } of records) await insert(tx, value, attempt);
      if (attempt === 1) throw new Error("not yet");
    },
  });
  await Promise.race([projection.finished, log.admin().waitForGroup(name, { topic, to: "end" })]);
  return projection;
}

async function payTwice(log: Stratalog, database): Promise<void> {
  for (const cents of [1, 10]) await (await pay(log, cents, database)).close();
}

it.for(["partition", "time"])(
  "the store for SQLite rolls back and continues, by %s",
  async (orderBy) => {
    await using log = await newClient();
    const db = new DatabaseSync(":memory:");
    onTestFinished(() => db.close());
    db.exec(MIGRATION + TOTALS);
    const insert = (tx, cents) => tx.prepare("INSERT INTO totals VALUES (?)").run(cents);
    await payTwice(log, { store: sqliteOffsets(db), insert, orderBy });
    expect(db.prepare(SUM).get()).toEqual({ sum: 11 });
  },
);

describe.skipIf(!hasPostgres("offset stores on PostgreSQL"))("on PostgreSQL", () => {
  let server: PostgresServer;
  let pool: pg.Pool;
  const insert = (sql, cents) => sql.query("INSERT INTO totals VALUES ($1)", [cents]);
  const sum = async () => (await pool.query(SUM)).rows[0].sum;
  const offsets = async (table = "stratalog_offsets") =>
    (await pool.query(`SELECT next_offset::int FROM ${table}`)).rows.map((row) => row.next_offset);

  beforeAll(async () => {
    server = await PostgresServer.start();
    return () => server[Symbol.asyncDispose]();
  });
  beforeEach(async () => {
    pool = new pg.Pool({ connectionString: server.url });
    await pool.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${TOTALS}`);
    return () => pool.end();
  });

  it("instances that start together create one table, and take turns at a new row", async () => {
    const table = 'public."My Offsets"';
    const tenTimes = (call) => Promise.all(Array.from({ length: 10 }, call));
    await tenTimes(() => pool.query("SELECT 1"));
    await tenTimes(() => postgresOffsets(pool, { table }).advance(key, increment, limits));
    expect(await offsets(table)).toEqual([10]);
  });

  it("only a position that changes gets a new version of its row, but all are locked", async () => {
    const keys = [2, 0, 1].map((partition) => ({ ...key, partition }));
    const store = postgresOffsets(pool);
    const ROWS = "SELECT xmin::text AS version FROM stratalog_offsets ORDER BY partition_id";
    const versions = async () => (await pool.query(ROWS)).rows.map(({ version }) => version);
    const positions = [2n, 0n, 1n].map((offset) => ({ offset, origin: "here" }));
    await store.advanceAll(keys, async () => positions, limits);
    const before = await versions();
    const check = async (_sql, stored) => {
      expect(stored).toEqual(positions);
      expect((await pool.query(`${ROWS} FOR UPDATE SKIP LOCKED`)).rows).toEqual([]);
      return stored;
    };
    await store.advanceAll(keys, check, limits);
    expect(await versions()).toEqual(before);
    const moved = positions.with(0, { offset: 3n, origin: "here" });
    await store.advanceAll(keys, async () => moved, limits);
    const isRewritten = (await versions()).map((version, at) => version !== before[at]);
    expect(isRewritten).toEqual([false, false, true]);
  });

  it("a hidden error fails a transaction that changes no position", async () => {
    const store = postgresOffsets(pool);
    await store.advance(key, increment, limits);
    const work = (sql, stored) => sql.query("SELECT 1 / 0").catch(() => stored);
    await expect(store.advance(key, work, limits)).rejects.toThrow("transaction is aborted");
  });

  it("a migration may make the group's column a uuid", async () => {
    await pool.query(
      `${MIGRATION} ALTER TABLE stratalog_offsets ALTER group_id TYPE uuid USING NULL`,
    );
    const ofTenant = { ...key, group: crypto.randomUUID().toUpperCase() };
    const store = postgresOffsets(pool);
    await store.advance(ofTenant, increment, limits);
    await store.advance(ofTenant, increment, limits);
    await expect(store.advanceAll([ofTenant, key], increment, limits)).rejects.toThrow("one group");
    expect(await offsets()).toEqual([2]);
  });

  it("a migration's table serves a user who may not create one", async () => {
    await pool.query(`${MIGRATION} CREATE USER app; GRANT USAGE ON SCHEMA public TO app;
      GRANT SELECT, INSERT, UPDATE ON stratalog_offsets TO app`);
    const limited = new pg.Pool({ connectionString: server.url.replace("postgres@", "app@") });
    onTestFinished(() => limited.end());
    await postgresOffsets(limited).advance(key, increment, limits);
    expect(await offsets()).toEqual([1]);
  });

  it.for([
    ["SELECT 1 / 0", /transaction is aborted/],
    ["ROLLBACK", /must not run COMMIT or ROLLBACK/],
    ["SELECT pg_terminate_backend(pg_backend_pid())", /terminat|ECONNRESET|EPIPE/],
  ])("the position stays when apply hides a %s", async ([statement, message]) => {
    const store = postgresOffsets(pool);
    await store.advance(key, increment, limits);
    const work = (sql, stored) =>
      Promise.allSettled([sql.query(statement)]).then(() => increment(sql, stored));
    await expect(store.advance(key, work, limits)).rejects.toThrow(message);
    expect(await offsets()).toEqual([1]);
  });

  it("a close rolls back an apply that hangs, and frees its connection", async () => {
    await using log = await newClient();
    await (await pay(log, 1, { store: postgresOffsets(pool), insert })).close();
    await log.producer().send({ topic, value: 10 });
    let isHanging = false;
    const apply = (_records, sql) =>
      insert(sql, 10).then(() => new Promise(() => void (isHanging = true)));
    await log.project({ group, topics: [topic], store: postgresOffsets(pool), apply });
    await expect.poll(() => isHanging).toBe(true);
    await log.close({ timeoutMs: 100 });
    expect([await sum(), pool.totalCount - pool.idleCount]).toEqual([1, 0]);
  });

  it("each payment counts once when two instances change the same rows", async () => {
    await using log = await newClient();
    await log.admin().createTopic({ name: topic, partitions: 2 });
    await pool.query("ALTER TABLE totals ADD id int; INSERT INTO totals VALUES (0, 0), (0, 1)");
    const started = new Set<number>();
    const add = (sql, id) => sql.query("UPDATE totals SET cents = cents + 1 WHERE id = $1", [id]);
    // The first attempts lock the rows in opposite orders, and deadlock.
    const apply = async ([{ partition }]: readonly { partition: number }[], sql) => {
      await add(sql, partition);
      started.add(partition);
      await eventually("both partitions are being applied", () => started.size === 2);
      await add(sql, 1 - partition);
    };
    const start = () =>
      log.project({ group, topics: [topic], store: postgresOffsets(pool), apply });
    await Promise.all([start(), start()]);
    await eventually("the group is stable", async () => {
      return (await log.admin().describeGroup(group)).state === "stable";
    });
    for (const partition of [0, 1]) await log.producer().send({ topic, partition, value: 1 });
    await log.admin().waitForGroup(group, { topic, to: "end" });
    expect(await sum()).toBe(4);
  });

  it("a single client is refused", () => {
    expect(() => postgresOffsets(new pg.Client(server.url))).toThrow("pass a Pool");
  });

  it("offsets are carried over, and the table is rebuilt in place and beside", async () => {
    await using log = await newClient();
    await log.admin().createTopic({ name: topic, partitions: 1 });
    await log.producer().send({ topic, value: 1 });
    await pool.query(`CREATE TABLE customer_totals_offsets (partition_id integer, next_offset bigint);
      INSERT INTO customer_totals_offsets VALUES (0, 1); ${MIGRATION} ${CARRY_OVER}`);
    const store = postgresOffsets(pool);
    await pay(log, 10, { store, insert });
    expect(await sum()).toBe(10);
    await pool.query(`${REBUILD} CREATE TABLE totals_v2 (cents integer)`);
    const insertV2 = (sql, cents) => sql.query("INSERT INTO totals_v2 VALUES ($1)", [cents]);
    await pay(log, 100, { store, insert: insertV2, name: "totals-v2" });
    expect((await pool.query(`${SUM}_v2`)).rows).toEqual([{ sum: 111 }]);
    await log.admin().waitForGroup(group, { topic, to: "end" });
    expect(await sum()).toBe(111);
  });

  it.for([
    ["Kysely", (sql, cents) => kyselyOn(sql).insertInto("totals").values({ cents }).execute()],
    ["Drizzle", (sql, cents) => drizzleOn(sql).execute(`INSERT INTO totals VALUES (${cents})`)],
  ])("%s runs inside the projection's transaction", async ([, insert]) => {
    await using log = await newClient();
    await payTwice(log, { store: postgresOffsets(pool), insert });
    expect(await sum()).toBe(11);
  });

  it.for([
    [
      "Kysely's transaction",
      (sql) =>
        kyselyOn(sql)
          .transaction()
          .execute(() => insert(sql, 1)),
    ],
    ["Drizzle's transaction", (sql) => drizzleOn(sql).transaction(() => insert(sql, 1))],
    ["a ROLLBACK", (sql) => sql.query("ROLLBACK").then(() => insert(sql, 1))],
  ])("%s stores nothing, even if apply catches the error and goes on", async ([, write]) => {
    const store = postgresOffsets(pool);
    await store.advance(key, increment, limits);
    const work = async (sql, stored) => {
      for (const _record of [1, 2, 3]) await write(sql).catch(() => {});
      return increment(sql, stored);
    };
    for (const each of [write, work])
      await expect(store.advance(key, each, limits)).rejects.toThrow("must not run COMMIT");
    expect([await sum(), await offsets()]).toEqual([null, [1]]);
  });

  it("the application's own cursors are its own business", async () => {
    const store = postgresOffsets(pool);
    await pool.query("DECLARE own CURSOR WITH HOLD FOR SELECT 1");
    for (const statement of ["FETCH own", "FETCH own", "CLOSE ALL"]) {
      await store.advance(
        key,
        (sql, stored) => sql.query(statement).then(() => increment(sql, stored)),
        limits,
      );
    }
    expect(await offsets()).toEqual([3]);
  });

  it("a transaction that a pool has kept open is rolled back", async () => {
    // The order service's test pool of 0.7.0 did not end the session of a discarded connection.
    const sql = await pool.connect();
    const kept = { query: sql.query.bind(sql), release() {}, on() {}, off() {} };
    const store = postgresOffsets({ connect: async () => kept, on() {} });
    const failing = () => insert(sql, 1).then(() => Promise.reject(new Error("not yet")));
    await expect(store.advance(key, failing, limits)).rejects.toThrow("not yet");
    await store.advance(key, increment, limits).finally(() => sql.release());
    expect([await sum(), await offsets()]).toEqual([null, [1]]);
  });

  it("a running projection's second store creates its table", async () => {
    await postgresOffsets(pool).advance(key, increment, { ...limits, hasStarted: true });
    expect(await offsets()).toEqual([1]);
  });

  it("a server without cursors works, and still has a COMMIT reported", async () => {
    pool.on("acquire", (sql) => {
      sql.query = (text, ...rest) =>
        pg.Client.prototype.query.call(sql, text.replace("WITH HOLD", "UNKNOWN"), ...rest);
    });
    const store = postgresOffsets(pool);
    await store.advance(key, increment, limits);
    const work = (sql, stored) => sql.query("COMMIT").then(() => increment(sql, stored));
    await expect(store.advance(key, work, limits)).rejects.toThrow("must not run COMMIT");
    expect(await offsets()).toEqual([1]);
  });

  it("a savepoint passes over a record that the database refuses", async () => {
    const work = async (sql, stored) => {
      await writeEach(sql, [1, "many", 10], async (cents) => {
        // If the writes overlapped, this one would fail last, and its rollback would undo all.
        if (cents === "many") await sql.query("SELECT 1");
        await insert(sql, cents);
      });
      const bug = new Error("bug");
      await expect(writeEach(sql, [1], () => Promise.reject(bug))).rejects.toBe(bug);
      return increment(sql, stored);
    };
    await postgresOffsets(pool).advance(key, work, limits);
    expect([await sum(), await offsets()]).toEqual([11, [1]]);
  });

  it.for([
    ["0", "30s"],
    ["24h", "30s"],
    ["9500ms", "9500ms"],
  ])("a server's time limit of %s becomes %s", async ([given, used]) => {
    const name = "idle_in_transaction_session_timeout";
    await pool.query(`SET ${name} = '${given}'`);
    const work = async (sql, stored) => {
      expect((await sql.query(`SHOW ${name}`)).rows[0][name]).toBe(used);
      return stored;
    };
    await postgresOffsets(pool).advance(key, work, limits);
  });

  it.for(["partition", "time"])(
    "a dropped table stops every instance and start, until the group is deleted, by %s",
    async (orderBy) => {
      await using log = await newClient();
      const store = postgresOffsets(pool);
      const first = await pay(log, 1, { store, insert, orderBy });
      // This one gets no partition at first, and waits longer for the database than for its group.
      const slowly = () => sleep(200).then(() => pool.connect());
      const distant = postgresOffsets({ connect: slowly, on: () => {} });
      const second = await pay(log, 10, { store: distant, insert, orderBy });
      await pool.query("ALTER TABLE stratalog_offsets RENAME TO backup");
      const to = await log.producer().send({ topic, value: 100 });
      for (const { finished } of [first, second])
        await expect(finished).rejects.toThrow("stratalog_offsets was dropped");
      expect(await sum()).toBe(11);
      const start = (name = group) =>
        log.project({
          group: name,
          topics: [topic],
          store: postgresOffsets(pool),
          orderBy,
          apply() {},
        });
      const advice = `strata group delete ${group}`;
      await expect(start()).rejects.toThrow(advice);
      // Another projection creates the table again.
      await (await start("other")).close();
      for (const _start of [1, 2]) await expect(start()).rejects.toThrow(advice);
      await pool.query("TRUNCATE totals");
      await log.admin().deleteGroup(group);
      await pay(log, 1_000, { store, insert, orderBy });
      await log.admin().waitForGroup(group, { to });
      expect(await sum()).toBe(1_111);
    },
  );

  const program = releasedProgram(LAST_RELEASE.version, "a projection on released brokers");
  it.skipIf(!program)(`a projection works with a broker of ${LAST_RELEASE.version}`, async () => {
    await using cluster = await ProcessCluster.create({ brokers: 1 });
    cluster.broker(1).program = program;
    await cluster.startAll();
    await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
    await payTwice(log, { store: postgresOffsets(pool), insert });
    expect(await sum()).toBe(11);
  });
});
