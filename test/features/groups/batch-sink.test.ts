import { spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { isRequired } from "../../kit/skips.ts";
import { localEnvironment } from "../../kit/strata/strata-program.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const EVENTS_MAX = 30_000;
const topic = "events";

it("a sink misses no record through kills", async () => {
  const settings = { "groups.topic.num.partitions": 1, "group.reconnect.ms": 1_000 };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  await log.admin().createTopic({ name: topic, partitions: 4 });

  const paths: string[] = [];
  const startSink = () => {
    const path = join(cluster.directory, `sink-${paths.length}`);
    paths.push(path);
    const args = [join(import.meta.dirname, "batch-sink.mjs"), cluster.addresses.join(), path];
    const child = spawn(process.execPath, ["--no-opt", ...args], {
      env: localEnvironment(),
      stdio: "ignore",
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    return { child, path };
  };
  // A kill may have cut the last line.
  const batchesIn = (path: string): number[][] =>
    existsSync(path) ? readFileSync(path, "utf8").split("\n").slice(0, -1).map(JSON.parse) : [];
  const works = ({ child, path }) => {
    const before = batchesIn(path).length;
    return eventually("a sink stores batches", () => {
      expect(child.exitCode).toBeNull();
      return batchesIn(path).length > before + 3;
    });
  };

  const producer = log.producer();
  const loading = new AbortController();
  onTestFinished(() => loading.abort());
  let sentCount = 0;
  const callers = [0, 1, 2, 3].map(async (partition) => {
    while (!loading.signal.aborted && sentCount < EVENTS_MAX) {
      await Promise.all([producer.send({ topic, partition, value: sentCount++ }), delay(15)]);
    }
  });

  const sinks = [startSink(), startSink()];
  await works(sinks[0]);
  const { coordinator } = await log.admin().describeGroup("sink");
  for (const broker of isRequired("slow") ? cluster.brokers : [cluster.broker(coordinator)]) {
    await Promise.all(sinks.map(works));
    await broker.kill();
    sinks.shift()?.child.kill("SIGKILL");
    sinks.push(startSink());
    await works(sinks[0]);
    await broker.start();
  }
  loading.abort();
  await Promise.all(callers);

  const lag = async () => {
    const { offsets } = await log.admin().describeGroup("sink");
    return offsets.reduce((left, { offset }) => left - Number(offset), sentCount);
  };
  await expect.poll(lag).toBe(0);
  const batches = paths.flatMap(batchesIn);
  const stored = new Set(batches.flat());
  expect([...Array(sentCount).keys()].filter((value) => !stored.has(value))).toEqual([]);
  expect(Math.max(...batches.map(({ length }) => length))).toBe(20);
});
