import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { crash } from "../kit/faults/broker-faults.ts";
import { releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

const OLD = releasedProgram("0.3.0", "call streams during an upgrade from 0.3.0") ?? "";
const OPEN_STREAMS = /^stratalog_grpc_streams_open\{.*CallService.*\} (\d+)/m;
const KEYS = ["a", "b", "c", "d", "e", "f"];

/** Counts up in each entity until `fault` is over. Each update must see the one before it. */
async function countDuring(log: Stratalog, fault: () => Promise<unknown>): Promise<void> {
  await using stream = log.stream({ topic: "counts" });
  const command = { initial: 0, fold: (count: number) => count + 1, decide: () => [1] };
  const first = await Promise.all(KEYS.map((key) => stream.update(key, command)));
  const progress = { isOver: false };
  const counters = KEYS.map(async (key, at) => {
    let count = first[at]!.state;
    while (!progress.isOver) expect((await stream.update(key, command)).state).toBe(++count);
    expect((await stream.read(key)).events).toHaveLength(count);
  });
  await Promise.all([fault().finally(() => (progress.isOver = true)), ...counters]);
  await using producer = log.producer();
  await producer.transaction((tx) => tx.send({ topic: "plain", value: "x" }));
}

it.skipIf(OLD === "")(
  "calls are unary until level 4, and their streams survive kills",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    const { addresses: brokers } = cluster;
    const options = { brokers, logger: silentLogger, requestTimeoutMs: 120_000 };
    const openStreamCount = async (): Promise<number> => {
      const pages = await Promise.all(cluster.brokers.map((broker) => broker.get("/metrics")));
      return pages.reduce((sum, page) => sum + Number(OPEN_STREAMS.exec(page!.body)?.[1] ?? 0), 0);
    };
    const old = [cluster.broker(1), cluster.broker(2)];
    for (const broker of old) broker.program = OLD;
    await cluster.startAll();
    await using before = connect(options);
    const admin = before.admin();
    await admin.createTopic({ name: "counts", partitions: 3, config: { "index.keys": "true" } });
    await admin.createTopic({ name: "plain", partitions: 1 });
    await countDuring(before, async () => expect(await openStreamCount()).toBe(0));
    for (const broker of old) broker.program = STRATA;
    await countDuring(before, () => crash(...old));
    await admin.changeUpgrade("finish");

    await using after = connect(options);
    await countDuring(after, async () => {
      await expect.poll(openStreamCount).toBeGreaterThan(0);
      await crash(...cluster.brokers);
      await expect.poll(openStreamCount).toBeGreaterThan(0);
    });

    // An open call stream does not keep a program running that has not closed its client.
    const program = `
    import { connect } from "@stratalog/client";
    const stream = connect({ brokers: ${JSON.stringify(brokers)} }).stream({ topic: "counts" });
    for (const key of "aa") process.stdout.write(String((await stream.last(key)).event));
  `;
    const args = ["--input-type=module", "--eval", program];
    const limits = { cwd: import.meta.dirname, timeout: 120_000 };
    expect((await promisify(execFile)(process.execPath, args, limits)).stdout).toBe("11");
  },
);
