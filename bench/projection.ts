/**
 * Rebuilding a read model in PostgreSQL with `log.project`: `npm run bench -- projection`. Each
 * event is a stored batch of its own, on one broker. The baseline runs the same SQL in transactions
 * of the same size, with events from memory. The two take turns, and each round prints a line.
 *
 *   --events 1000000  the number of events
 *   --sql row         "row" runs a statement for each event, and "bulk" one for each transaction
 *   --max 500         events in a transaction
 *   --runs 1          the number of rounds
 */
import assert from "node:assert/strict";
import process from "node:process";
import { connect, json, nonNull } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import pg from "pg";
import { chosen, toolOptions } from "../scripts/tool-options.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { PostgresServer } from "../test/kit/outside/postgres-server.ts";

const options = toolOptions({ events: 1_000_000, sql: "row", max: 500, runs: 1 });
const [style] = chosen(["row", "bulk"], [options.sql]);

const topic = "payments";
const WRITERS = 64;
const ADD = "ON CONFLICT (account) DO UPDATE SET cents = totals.cents + excluded.cents";
const ROW = `INSERT INTO totals VALUES ($1, $2) ${ADD}`;
const BULK = `INSERT INTO totals SELECT account, sum(cents)
  FROM unnest($1::text[], $2::int[]) AS given (account, cents) GROUP BY account ${ADD}`;

interface Payment {
  readonly account: string;
  readonly cents: number;
}

const paymentOf = (index: number): Payment => ({ account: `account-${index % 10_000}`, cents: 1 });

async function write(payments: readonly Payment[], sql: pg.PoolClient): Promise<void> {
  if (style === "row")
    for (const { account, cents } of payments) await sql.query(ROW, [account, cents]);
  else
    await sql.query(BULK, [
      payments.map(({ account }) => account),
      payments.map(({ cents }) => cents),
    ]);
}

async function fromMemory(): Promise<void> {
  const sql = await pool.connect();
  for (let from = 0; from < options.events; from += options.max) {
    const length = Math.min(options.max, options.events - from);
    await sql.query("BEGIN");
    await write(
      Array.from({ length }, (_, at) => paymentOf(from + at)),
      sql,
    );
    await sql.query("COMMIT");
  }
  sql.release();
}

/** Notes the highest resident memory in each fifth of the rebuild. */
async function fromLog(group: string, peaksMiB: number[]): Promise<void> {
  await using projection = await log.project({
    group,
    topics: [topic],
    value: nonNull(json<Payment>()),
    max: options.max,
    store: postgresOffsets(pool),
    apply(records, sql) {
      const fifth = Math.floor((5 * (records[0]?.position ?? 0)) / options.events);
      peaksMiB[fifth] = Math.max(
        peaksMiB[fifth] ?? 0,
        Math.round(process.memoryUsage.rss() / 2 ** 20),
      );
      return write(
        records.map(({ value }) => value),
        sql,
      );
    },
  });
  await Promise.race([projection.finished, log.admin().waitForGroup(group, { topic, to: "end" })]);
}

async function secondsOf(rebuild: () => Promise<void>): Promise<number> {
  await pool.query("TRUNCATE totals; CHECKPOINT");
  const startMs = performance.now();
  await rebuild();
  const seconds = (performance.now() - startMs) / 1_000;
  assert.equal(
    Number((await pool.query("SELECT sum(cents) FROM totals")).rows[0].sum),
    options.events,
  );
  return seconds;
}

await using server = await PostgresServer.start();
await using cluster = await ProcessCluster.create({ brokers: 1 });
cluster.broker(1).optimize();
await cluster.startAll();
await using log = connect({ brokers: cluster.addresses });
const pool = new pg.Pool({ connectionString: server.url });
await pool.query("CREATE TABLE totals (account text PRIMARY KEY, cents bigint NOT NULL)");
await log.admin().createTopic({ name: topic, partitions: 1 });
await Promise.all(
  Array.from({ length: WRITERS }, async (_, first) => {
    // The producers of one client would share their batches.
    await using writer = connect({ brokers: cluster.addresses });
    const producer = writer.producer();
    for (let index = first; index < options.events; index += WRITERS) {
      const value = paymentOf(index);
      await producer.send({ topic, key: value.account, value });
    }
  }),
);
for (let run = 1; run <= options.runs; run++) {
  const peaksMiB: number[] = [];
  const baseline = await secondsOf(fromMemory);
  const projected = await secondsOf(() => fromLog(`totals-${run}`, peaksMiB));
  process.stdout.write(
    `from memory ${baseline.toFixed(1)} s, from the log ${projected.toFixed(1)} s, ` +
      `ratio ${(projected / baseline).toFixed(2)}; resident MiB by fifth: ${peaksMiB.join(", ")}\n`,
  );
}
await pool.end();
