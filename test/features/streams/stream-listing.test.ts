// Listings of entities against real brokers.
import { partitionOfKey, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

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

async function newStream(name: string, partitions = 1, options = {}) {
  await log.admin().createTopic({ name, partitions, keyIndex: true, ...options });
  return log.stream({ topic: name });
}

/** One page, as a client without the SDK gets it. */
function plainPage(request: object) {
  const broker = Reflect.get(log.stream({ topic: "any" }), "parts").cluster.broker(1);
  return broker.call("StreamService", "list", request, { timeoutMs: 60_000 });
}

describe("a listing", () => {
  it("fills a page across partitions, with the newest first in each", async () => {
    await using stream = await newStream("people", 4);
    expect(await stream.list()).toEqual({ entities: [], next: undefined });
    const living = [];
    for (const [timestamp, key] of ["c-1", "c-2", "x-3", "c-4", "c-5", "c-6", "c-7"].entries()) {
      const { revision } = await stream.append(key, [1, 2], { timestamp });
      if (key === "c-4") await stream.delete(key);
      else if (key !== "x-3") living.unshift({ key, revision, timestamp });
    }
    const home = ({ key }) => partitionOfKey(Buffer.from(key), 4);
    const wanted = living.toSorted((a, b) => home(a) - home(b));
    const first = await stream.list({ prefix: "c-", max: 3 });
    expect(first.entities).toEqual(wanted.slice(0, 3));
    const { next: from, entities } = JSON.parse(JSON.stringify(first));
    expect(entities[0]).toEqual({ ...wanted[0], revision: `${wanted[0].revision}` });
    const second = await stream.list({ prefix: "c-", from });
    expect(second).toEqual({ entities: wanted.slice(3), next: undefined });
  });

  it("has the exact bytes of each key", async () => {
    await using stream = await newStream("binary", 1);
    const keys = [[0xff, 0], [0xff, 1], [0xef, 0xbb, 0xbf, 0x61], []].map((key) =>
      Buffer.from(key),
    );
    for (const key of keys) await stream.append(key, [1]);
    const bytesOf = async (prefix) =>
      (await stream.list({ prefix })).entities.map(({ keyBytes }) => Buffer.from(keyBytes));
    expect(await bytesOf("")).toEqual(keys.toReversed());
    expect(await bytesOf(Uint8Array.of(0xff))).toEqual([keys[1], keys[0]]);
  });

  it("bounds the work and the size of a response, and the SDK asks on", async () => {
    await using stream = await newStream("many");
    await using producer = log.producer({ compression: "gzip" });
    const send = (keys: string[]) =>
      producer.sendBatch({ topic: "many", records: keys.map((key) => ({ key, value: 1 })) });
    await send(["rare", ...Array.from({ length: 12_000 }, (_, at) => `k${at}`)]);
    const page = await plainPage({ topic: "many", prefix: Buffer.from("rare") });
    expect(page).toMatchObject({ entities: [], nextCursor: expect.stringMatching(/./) });
    expect((await stream.list({ prefix: "rare" })).entities).toMatchObject([{ key: "rare" }]);
    expect((await stream.list({ max: 11_000 })).entities).toHaveLength(11_000);
    for (let at = 0; at < 20; at++) await send([`${at}`.padEnd(64 * 1024)]);
    expect((await plainPage({ topic: "many" })).entities).toHaveLength(16);
  });

  it("refuses foreign and malformed cursors, and topics that it cannot list", async () => {
    const cursorOf = async (stream) => {
      for (const key of "abcdefgh") await stream.append(key, [1]);
      return (await stream.list({ max: 7 })).next;
    };
    const from = await cursorOf(await newStream("first", 4));
    const foreign = { code: "OFFSET_OUT_OF_RANGE", details: { subcode: "cursor-of-other-topic" } };
    await using other = await newStream("other");
    await expect(other.list({ from })).rejects.toMatchObject(foreign);
    await log.admin().deleteTopic("first");
    await using again = await newStream("first", 4);
    await cursorOf(again);
    await expect(again.list({ from })).rejects.toMatchObject(foreign);
    const malformed = { code: "INVALID_REQUEST", details: { subcode: "cursor-malformed" } };
    await expect(other.list({ from: from.slice(0, -1) })).rejects.toMatchObject(malformed);
    await expect(plainPage({ topic: "other", cursor: "x" })).rejects.toMatchObject(malformed);
    await expect(other.list({ cursor: from })).rejects.toThrow('"from"');

    const compacted = await newStream("compacted", 1, { config: { "cleanup.policy": "compact" } });
    await expect(compacted.list()).rejects.toThrow("is compacted");
    const plain = await newStream("plain", 1, { keyIndex: false });
    await expect(plain.list()).rejects.toThrow("has no key index");
  });
});
