// A copy of an erasure mark must not erase the events that its key has stored since.
import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { connect as connectOverHttp } from "@stratalog/client/fetch";
import { startHttpGateway } from "@stratalog/http-api";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { strata as spawnStrata } from "../../kit/strata/strata-process.ts";

const WEEKLY = { partitions: 1, keyIndex: true, erasure: { withinMs: 7 * 86_400_000 } };
const HISTORY = ["old", "MARK", "new"];

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function recordsOf(topic: string, client = log) {
  const records = [];
  for await (const record of client.replay({ topic })) records.push(record);
  return records;
}

const contentOf = async (topic: string) =>
  (await recordsOf(topic)).map((record) =>
    record.header("stratalog.erase") === undefined ? record.json() : "MARK",
  );

/** A topic whose one key was erased and used again. The times of its events say the opposite. */
async function erasedAndReused(name: string) {
  await log.admin().createTopic({ name, ...WEEKLY });
  const [producer, key] = [log.producer(), "ann"];
  await producer.send({ topic: name, key, value: '"old"', timestamp: Date.now() + 60_000 });
  await log.stream({ topic: name }).delete(key, { erase: true });
  await producer.send({ topic: name, key, value: '"new"', timestamp: Date.now() - 60_000 });
  return (await recordsOf(name))[1];
}

/** Only a command that reads its standard input needs a process. */
function strata(line: string, input?: string) {
  const env = { STRATALOG_BROKERS: cluster.addresses.join() };
  return input === undefined ? runStrata(line, env) : spawnStrata(line.split(" "), { input, env });
}

describe("a redrive for all readers", () => {
  /** Makes dead letters of all records of a topic that `fails` selects, and sends them back. */
  async function redriven(topic: string, fails: (content: unknown) => boolean) {
    const consumer = log.consumer({ group: topic, topics: [topic] });
    const handler = (record) => {
      if (fails(record.json())) throw new Error("failed");
    };
    const run = consumer.run({ handler, deadLetter: true, retry: { attempts: 1 } });
    await log.admin().waitForGroup(topic, { topic, to: "end" });
    await consumer.close();
    await run;
    return await strata(`dlq redrive ${topic}.dlq --all-readers`);
  }

  it.each([
    ["mark-letter", null, "would delete its entity's newer events"],
    ["erased-letter", "old", "would undo its entity's deletion or erasure"],
  ])("refuses an outdated letter in %s", async (topic, failing, reason) => {
    await erasedAndReused(topic);
    const { code, stderr } = await redriven(topic, (content) => content === failing);
    expect([code, stderr]).toEqual([1, expect.stringContaining(reason)]);
    expect(await contentOf(topic)).toEqual(HISTORY);
  });

  it("sends a current event, and the deletion of an entity that has stayed deleted", async () => {
    await erasedAndReused("current-letters");
    const stream = log.stream({ topic: "current-letters" });
    await stream.delete("ann");
    await stream.append("bob", ["kept"]);
    const { code } = await redriven("current-letters", (one) => one === null || one === "kept");
    expect(code).toBe(0);
    expect(await contentOf("current-letters")).toEqual([
      ...HISTORY,
      null,
      "kept",
      null,
      null,
      "kept",
    ]);
  });
});

describe("the SDK", () => {
  const REFUSED = "copy of an erasure mark";

  it("refuses a mark that a reader gave, by every way of sending", async () => {
    const topic = "forwarded";
    const { key, value, headers } = await erasedAndReused(topic);
    const record = { key, value, headers };
    const asObject = Object.fromEntries(headers.map((header) => [header.key, header.value]));
    // The first call waits for the topic's metadata, and the others do not.
    await using fresh = cluster.connect();
    const producer = fresh.producer();
    for (const send of [
      () => producer.send({ topic, ...record }),
      () => producer.send({ topic, ...record, keepIdHeader: true }),
      () => producer.send({ topic, ...record, headers: asObject }),
      () => producer.sendBatch({ topic, records: [record] }),
      () => producer.append({ topic, partition: 0, records: [record], expectedOffset: 3 }),
      async () => await producer.enqueue({ topic, ...record }),
      () => fresh.stream({ topic }).delete("ann", { headers }),
    ]) {
      await expect(send()).rejects.toThrow(REFUSED);
    }
    await producer.send({ topic, key, value: '"next"' });
    expect(await contentOf(topic)).toEqual([...HISTORY, "next"]);
  });

  it("refuses a mark that came through the gateway, as the gateway does", async () => {
    const topic = "over-http";
    await erasedAndReused(topic);
    const address = { host: "127.0.0.1", port: 0, logger: silentLogger };
    const gateway = await startHttpGateway({ cluster: { brokers: cluster.addresses }, ...address });
    onTestFinished(() => gateway.stop());
    const http = connectOverHttp({ url: gateway.url });
    const [, { headers }] = await recordsOf(topic, http);
    const copy = { topic, key: "ann", value: null, headers };
    await expect(log.producer().send(copy)).rejects.toThrow(REFUSED);
    await expect(http.producer().send(copy)).rejects.toThrow("is reserved");
    expect(await contentOf(topic)).toEqual(HISTORY);
  });

  it("still erases on purpose, and copies a mark to a topic without a key index", async () => {
    const topic = "deliberate";
    const { key, value, headers } = await erasedAndReused(topic);
    await log.admin().createTopic({ name: "audit", partitions: 1 });
    await log.producer().send({ topic: "audit", key, value, headers });
    await log.stream({ topic }).delete("ann", { erase: true, headers });
    await log.producer().send({ topic, key, value, headers: { "stratalog.erase": "" } });
    expect(await contentOf("audit")).toEqual(["MARK"]);
    expect(await contentOf(topic)).toEqual([...HISTORY, "MARK", "MARK"]);
  });
});

describe("strata produce", () => {
  const REFUSED = /line \d of the input is an erasure mark, and would also erase a newer event/;
  let saved: string;
  let mark: string;

  beforeAll(async () => {
    await erasedAndReused("source");
    saved = (await strata("replay source --json")).stdout;
    mark = saved.split("\n")[1];
  });

  it("refuses to load a mark into its own topic again", async () => {
    const { key, value, headers } = JSON.parse(mark);
    for (const input of [mark, JSON.stringify({ key, value, headers })]) {
      const { code, stderr } = await strata("produce source --json", input);
      expect([code, stderr]).toEqual([1, expect.stringMatching(REFUSED)]);
    }
    expect(await contentOf("source")).toEqual(HISTORY);
  });

  it("refuses a mark for a key with a newer event in another topic, also a deleted one", async () => {
    await log.admin().createTopic({ name: "live", ...WEEKLY });
    await log.stream({ topic: "live" }).append("ann", ["own"]);
    await log.stream({ topic: "live" }).delete("ann");
    expect((await strata("produce live --json", saved)).stderr).toMatch(REFUSED);
    expect(await contentOf("live")).toEqual(["own", null, "old"]);
  });

  it("moves a whole log with its marks, and can repeat that with message ids", async () => {
    await log
      .admin()
      .createTopic({ name: "moved", ...WEEKLY, deduplication: { windowMs: 600_000 } });
    expect((await strata("produce moved --json --id load", saved)).code).toBe(0);
    const again = await strata("produce moved --json --id load", saved);
    expect(again).toMatchObject({ code: 0, stderr: expect.stringContaining("3 duplicates") });
    expect(await contentOf("moved")).toEqual(HISTORY);
  });

  it("continues an interrupted load across a mark", async () => {
    await log.admin().createTopic({ name: "resumed", ...WEEKLY });
    const timestamp = JSON.parse(mark).timestamp - 1;
    const input = saved.replace(/"timestamp":\d+/, `"timestamp":${timestamp}`);
    for (const lines of ["1", "2-"]) {
      expect((await strata(`produce resumed --json --lines ${lines}`, input)).code).toBe(0);
    }
    expect(await contentOf("resumed")).toEqual(HISTORY);
  });
});
