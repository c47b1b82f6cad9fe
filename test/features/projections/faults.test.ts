// A projection in real processes, on three brokers and a real PostgreSQL, while each of them fails.
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import pg from "pg";
import { expect, it, onTestFailed, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { type Carrier, TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { hasPostgres, PostgresServer } from "../../kit/outside/postgres-server.ts";

const topic = "bank";
const PATIENT = { interval: 200 };

/** A proxy that drops the answer to a COMMIT of balances for each function in `cuts`, and calls it. */
async function commitCutter(port: number, cuts: (() => unknown)[]): Promise<string> {
  const carry: Carrier = (client, server) => {
    let hasWritten = false;
    client.on("data", (bytes) => {
      hasWritten = bytes.includes("INTO balances") || (hasWritten && !bytes.includes("BEGIN"));
      server.write(bytes);
    });
    server.on("data", (bytes) => {
      const cut = hasWritten && bytes.includes("COMMIT") ? cuts.shift() : undefined;
      if (cut === undefined) return void client.write(bytes);
      cut();
      client.destroy();
      server.destroy();
    });
  };
  const proxy = await TcpBalancer.start([port], { carry });
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  return `postgres://postgres@${proxy.address}/postgres`;
}

function startMember(args: string[]) {
  const stdio = ["ignore", "ignore", "pipe", "ipc"];
  const child = fork(join(import.meta.dirname, "member.mjs"), args, { execArgv: [], stdio });
  const strike = (signal: string) => child.send(signal) && once(child, "message");
  const member = { child, output: "", strike };
  child.stderr.on("data", (text) => (member.output += text));
  onTestFinished(() => void child.kill("SIGKILL"));
  onTestFailed(() => void process.stderr.write(member.output.slice(-3_000)));
  return member;
}

/** Repeats a step until the returned function is called. */
function repeat(step: (count: number) => Promise<unknown>): () => Promise<void> {
  const stop = new AbortController();
  const running = (async () => {
    for (let count = 0; !stop.signal.aborted; count++) await Promise.all([step(count), sleep(25)]);
  })();
  onTestFinished(() => stop.abort());
  return () => {
    stop.abort();
    return running;
  };
}

async function foldOf(log): Promise<unknown[]> {
  const rows = new Map();
  for await (const record of log.replay({ topic })) {
    const { account, cents } = record.json();
    const row = rows.get(account) ?? { cents: 0, events: 0 };
    rows.set(account, { account, cents: row.cents + cents, events: row.events + 1 });
  }
  return [...rows.values()].sort((a, b) => a.account - b.account);
}

const options = { skip: !hasPostgres("projections under faults") };

it("the table equals a fold of the log, and no query sees half a transfer", options, async () => {
  await using server = await PostgresServer.start();
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const pool = new pg.Pool({ connectionString: server.url }).on("error", () => {});
  onTestFinished(() => pool.end());
  await pool.query("CREATE TABLE balances (account int PRIMARY KEY, cents int, events int)");
  await log.admin().createTopic({ name: topic, partitions: 2 });
  const producer = log.producer();
  const ends = [0, 0];
  const transfer = async (count: number) => {
    const partition = count % 2;
    const records = [count + 1, -count - 1].map((cents, side) => ({
      value: { account: 10 * partition + ((count + side) % 5), cents },
    }));
    await producer.append({ topic, partition, records, expectedOffset: ends[partition] });
    ends[partition] += 2;
  };
  const stopWriting = repeat(transfer);
  const sums = new Set();
  const SUM = "SELECT coalesce(sum(cents), 0)::int AS sum FROM balances";
  // The query fails while the database is down.
  const stopQuerying = repeat(() =>
    pool.query(SUM).then(
      ({ rows }) => sums.add(rows[0].sum),
      () => {},
    ),
  );
  const cuts = [];
  const cutCommit = () => new Promise((resolve) => void cuts.push(resolve));
  const args = [await commitCutter(server.port, cuts), ...cluster.addresses];
  const caughtUp = () => log.admin().waitForGroup("balances", { topic, to: "end" });
  const table = async () => (await pool.query("SELECT * FROM balances ORDER BY account")).rows;

  // One member dies between COMMIT and its answer, and another in the middle of a transfer.
  const first = startMember(args);
  await cutCommit();
  first.child.kill("SIGKILL");
  const [killed, frozen] = [startMember(args), startMember(args)];
  await killed.strike("SIGKILL");
  for (let count = 0; count < 3; count++) await cutCommit();

  // A member freezes with the row locked, and wakes after another has taken its partitions.
  await frozen.strike("SIGSTOP");
  const successor = startMember(args);
  await caughtUp();
  frozen.child.kill("SIGCONT");
  await expect.poll(() => frozen.output, PATIENT).toContain("lost its partitions");

  for (const broker of cluster.brokers) {
    await broker.kill();
    await broker.start();
  }
  frozen.output = successor.output = "";
  await server.stop();
  await expect.poll(() => frozen.output + successor.output, PATIENT).toContain("has failed");
  await server.startAgain();

  // The database goes back under load, and then while the topic is quiet.
  const restoreBusy = await server.backUp();
  await cutCommit();
  await restoreBusy();
  await stopWriting();
  await expect.poll(table, PATIENT).toEqual(await foldOf(log));
  const restoreQuiet = await server.backUp();
  for (const count of [0, 1]) await transfer(count);
  await caughtUp();
  await restoreQuiet();
  await expect.poll(table, PATIENT).toEqual(await foldOf(log));

  await stopQuerying();
  expect([...sums]).toEqual([0]);
  expect(frozen.output + successor.output).toContain("has gone back");
  expect([frozen.child.exitCode, successor.child.exitCode]).toEqual([null, null]);
});
