// A fast reader in a process of its own frees its buffers without collecting the whole heap.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { isRequired, repositoryRoot } from "../../kit/skips.ts";

const RECORD_COUNT = 40_000;
const REPLAY_COUNT = 15;
/** The SDK would cause about 30 full collections without its young ones. */
const FULL_COUNT_MAX = 12;
/**
 * V8 chooses the heap's growth by measured times. These flags make it choose what it does for a
 * fast reader, and free buffers without threads that a busy machine would delay.
 */
const V8_FLAGS = ["--min-semi-space-size=32", "--heap-growing-percent=10", "--single-threaded-gc"];

/**
 * Replays about 40 MB again and again, and prints what it has noticed. A large buffer causes the
 * full collection after which V8 would start the next one for every few MiB of buffers.
 */
const readerOf = (replayCount: number) => `
const { constants, PerformanceObserver } = require("node:perf_hooks");
const { cachedDataVersionTag } = require("node:v8");
const { runInNewContext } = require("node:vm");
const { connect } = require(${JSON.stringify(join(repositoryRoot, "packages/client"))});
// The reader must count as fast on a busy machine too.
const now = performance.now.bind(performance);
performance.now = () => now() / 10;
const look = () => [Object.keys(globalThis), runInNewContext("Object.keys(globalThis)"), cachedDataVersionTag()];

async function read(address) {
  const log = connect({ brokers: [address] });
  const result = { before: look(), fullCount: 0, recordCount: 0 };
  async function replay() {
    for await (const batch of log.replay({ topic: "events" }).batches({ max: 500 })) {
      for (const record of batch) if (record.value.length > 0) result.recordCount++;
    }
  }
  for (let count = 0; count < 3; count++) await replay();
  Buffer.allocUnsafeSlow(66 * 1024 * 1024);
  await replay();
  new PerformanceObserver((list) => {
    const isFull = ({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
    result.fullCount += list.getEntries().filter(isFull).length;
  }).observe({ entryTypes: ["gc"] });
  result.recordCount = 0;
  for (let count = 0; count < ${replayCount}; count++) await replay();
  await log.close();
  console.log(JSON.stringify({ ...result, after: look() }));
}
read(process.argv.at(-1));`;
const READER = readerOf(REPLAY_COUNT);
const IN_WORKER = `
const { Worker } = require("node:worker_threads");
new Worker(${JSON.stringify(READER)}, { eval: true, argv: [process.argv.at(-1)] });`;

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 1 });
  await using log = connect({ brokers: cluster.addresses });
  await log.admin().createTopic({ name: "events", partitions: 4, compressionDelayMs: -1 });
  const producer = log.producer({ compression: "none" });
  const records = Array(500).fill({ value: "x".repeat(1_000) });
  for (let count = 0; count < RECORD_COUNT; count += records.length) {
    await producer.sendBatch({ topic: "events", records });
  }
});

afterAll(() => cluster?.[Symbol.asyncDispose]());

async function run(program: string, flags: string[] = []) {
  const args = [...V8_FLAGS, ...flags, "-e", program, cluster.addresses[0]];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return JSON.parse(stdout);
}

const OTHER_HOSTS = [
  ["a worker thread", IN_WORKER, []],
  ["a program that has exposed gc", READER, ["--expose-gc"]],
];

test.each([["the main thread", READER, []], ...(isRequired("slow") ? OTHER_HOSTS : [])])(
  "a fast reader in %s runs few full collections, and changes no global or flag",
  async (_name, program, flags) => {
    const { recordCount, fullCount, before, after } = await run(program, flags);
    expect(recordCount).toBe(REPLAY_COUNT * RECORD_COUNT);
    expect(fullCount).toBeLessThan(FULL_COUNT_MAX);
    expect(after).toEqual(before);
  },
);

test("a fast reader works where V8's flags are frozen", async () => {
  const { recordCount } = await run(readerOf(1), ["--freeze-flags-after-init"]);
  expect(recordCount).toBe(RECORD_COUNT);
});
