import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { localEnvironment } from "../../kit/strata/strata-program.ts";

/** Three deploys have both orders of stopping and starting, and a slow handler. */
const DEPLOYS = isRequired("slow") ? 20 : 3;
const ORDERS_MAX = 30_000;
/** Longer than the time that handlers get when `close` has no timeout. */
const SLOW_MS = 3_200;

/** Loads one instance, which connects at `start`. The jobs that it begins are added to `jobRuns`. */
function loadService(brokers: string[], lingerMs: number, jobRuns: number[]) {
  const program = join(import.meta.dirname, "redeployed-service.mjs");
  // An instance ends before optimized code repays its compilation.
  const args = ["--no-opt", program, brokers.join(","), String(lingerMs)];
  const child = spawn(process.execPath, args, { env: localEnvironment() });
  onTestFinished(() => void child.kill("SIGKILL"));
  const ended = once(child, "close");
  const busyKinds = new Set<string>();
  let errors = "";
  child.stderr.on("data", (chunk) => (errors += chunk));
  createInterface(child.stdout).on("line", (line) => {
    const [kind, value] = line.split(" ");
    busyKinds.add(kind);
    if (kind === "job") jobRuns.push(Number(value));
  });
  return {
    /** Resolves when the instance is at work. */
    async start() {
      child.stdin.end();
      await eventually("the worker, the consumer and the transform have work", () => {
        expect(child.exitCode, errors).toBeNull();
        return busyKinds.size === 3;
      });
    },
    async stop() {
      child.kill("SIGTERM");
      expect(await ended, errors).toEqual([0, null]);
    },
  };
}

it(`runs no job twice, and neither loses nor doubles a result, through ${DEPLOYS} deploys`, async () => {
  const settings = { "groups.topic.num.partitions": 3 };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses });
  const admin = log.admin();
  for (const name of ["orders", "audit", "invoices"]) {
    await admin.createTopic({ name, partitions: 4 });
  }
  for (const name of ["bills", "receipts"]) await admin.createQueue({ name, partitions: 2 });

  const [producer, bills] = [log.producer(), log.queue({ name: "bills" })];
  const orders: number[] = [];
  const loading = new AbortController();
  onTestFinished(() => loading.abort());
  const load = (async () => {
    while (!loading.signal.aborted && orders.length < ORDERS_MAX) {
      const value = orders.push(orders.length) - 1;
      const order = { topic: "orders", partition: value % 4, value };
      await Promise.all([producer.send(order), bills.add({ value }), delay(25)]);
    }
  })();

  const jobRuns: number[] = [];
  const instanceOf = (deploy: number) =>
    loadService(cluster.addresses, deploy % 7 === 0 ? SLOW_MS : 50, jobRuns);
  // Each instance loads its modules during the deploy before its own.
  let [service, next] = [instanceOf(0), instanceOf(1)];
  await service.start();
  for (let deploy = 1; deploy <= DEPLOYS; deploy++) {
    const following = deploy < DEPLOYS ? instanceOf(deploy + 1) : next;
    // Platforms either stop the old instance first, or when the new one is ready.
    const stopsFirst = deploy % 3 === 0;
    if (stopsFirst) await service.stop();
    await next.start();
    if (!stopsFirst) await service.stop();
    [service, next] = [next, following];
  }
  loading.abort();
  await load;

  const sorted = (values: number[]) => values.toSorted((a, b) => a - b);
  const stored = async (topic: string) => {
    const values: number[] = [];
    for await (const record of log.replay({ topic })) values.push(Number(record.text()));
    return sorted(values);
  };
  const outputs = ["receipts", "audit", "invoices"];
  for (const topic of outputs) {
    const isComplete = async () => new Set(await stored(topic)).size === orders.length;
    await eventually(`${topic} has a result for each order`, isComplete);
  }
  await service.stop();
  expect(sorted(jobRuns)).toEqual(orders);
  for (const topic of outputs) expect(await stored(topic), topic).toEqual(orders);
  expect(await bills.counts()).toMatchObject({ waiting: 0, locked: 0, retrying: 0, dead: 0 });
});
