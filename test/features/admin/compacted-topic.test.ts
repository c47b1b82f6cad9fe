// A topic with records becomes a compacted one.
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { RunningProgram } from "../../kit/strata/strata-process.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";

const COMPACT = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1" };
const topic = "prices";
const LEFT = "a\t3\nb\t5\nx\t9\n";

let cluster: ProcessCluster;
let client: Stratalog;

async function strata(...args: readonly string[]): Promise<string> {
  const env = { STRATALOG_BROKERS: cluster.addresses.join() };
  const running = new RunningProgram(process.execPath, [STRATA, ...args], { env });
  const { stdout, stderr } = await running.finished;
  return stdout + stderr;
}

beforeAll(async () => {
  const settings = { "log.cleaner.backoff.ms": 50, "wal.checkpoint.interval.ms": 100 };
  cluster = await ProcessCluster.start({ brokers: 1, settings });
  client = connect({ brokers: cluster.addresses });
  const admin = client.admin();
  await admin.createTopic({ name: topic, partitions: 1 });
  await using producer = client.producer();
  let offset = 0;
  for (const keys of ["x x", "x a x b x", "x", "x x"]) {
    const records = keys.split(" ").map((key) => ({ key, value: offset, timestamp: offset++ }));
    await producer.append({
      topic,
      partition: 0,
      records,
      expectedOffset: offset - records.length,
    });
  }
  await admin.alterConfig(topic, { set: COMPACT });
  await eventually("the topic is compacted", async () => {
    return (await admin.describeCompaction(topic))[0]?.cleanOffset === 10n;
  });
});

afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

describe("a compacted topic", () => {
  it("is described by the command line", async () => {
    expect(await strata("topic", "describe", topic)).toMatch(/compacted to\D+0\D+10\D/i);
  });

  it("is replayed without the removed records", async () => {
    expect(await strata("replay", topic)).toBe(LEFT);
  });

  it("finds the next record that is left for the time of a removed one", async () => {
    for (const [timestamp, offset] of [3, 3, 3, 3, 5, 5, 9, 9, 9, 9, 10].entries()) {
      const [found] = await client.admin().listOffsets({ topic, at: { timestamp } });
      expect(found?.offset).toBe(BigInt(offset));
    }
  });

  it("refuses a deletion by offset", async () => {
    const deletion = client.admin().deleteRecords(topic, { before: "latest" });
    await expect(deletion).rejects.toThrow("cleanup.policy=compact,delete");
  });

  it.each(["none", "gzip"] as const)(
    "refuses only the records without a key, in %s",
    async (name) => {
      await client.admin().createTopic({ name, partitions: 1, config: COMPACT });
      const producer = client.producer({ compression: name });
      const sends = [null, "a", "b", null, null, "c"].map((key) => {
        return producer.send({ topic: name, key, value: "v".repeat(200) }).then(
          ({ offset }) => offset,
          (error: Error) => error.message,
        );
      });
      const refused = expect.stringContaining("each record needs a key");
      expect(await Promise.all(sends)).toEqual([refused, 0n, 1n, refused, refused, 2n]);
    },
  );

  it("refuses only the records whose time is out of bounds, or that lack a key", async () => {
    const name = "timely";
    const config = { ...COMPACT, "message.timestamp.after.max.ms": "3600000" };
    await client.admin().createTopic({ name, partitions: 1, config });
    const producer = client.producer();
    const tomorrow = Date.now() + 86_400_000;
    const sends = [{}, { timestamp: tomorrow }, { timestamp: 1 }, { key: null }, {}].map((own) => {
      return producer.send({ topic: name, key: "a", value: "v", ...own }).then(
        ({ offset }) => offset,
        (error: Error) => error.message,
      );
    });
    expect(await Promise.all(sends)).toEqual([
      0n,
      expect.stringContaining("message.timestamp.after.max.ms"),
      1n,
      expect.stringContaining("each record needs a key"),
      2n,
    ]);
  });

  it("keeps the broker's time in what is left of a batch", async () => {
    const name = "stamped";
    const config = { ...COMPACT, "message.timestamp.type": "LogAppendTime" };
    await client.admin().createTopic({ name, partitions: 1, config });
    const records = ["a", "a", "b"].map((key) => ({ key, value: "v", timestamp: 1 }));
    await client.producer().append({ topic: name, partition: 0, records, expectedOffset: 0 });
    await eventually("the topic is compacted", async () => {
      return (await client.admin().describeCompaction(name))[0]?.cleanOffset === 3n;
    });
    const left: (readonly [bigint, boolean])[] = [];
    for await (const record of client.replay({ topic: name, from: { timestamp: 2 } })) {
      left.push([record.offset, record.timestamp > 1]);
    }
    expect(left).toEqual([
      [1n, true],
      [2n, true],
    ]);
  });

  it("loses a tombstone after its retention, and an older view still loses the key", async () => {
    const name = "sessions";
    const config = { ...COMPACT, "delete.retention.ms": "0" };
    await client.admin().createTopic({ name, partitions: 1, config });
    const producer = client.producer();
    await producer.send({ topic: name, key: "a", value: "1" });
    const view = await client.materialize<string>({
      topic: name,
      fold: (_state, record) => record.text() ?? undefined,
    });
    await producer.send({ topic: name, key: "a", value: null });
    await producer.send({ topic: name, key: "b", value: "2" });
    await eventually("the tombstone is gone", async () => {
      for await (const _ of client.replay({ topic: name, keys: ["a"] })) return false;
      return true;
    });
    await view.refresh();
    expect([...view]).toEqual([["b", "2"]]);
  });
});
