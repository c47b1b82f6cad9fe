import { spawn } from "node:child_process";
import { once } from "node:events";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, onTestFinished, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const PATIENT = { interval: 20 };
const [CALLERS, WAVE] = [1_000, 200];

/** It holds each job until its parent has allowed that number, so every kill meets running jobs. */
const WORKER = `
const { setTimeout: sleep } = require("node:timers/promises");
let allowed = 0;
const held = [];
process.on("disconnect", () => process.exit()).on("message", (count) => {
  allowed = count;
  for (const wake of held.splice(0)) wake();
});
const log = require("@stratalog/client").connect({ brokers: process.argv.slice(1) });
log.queue({ name: "squares" }).work({
  concurrency: ${CALLERS * 0.6},
  async handler(job) {
    const n = job.json();
    while (n >= allowed) await new Promise((wake) => held.push(wake));
    await sleep(2 * (n % ${WAVE}));
    return { square: n * n, attempt: job.attempt, pid: process.pid };
  },
}).then(() => process.send("ready"));`;

async function startWorker(brokers: string[]) {
  const child = spawn(process.execPath, ["-e", WORKER, ...brokers], {
    cwd: import.meta.dirname,
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child, "message");
  return child;
}

test("1,000 callers each get their own result while each broker and a worker are killed", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 3 });
  const brokers = cluster.addresses;
  const clients = Array.from({ length: 10 }, () => connect({ brokers, logger: silentLogger }));
  onTestFinished(async () => {
    await Promise.all(clients.map((log) => log.close()));
  });
  // Jobs whose locks expire on a slow machine run one at a time, behind one that is held.
  const settings = { partitions: 3, lockMs: 60_000, attempts: 100, backoffMs: 0 };
  await clients[0]!.admin().createQueue({ name: "squares", keepResultsMs: 3_600_000, ...settings });
  const queues = clients.map((log) => log.queue({ name: "squares" }));
  const numbers = Array.from({ length: CALLERS }, (_, n) => n);
  const added = await queues[0]!.addBatch(numbers.map((n) => ({ key: `${n}`, value: n })));
  let answered = 0;
  const calls = Promise.allSettled(
    added.map(({ address }, n) => queues[n % 10]!.result(address).finally(() => answered++)),
  );
  const workers = await Promise.all([startWorker(brokers), startWorker(brokers)]);
  const beginWave = async (wave: number): Promise<void> => {
    for (const worker of workers) worker.send(wave * WAVE);
    await expect.poll(() => answered, PATIENT).toBeGreaterThan((wave - 1) * WAVE);
  };

  for (const id of [1, 2, 3]) {
    await beginWave(id);
    await cluster.broker(id).kill();
    await expect.poll(() => answered, PATIENT).toBeGreaterThanOrEqual(id * WAVE);
    await cluster.broker(id).start();
  }
  await clients[0]!.admin().alterQueue("squares", { lockMs: 5_000 });
  await beginWave(4);
  workers.pop()!.kill("SIGKILL");
  await beginWave(5);

  const results = (await calls).map((call) => call.value ?? call.reason);
  expect(results).toMatchObject(numbers.map((n) => ({ square: n * n })));
  const history = await queues[0]!.history({ max: 2 * CALLERS });
  expect(history).toHaveLength(CALLERS);
  const byAddress = new Map(history.map((job) => [job.address, job]));
  expect(added.map(({ address }) => byAddress.get(address))).toMatchObject(
    results.map((result) => ({ result, attempt: result.attempt })),
  );
});
