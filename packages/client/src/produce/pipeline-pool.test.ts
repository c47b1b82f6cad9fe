// Producers that take over each other's buffers and producer ids.
import { machineClock, machineTimers, silentLogger } from "@stratalog/base";
import { ManualTime, testRandom } from "@stratalog/base/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { grpcTransport } from "../grpc/grpc-connection.ts";
import { FakeCluster, useSteppedTime } from "../testing/index.ts";
import { Stratalog } from "../api/stratalog.ts";
import { PIPELINE_SWEEP_MS, PIPELINES_KEPT } from "./pipeline-pool.ts";

const topic = "orders";

let cluster: FakeCluster;
let log: Stratalog;
let backgroundTimers: ManualTime;

beforeEach(useSteppedTime);

beforeEach(async () => {
  cluster = await FakeCluster.start();
  cluster.createTopic(topic, 1);
  backgroundTimers = new ManualTime();
  const machine = { clock: machineClock, timers: machineTimers, logger: silentLogger };
  const transport = grpcTransport(machine);
  const environment = { ...machine, backgroundTimers, random: testRandom, transport };
  log = new Stratalog(environment, { brokers: cluster.addresses });
});

afterEach(async () => {
  await log.close();
  await cluster.stop();
});

const idCount = (): number => cluster.nextProducerId - 1;

async function stored(): Promise<unknown[]> {
  const values = [];
  for await (const record of log.replay({ topic })) values.push(record.text());
  return values;
}

function burst(count: number): Promise<unknown> {
  return Promise.all(
    Array.from({ length: count }, () => log.producer().send({ topic, value: "" })),
  );
}

describe("producers of one client", () => {
  it("need one producer id when they send one after the other, closed or not", async () => {
    for (let n = 0; n < 20; n++) {
      const producer = log.producer();
      await producer.send({ topic, value: String(n) });
      if (n % 2 === 0) await producer.close();
    }
    expect(idCount()).toBe(1);
    expect(await stored()).toEqual(Array.from({ length: 20 }, (_, n) => String(n)));
  });

  it("flush and close with their records stored, right after a predecessor has closed", async () => {
    for (let n = 0; n < 4; n++) {
      const producer = log.producer();
      void producer.enqueue({ topic, value: String(n) });
      await producer.flush();
      expect(producer.bufferedBytes).toBe(0);
      await producer.close();
    }
    expect(await stored()).toEqual(["0", "1", "2", "3"]);
  });

  it("keep their own serdes", async () => {
    const upper = log.producer({ value: { serialize: (text: string) => text.toUpperCase() } });
    const plain = log.producer();
    for (const producer of [upper, plain, upper, plain]) await producer.send({ topic, value: "a" });
    expect(await stored()).toEqual(["A", "a", "A", "a"]);
  });

  it("share nothing when their settings differ", async () => {
    await log.producer().send({ topic, value: "" });
    await log.producer({ compression: "gzip" }).send({ topic, value: "" });
    expect(idCount()).toBe(2);
  });

  it("do not take a pipeline from a serde that is running", async () => {
    await burst(1);
    let inner: Promise<unknown> | undefined;
    const serialize = (text: string): string => {
      inner = log.producer().send({ topic, value: "inner" });
      return text;
    };
    const outer = log.producer({ value: { serialize } });
    void outer.enqueue({ topic, value: "outer" });
    expect(outer.bufferedBytes).toBeGreaterThan(0);
    await Promise.all([outer.flush(), inner]);
    expect(await stored()).toEqual(expect.arrayContaining(["inner", "outer"]));
  });

  it("neither wait for nor give up the records of a successor", async () => {
    const lingering = { lingerMs: 60_000 };
    const [first, second] = [log.producer(lingering), log.producer(lingering)];
    void first.enqueue({ topic, value: "first" });
    await first.flush();
    const sent = second.send({ topic, value: "second" });
    expect(first.bufferedBytes).toBe(0);
    await first.close({ timeoutMs: 0 });
    expect(second.bufferedBytes).toBeGreaterThan(0);
    await second.close();
    expect(await sent).toMatchObject({ offset: 1n });
  });

  it("reuse a pipeline whose only record was refused", async () => {
    await burst(1);
    await expect(log.producer().send({ topic, value: "", timestamp: 0.5 })).rejects.toThrow(
      "timestamp",
    );
    await expect(log.producer().send({ topic, value: "", partition: -1 })).rejects.toThrow(
      "partitions",
    );
    await burst(1);
    expect(idCount()).toBe(1);
  });

  it("let go of the pipelines of a burst once they are idle", async () => {
    const count = PIPELINES_KEPT + 4;
    await burst(count);
    await burst(count);
    expect(idCount()).toBe(count);
    backgroundTimers.advance(2 * PIPELINE_SWEEP_MS);
    await burst(count);
    expect(idCount()).toBe(count + 4);
  });
});
