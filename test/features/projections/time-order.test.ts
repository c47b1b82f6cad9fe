// A projection in time order, in real processes, on three brokers and a real PostgreSQL.
import { fork } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import pg from "pg";
import { expect, it, onTestFailed, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { hasPostgres, PostgresServer } from "../../kit/outside/postgres-server.ts";
import { LAST_RELEASE, releasedProgram } from "../../kit/repository/releases.ts";
import { isRequired, repositoryRoot } from "../../kit/skips.ts";
import { localEnvironment } from "../../kit/strata/strata-program.ts";

const TOPICS = ["customers", "orders"];
const REBUILD = `BEGIN; LOCK stratalog_offsets; DELETE FROM stratalog_offsets;
  UPDATE fold SET hash = 0, count = 0; COMMIT`;

/** Starts the servers, and a chain of writes of which each begins after the last has ended. */
async function shop(brokers: 1 | 3, program?: string) {
  const server = await PostgresServer.start();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const cluster = await ProcessCluster.create({ brokers });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  for (const broker of program ? cluster.brokers : []) broker.program = program;
  await cluster.startAll();
  const log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const pool = new pg.Pool({ connectionString: server.url }).on("error", () => {});
  onTestFinished(() => log.close().then(() => pool.end()));
  await pool.query("CREATE TABLE fold AS SELECT 0 AS hash, 0 AS count");
  for (const name of TOPICS) await log.admin().createTopic({ name, partitions: 6 });
  const [written, stop, producer] = [{ hash: 0, count: 0 }, new AbortController(), log.producer()];
  const writing = (async () => {
    for (let value = 0; !stop.signal.aborted || value < 200; value++) {
      await producer.send({ topic: TOPICS[value % 3 === 0 ? 0 : 1], key: `k${value}`, value });
      Object.assign(written, { hash: (written.hash * 31 + value) % 1_000_003, count: value + 1 });
      await sleep(stop.signal.aborted ? 1 : 50);
    }
  })();
  /** Each of these gets the instance that has the next open transaction. */
  const strikes = [];
  return {
    cluster,
    pool,
    log,
    written,
    stopWriting: () => stop.abort() ?? writing,
    table: async () => (await pool.query("SELECT * FROM fold")).rows[0],
    caughtUp: () =>
      Promise.all(TOPICS.map((topic) => log.admin().waitForGroup("report", { topic, to: "end" }))),
    strike: (signal) =>
      new Promise((resolve) => void strikes.push((child) => resolve(child.kill(signal) && child))),
    start: (options = { orderBy: "time", clone: repositoryRoot }) => {
      const args = [JSON.stringify({ url: server.url, brokers: cluster.addresses, ...options })];
      const child = fork(join(import.meta.dirname, "ordered-member.mjs"), args, {
        // An instance ends before optimized code repays its compilation.
        execArgv: ["--no-opt"],
        env: localEnvironment(),
        silent: true,
      });
      const member = Object.assign(child, { output: "", applyCount: 0 });
      child.stderr.on("data", (text) => (member.output += text));
      child.on("message", () => {
        member.applyCount++;
        strikes.shift()?.(child);
        child.send("go on", () => {});
      });
      onTestFinished(() => void child.kill("SIGKILL"));
      onTestFailed(() => void process.stderr.write(member.output.slice(-3_000)));
      return member;
    },
  };
}

const skip = !hasPostgres("projections in time order");

it("the live run and a rebuild agree, while instances and brokers are killed", {
  skip,
}, async () => {
  const { cluster, pool, written, start, strike, table, caughtUp, stopWriting } = await shop(3);
  const members = [start(), start()];
  const killBoth = async (broker) => {
    await strike("SIGKILL");
    await broker.kill();
    members.push(start());
    await broker.start();
  };
  await killBoth(cluster.broker(1));
  const frozen = await strike("SIGSTOP");
  await caughtUp();
  frozen.kill("SIGCONT");
  if (isRequired("slow")) await killBoth(cluster.broker(2));
  await stopWriting();
  await caughtUp();
  expect(await table()).toEqual(written);
  for (const id of isRequired("slow") ? [3, 1] : [3]) {
    // Signal 0 lets a transaction pass, so that the kill comes in the middle of the rebuild.
    await Promise.all([strike(0), strike(0), killBoth(cluster.broker(id)), pool.query(REBUILD)]);
    await expect.poll(table, { interval: 200 }).toEqual(written);
  }
  expect(members.map(({ exitCode }) => exitCode)).toEqual(members.map(() => null));
});

const newest = skip
  ? undefined
  : releasedProgram(LAST_RELEASE.version, "time order in a deployment");

it(`instances of ${LAST_RELEASE.version} and of this build take over from each other, and keep the order`, {
  skip: !newest,
}, async () => {
  const { written, start, table, caughtUp, stopWriting } = await shop(1, newest);
  const released = join(newest, "../../../..");
  let working;
  for (const clone of [released, repositoryRoot, released, repositoryRoot]) {
    const next = start({ orderBy: "time", clone });
    // The two compete for a while, as in a rolling deployment.
    await sleep(working ? 2_000 : 0);
    working?.kill("SIGKILL");
    const { applyCount } = next;
    await expect.poll(() => next.applyCount).toBeGreaterThan(applyCount + 3);
    working = next;
  }
  await stopWriting();
  await caughtUp();
  expect(await table()).toEqual(written);
});
