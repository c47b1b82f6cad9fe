// Appends that share a batch, and appends to several keys, against a real broker.
import { DEADLINES } from "@stratalog/base/testing";
import { partitionOfKey, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const INDEXED = { "index.keys": "true", "message.id.window.ms": "3600000" };
const KEYS = Array.from({ length: 40 }, (_, at) => `key-${at}`);

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 1 });
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newStream(name: string, { config = {}, partitions = 1, producer = {} } = {}) {
  await log.admin().createTopic({ name, partitions, config: { ...INDEXED, ...config } });
  return log.stream({ topic: name, producer });
}

const outcomeOf = (call) =>
  call.then(
    ({ duplicate }) => (duplicate ? "duplicate" : "stored"),
    ({ code }) => code,
  );

describe("concurrent appends", () => {
  it("share batches, and those of one key keep their order", async () => {
    await using stream = await newStream("shared");
    const before = log.metrics().batchesStored;
    const events = [0, 1, 2, 3, 4];
    const results = await Promise.all(
      KEYS.map((key) =>
        Promise.all(events.map((n) => stream.append(key, [n], { expected: n ? "some" : "none" }))),
      ),
    );
    expect(log.metrics().batchesStored - before).toBe(events.length);
    for (const [at, key] of KEYS.entries()) {
      const read = await stream.read(key);
      expect(read.events).toEqual(events);
      expect(read.records.map(({ offset }) => offset)).toEqual(
        results[at].map(({ revision }) => revision),
      );
    }
  });

  it.each(["none", "gzip"])(
    "each get their own outcome, with compression %s",
    async (compression) => {
      const config = { "max.message.bytes": "2000", "message.timestamp.before.max.ms": "3600000" };
      await using stream = await newStream(`mixed-${compression}`, {
        config,
        producer: { compression },
      });
      for (const key of ["conflict", "repeat", "owner", "partly"])
        await stream.append(key, [1], { id: `of-${key}` });
      const noise = Array.from({ length: 400 }, (_, at) => Math.sin(at).toString(36).slice(3)).join(
        "",
      );
      const odd = [
        ["WRONG_EXPECTED_REVISION", "conflict", [2], { expected: "none" }],
        ["duplicate", "repeat", [1], { expected: "none", id: "of-repeat" }],
        ["stored", "namesake", [1], { expected: "none", id: "of-owner" }],
        ["MESSAGE_ID_CONFLICT", "partly", [1, 2], { ids: ["of-partly", "new"] }],
        ["MESSAGE_TOO_LARGE", "large", [noise], {}],
        ["INVALID_REQUEST", "ancient", [1], { timestamp: 5 }],
      ];
      const calls = KEYS.flatMap((key, at) => [
        ["stored", key, [1, 2], { expected: "none" }],
        ...odd.slice(at, at + 1),
      ]);
      const outcomes = await Promise.all(
        calls.map(([, ...call]) => outcomeOf(stream.append(...call))),
      );
      expect(outcomes).toEqual(calls.map(([outcome]) => outcome));
      for (const key of KEYS) expect((await stream.read(key)).events).toEqual([1, 2]);
      expect((await stream.append("end", [1])).offset).toBe(BigInt(5 + 2 * KEYS.length));
    },
  );

  it("are all stored before `close` resolves", async () => {
    const stream = await newStream("closing");
    const calls = ["a", "b", "a", "c", "a"].map((key) =>
      outcomeOf(stream.append(key, [1], { expected: key === "b" ? 9 : "any" })),
    );
    await stream.close();
    expect(await Promise.all(calls)).toEqual([
      "stored",
      "WRONG_EXPECTED_REVISION",
      "stored",
      "stored",
      "stored",
    ]);
  });
});

describe("an append", () => {
  it("names its place, also as a duplicate, as a deletion and as JSON", async () => {
    await using stream = await newStream("places", { partitions: 3 });
    const place = { topic: "places", partition: partitionOfKey(Buffer.from("a"), 3) };
    for (const duplicate of [false, true]) {
      const appended = await stream.append("a", [1, 2], { id: "x" });
      expect(appended).toEqual({ revision: 1n, duplicate });
      expect(JSON.parse(JSON.stringify(appended))).toMatchObject({ ...place, offset: "1" });
      const { topic, partition, offset } = await stream.delete("a", { id: "y" });
      expect({ topic, partition, offset }).toEqual({ ...place, offset: 2n });
    }
  });

  it("takes the timestamps of imported history, whose ids still count", async () => {
    await using stream = await newStream("history");
    await stream.append("a", [1, 2], { timestamp: new Date(1_000), id: "x" });
    await stream.append("a", [0, 3_000], { timestamp: (event) => event });
    for (const timestamp of [() => undefined, "today", new Date(Number.NaN), 1.5]) {
      expect(await outcomeOf(stream.append("a", [9], { timestamp }))).toBe("INVALID_REQUEST");
    }
    expect(await outcomeOf(stream.append("a", [1, 2], { id: "x" }))).toBe("duplicate");
    const { records } = await stream.read("a");
    expect(records.map(({ timestamp }) => timestamp)).toEqual([1_000, 1_000, 0, 3_000]);
  });
});

describe("AppendMany of plain gRPC", () => {
  const write = (key: string, expected, ...ids: string[]) => {
    return {
      key: Buffer.from(key),
      expected,
      events: ids.map((id) => ({ id, value: Buffer.from("1") })),
    };
  };
  const appendMany = async (topic: string, ...streams) =>
    await (await log.connection({ brokerId: 1 })).call(
      "StreamService",
      "appendMany",
      { topic, streams },
      { timeoutMs: DEADLINES.waitMs },
    );
  const none = { none: true };

  it("stores all or nothing, names every loser, and stores an id once", async () => {
    await using stream = await newStream("bank");
    const opening = [
      write("ann", none, "", "t-1"),
      write("blocked", none),
      write("bob", undefined, ""),
    ];
    expect(await appendMany("bank", ...opening)).toEqual({
      revisions: [1, -1, 2],
      offset: 2,
      duplicate: false,
    });
    const repeat = await appendMany("bank", ...opening, write("cy", none, "t-2"));
    expect(repeat).toEqual({ revisions: [], offset: 1, duplicate: true });
    const stale = [
      write("cy", undefined, ""),
      write("ann", { revision: 0 }, ""),
      write("di", none),
      write("bob", none),
    ];
    await expect(appendMany("bank", ...stale)).rejects.toMatchObject({
      code: "WRONG_EXPECTED_REVISION",
      details: { failedStreams: "1,3", key: "ann", actualRevision: 1 },
    });
    const moved = await appendMany("bank", write("cy", none, "t-1"), write("ann", undefined, ""));
    expect(moved).toEqual(repeat);
    expect(await outcomeOf(appendMany("bank", write("cy", none, "t-1")))).toBe("stored");
    expect((await stream.append("end", [1])).offset).toBe(4n);
  });

  it("refuses what it cannot make atomic or cannot mean, with the reason", async () => {
    await newStream("one");
    await newStream("two", { partitions: 2 });
    const ann = write("ann", none, "");
    await expect(appendMany("two", ann)).rejects.toThrow("has 2 partitions");
    await expect(appendMany("one", ann, ann)).rejects.toThrow("listed twice");
    await expect(appendMany("one", ann, write("bob", undefined))).rejects.toThrow("neither");
    await expect(appendMany("one", write("bob", none))).rejects.toThrow("events");
    await expect(appendMany("one", write("bob", { listed: true }, ""))).rejects.toThrow(
      "needs a revision",
    );
  });
});
