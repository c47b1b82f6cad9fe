// The SDK, with its default timeouts, far over its quota at a whole broker in simulated time.
import { silentLogger } from "@stratalog/base";
import { Stratalog } from "@stratalog/client";
import type { Connection } from "@stratalog/client/internal";
import { expect, test } from "vitest";
import { LocalPort } from "../../packages/server/gateways/src/local/local-port.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const topic = "orders";
const BYTES_PER_SECOND = 10_000;
const value = new Uint8Array(10_000);
const upTo = (count: number): bigint[] => Array.from({ length: count }, (_, at) => BigInt(at));

async function connectTo(cluster: OperatedCluster) {
  const { clock, timers, random } = cluster.machine(1).node;
  const port = new LocalPort({
    listener: "client",
    clock,
    timers,
    services: cluster.services,
    port: 1,
  });
  await port.start();
  const transport = { connect: () => port.connect("client") as unknown as Connection };
  const log = new Stratalog(
    { clock, timers, random, transport, logger: silentLogger },
    { brokers: ["127.0.0.1:1"] },
  );
  /** Lets time pass until the work is done. */
  const timed = async <T>(work: Promise<T>): Promise<{ result: T; seconds: number }> => {
    const startMs = clock.monotonicMs();
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    expect(await cluster.until(() => isOver, 600_000)).toBe(true);
    return { result: await work, seconds: (clock.monotonicMs() - startMs) / 1_000 };
  };
  return { log, timed };
}

test("two producers share the rate within a tenth, in order, for longer than their timeouts", async () => {
  using cluster = await OperatedCluster.found(1, 0);
  const { log, timed } = await connectTo(cluster);
  await timed(log.access().setQuota("default", { produce: BYTES_PER_SECOND }));
  const sends = [0, 1].map((partition) => {
    const producer = log.producer({ maxBatchBytes: 16_384, maxInFlight: 2 });
    return producer.sendBatch({ topic, records: upTo(80).map(() => ({ partition, value })) });
  });
  const { result, seconds } = await timed(Promise.all(sends));
  expect(result.map((all) => all.map(({ offset }) => offset))).toEqual([upTo(80), upTo(80)]);
  expect(Math.abs((160 * value.length) / seconds / BYTES_PER_SECOND - 1)).toBeLessThan(0.1);
});

test("pauses longer than any timeout end no replay, and cost no member its partitions", async () => {
  using cluster = await OperatedCluster.found(1, 0);
  const { log, timed } = await connectTo(cluster);
  const records = upTo(60).map(() => ({ partition: 0, value }));
  await timed(log.producer({ maxBatchBytes: 262_144 }).sendBatch({ topic, records }));
  await timed(log.access().setQuota("default", { fetch: BYTES_PER_SECOND, requests: 1 }));
  const member = log.consumer({ group: "slow", topics: [topic], fromBeginning: true });
  const seen: (bigint | "revoked")[] = [];
  member.on("revoked", () => void seen.push("revoked"));
  void member.run({ handler: ({ offset }) => void seen.push(offset) });
  const replay = async (): Promise<bigint[]> => {
    const offsets = [];
    for await (const { offset } of log.replay({ topic })) offsets.push(offset);
    return offsets;
  };
  const { result, seconds } = await timed(replay());
  await cluster.until(() => seen.length >= 60, 600_000);
  expect([result, seen]).toEqual([upTo(60), upTo(60)]);
  expect(seconds).toBeGreaterThan(45);
});
