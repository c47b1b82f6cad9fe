// Each route of the HTTP gateway, against real brokers.
import { silentLogger } from "@stratalog/base";
import { bytes, type Stratalog } from "@stratalog/client";
import { type HttpGateway, startHttpGateway } from "@stratalog/http-api";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { HttpCaller } from "../../kit/http/http-caller.ts";

const deduplication = { windowMs: 600_000 };
let cluster: TestCluster;
let log: Stratalog;
let gateway: HttpGateway;
const warnings: string[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  const logger = { ...silentLogger, warn: (_fields, message) => warnings.push(message) };
  const address = { host: "127.0.0.1", port: 0 };
  gateway = await startHttpGateway({ cluster: { brokers: cluster.addresses }, ...address, logger });
});

afterEach(() =>
  expect(warnings.splice(0).filter((text) => !text.startsWith("waiting"))).toEqual([]),
);

afterAll(async () => {
  await gateway.stop();
  await log.close();
  await cluster.stop();
});

async function call(path: string, init?: RequestInit) {
  const response = await fetch(`${gateway.url}/v1/${path}`, init);
  const text = await response.text();
  return { ...JSON.parse(text), status: response.status, text };
}

const post = (path: string, body: BodyInit, headers = {}) =>
  call(path, { method: "POST", body, headers });
const lines = (...objects: object[]) => objects.map((line) => JSON.stringify(line)).join("\n");
const valuesOf = ({ records }) => records.map(({ value }) => value);

/** The events of a stream, each with its fields. */
async function* follow(path: string, headers = {}) {
  const accept = "text/event-stream";
  const response = await fetch(`${gateway.url}/v1/${path}`, { headers: { accept, ...headers } });
  let rest = "";
  for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
    const blocks = (rest + chunk).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks.filter((text) => text !== ":")) {
      const fields = Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/)));
      yield { name: fields.event, id: fields.id, ...JSON.parse(fields.data) };
    }
  }
}

async function take(events: AsyncGenerator, count: number) {
  const taken = [];
  while (taken.length < count) taken.push((await events.next()).value);
  return taken;
}

describe("records", () => {
  it("stay byte for byte", async () => {
    await log.admin().createTopic({ name: "exact", partitions: 1 });
    const json = '{"n": 12345678901234567890}\n';
    const values = [json, "not JSON", "", Uint8Array.of(0, 255)];
    for (const value of values) await post("topics/exact/records?key=..", value);
    const stored = [];
    for await (const record of log.replay({ topic: "exact" }))
      stored.push(Buffer.from(record.value));
    expect(stored).toEqual(values.map((value) => Buffer.from(value)));
    const page = await call("topics/exact/records");
    expect(page.text).toContain(`"value":${json}`);
    expect(page.records.slice(1)).toMatchObject([
      { key: "..", text: "not JSON" },
      { text: "" },
      { base64: "AP8=" },
    ]);
  });

  it("count once with an id, which a topic without deduplication refuses", async () => {
    await log.admin().createTopic({ name: "once", partitions: 3, deduplication });
    await log.admin().createTopic({ name: "twice" });
    const id = { "idempotency-key": "pay-88" };
    const batch = lines({ value: 1 }, { value: 2, key: "a" }, { value: 3, id: "own" });
    for (const duplicate of [false, true]) {
      expect(await post("topics/once/records", "0", id)).toMatchObject({ status: 200, duplicate });
      const { results } = await post("topics/once/records/batch", batch, id);
      expect(results).toMatchObject([{ duplicate }, { duplicate }, { duplicate }]);
    }
    expect(valuesOf(await call("topics/once/records")).toSorted()).toEqual([0, 1, 2, 3]);
    expect(await post("topics/twice/records", "0", id)).toMatchObject({ status: 400 });
    expect((await call("topics/twice/records")).records).toEqual([]);
  });

  it("of a batch that is stored in part are an error with each outcome", async () => {
    const config = { "max.message.bytes": "2000" };
    await log.admin().createTopic({ name: "partly", partitions: 2, config });
    const batch = lines({ value: 1, partition: 0 }, { text: "x".repeat(5_000), partition: 1 });
    expect(await post("topics/partly/records/batch", batch)).toMatchObject({
      status: 413,
      safeToRetry: false,
      outcomes: [
        { status: "stored", result: { partition: 0, offset: "0" } },
        { status: "failed", error: { code: "MESSAGE_TOO_LARGE" } },
      ],
    });
  });

  it.each([
    ["their number", 10, "&max=7"],
    ["their size", 300_000, ""],
  ])("come once in pages that end by %s", async (_limit, size, query) => {
    const topic = `pages-${size}`;
    await log.admin().createTopic({ name: topic, partitions: 3 });
    const records = Array.from({ length: 20 }, (_, n) => ({
      key: `${n}`,
      value: "x".repeat(size),
    }));
    await log.producer().sendBatch({ topic, records });
    const pages = [];
    do
      pages.push(
        await call(`topics/${topic}/records?cursor=${pages.at(-1)?.cursor ?? ""}${query}`),
      );
    while (pages.at(-1).hasMore);
    expect(pages.length).toBeGreaterThan(2);
    const keys = pages.flatMap((page) => page.records.map(({ key }) => Number(key)));
    expect(keys.toSorted((a, b) => a - b)).toEqual([...records.keys()]);
  });

  it("come in pages up to a cursor", async () => {
    await log.admin().createTopic({ name: "bounded", partitions: 1 });
    await post("topics/bounded/records/batch", lines({ value: 1 }, { value: 2 }));
    const { cursor: to } = await call("topics/bounded/records?from=latest");
    await log.admin().addPartitions("bounded", 2);
    for (const partition of [0, 1])
      await post(`topics/bounded/records?partition=${partition}`, "3");
    const page = await call(`topics/bounded/records?to=${to}`);
    expect([valuesOf(page), page.hasMore]).toEqual([[1, 2], false]);
    expect(valuesOf(await call(`topics/bounded/records?cursor=${page.cursor}`))).toEqual([3, 3]);
    for (const query of ["to=", "to=c1.x", `to=${to}&waitMs=1`])
      expect(await call(`topics/bounded/records?${query}`)).toMatchObject({ status: 400 });
  });

  it("come as a page to a client that accepts every type", async () => {
    await log.admin().createTopic({ name: "generated", keyIndex: true });
    const headers = { accept: "application/json, text/event-stream, application/problem+json" };
    for (const route of ["records", "events"]) {
      const page = await call(`topics/generated/${route}?key=a&max=1`, { headers });
      expect(page).toMatchObject({ status: 200, records: [] });
    }
  });

  it("that were stored at the start come before caughtUp, however slow the caller is", async () => {
    await log.admin().createTopic({ name: "slow", partitions: 1 });
    const value = JSON.stringify("x".repeat(500_000));
    // They are more than the buffers of a connection take.
    for (let count = 0; count < 60; count++) await log.producer().send({ topic: "slow", value });
    const events = follow("topics/slow/records");
    await take(events, 1);
    await log.admin().addPartitions("slow", 2);
    for (const partition of [0, 1]) await post(`topics/slow/records?partition=${partition}`, "1");
    // A stream whose caller takes nothing gives up its reader, and with that its memory.
    const usedBytes = async () => {
      const metrics = await (await fetch(`${gateway.url}/metrics`)).text();
      return Number(/^stratalog_gateway_memory_used_bytes (.*)/m.exec(metrics)?.[1]);
    };
    await expect.poll(usedBytes).toBeLessThan(4 * 2 ** 20);
    const kinds = (await take(events, 63)).map((event) => event.name ?? typeof event.value);
    expect(kinds).toEqual([...Array(60).fill("string"), "caughtUp", "number", "number"]);
    await events.return();
  });

  it.each(["", "&key=b"])("end a wait, and an empty page keeps the place: %s", async (filter) => {
    const topic = `waits${filter.length}`;
    await log.admin().createTopic({ name: topic, partitions: 2 });
    await post(`topics/${topic}/records?key=b`, "1");
    const empty = await call(`topics/${topic}/records?from=latest&waitMs=50${filter}`);
    expect(empty).toMatchObject({ records: [], hasMore: false });
    const waiting = call(`topics/${topic}/records?cursor=${empty.cursor}&waitMs=25000${filter}`);
    await call(`topics/${topic}/records?from=latest&waitMs=200`);
    await post(`topics/${topic}/records?key=b`, "2");
    const page = await waiting;
    expect(valuesOf(page)).toEqual([2]);
    expect((await call(`topics/${topic}/records?cursor=${page.cursor}`)).records).toEqual([]);
  });

  it("of a burst that ends a wait are all read before hasMore is false", async () => {
    await log.admin().createTopic({ name: "burst", partitions: 3 });
    const { cursor } = await call("topics/burst/records");
    const waiting = call(`topics/burst/records?cursor=${cursor}&waitMs=25000`);
    await call("topics/burst/records?from=latest&waitMs=200");
    const records = Array.from({ length: 600 }, (_, n) => ({
      key: `${n}`,
      value: "x".repeat(1_000),
    }));
    await log
      .producer()
      .transaction((transaction) => transaction.sendBatch({ topic: "burst", records }));
    const pages = [await waiting];
    while (pages.at(-1).hasMore)
      pages.push(await call(`topics/burst/records?cursor=${pages.at(-1).cursor}`));
    expect(pages.flatMap(valuesOf)).toHaveLength(600);
  });

  it("must not be erasure marks, which could fail the other writes of their batch", async () => {
    await log.admin().createTopic({ name: "marks", keyIndex: true });
    const mark = lines({ key: "a", deleted: true, headers: { "stratalog.erase": "" } });
    const { status, detail } = await post("topics/marks/records/batch", mark);
    expect([status, detail]).toEqual([400, expect.stringContaining("is reserved")]);
  });

  it("of an open transaction come after the cursor", async () => {
    await log.admin().createTopic({ name: "open", partitions: 1 });
    const { cursor } = await log.producer().transaction(async (tx) => {
      await tx.send({ topic: "open", value: "1" });
      await post("topics/open/records", "2");
      const page = await call("topics/open/records");
      expect(page.records).toEqual([]);
      return page;
    });
    expect(valuesOf(await call(`topics/open/records?cursor=${cursor}`))).toEqual([1, 2]);
  });

  it("are followed from an event's id, which overrides the query", async () => {
    await log.admin().createTopic({ name: "live", partitions: 1 });
    const first = follow("topics/live/records?from=latest");
    const [start] = await take(first, 2);
    await post("topics/live/records/batch", lines({ value: 1 }, { value: 2 }));
    const [one] = await take(first, 2);
    await first.return();
    for (const [id, values] of [
      [start.id, [1, 2]],
      [one.id, [2]],
    ]) {
      const again = follow("topics/live/records?from=latest", { "last-event-id": id });
      const wanted = [
        { name: "cursor" },
        ...values.map((value) => ({ value })),
        { name: "caughtUp" },
      ];
      expect(await take(again, wanted.length)).toMatchObject(wanted);
      await again.return();
    }
  });

  it("of a deleted topic end a stream with a problem, and the cursor is refused", async () => {
    await log.admin().createTopic({ name: "gone", partitions: 1 });
    const events = follow("topics/gone/records");
    const [{ id }] = await take(events, 2);
    await log.admin().deleteTopic("gone");
    expect(await take(events, 2)).toMatchObject([{ name: "problem", status: 404 }, undefined]);
    await log.admin().createTopic({ name: "gone", partitions: 1 });
    expect(await call(`topics/gone/records?cursor=${id}`)).toMatchObject({ status: 410 });
  });
});

describe("events", () => {
  const create = (name: string) => log.admin().createTopic({ name, keyIndex: true, deduplication });

  it("answer a known id before the revision is checked", async () => {
    await create("carts");
    const path = "topics/carts/events?key=c-1";
    const id = { "idempotency-key": "command-1" };
    const first = await post(`${path}&expected=none`, "1", id);
    const { revision } = await post(`${path}&expected=${first.revision}`, "2");
    const repeated = await post(`${path}&expected=none`, "1", id);
    expect(repeated).toMatchObject({ status: 200, duplicate: true, revision: first.revision });
    const late = await post(`${path}&expected=${first.revision}`, "3");
    expect(late).toMatchObject({ status: 409, code: "WRONG_EXPECTED_REVISION" });
    const page = await call(path);
    expect([page.revision, valuesOf(page)]).toEqual([revision, [1, 2]]);
  });

  it("count an id for each entity by itself", async () => {
    await log
      .admin()
      .createTopic({ name: "transfers", partitions: 1, keyIndex: true, deduplication });
    const append = (key: string) =>
      post(`topics/transfers/events?key=${key}`, "1", { "idempotency-key": "t-9" });
    const { revision } = await append("ann");
    expect(await append("ann")).toMatchObject({ status: 200, duplicate: true, revision });
    expect(await append("bob")).toMatchObject({ status: 200, duplicate: false });
    expect(valuesOf(await call("topics/transfers/records"))).toEqual([1, 1]);
  });

  it("must be JSON other than null, unless they are raw", async () => {
    await create("slips");
    const refused = {
      status: 400,
      outcomeUnknown: false,
      detail: expect.stringContaining("raw=true"),
    };
    for (const body of ["{type:paid}", "", "null\n"]) {
      expect(await post("topics/slips/events?key=a", body)).toMatchObject(refused);
    }
    for (const line of [{ base64: "/w==" }, { value: null }]) {
      const batch = lines({ value: 1 }, line);
      expect(await post("topics/slips/events/batch?key=a", batch)).toMatchObject(refused);
    }
    expect((await post("topics/slips/events?key=a", "\uFEFF{}")).detail).toContain(
      "byte order mark",
    );
    expect(await post("topics/slips/events?key=a&raw=true&expected=none", "text")).toMatchObject({
      status: 200,
    });
  });

  it("of a batch have their own headers, and are refused together", async () => {
    await create("batches");
    const batch = lines({ value: 1, headers: { n: "1" } }, { value: 1, headers: { n: "2" } });
    const path = "topics/batches/events/batch?key=a&expected=none";
    expect(await post(path, batch, { "stratalog-header-by": "shop" })).toMatchObject({
      offset: "1",
    });
    expect(await post(path, batch)).toMatchObject({ status: 409 });
    const { records } = await call("topics/batches/events?key=a");
    const headers = records.map((record) => record.headers.map(({ value }) => value));
    expect(headers).toEqual([
      ["shop", "1"],
      ["shop", "2"],
    ]);
  });

  it.each(["forwards", "backwards"])("since a deletion come in pages: %s", async (direction) => {
    await create(direction);
    const stream = log.stream({ topic: direction });
    const append = async (n: number) =>
      await stream.append("a", [{ n, text: "x".repeat(400_000) }]);
    for (const n of [1, 2, 3, 4]) await append(n);
    await stream.delete("a");
    const live = [5, 6, 7, 8, 9, 10, 11];
    for (const n of live) await append(n);
    const pages = [];
    do {
      const from = pages.length === 0 ? "" : `&from=${pages.at(-1).next}`;
      pages.push(await call(`topics/${direction}/events?key=a&direction=${direction}${from}`));
    } while (pages.at(-1).next);
    expect(Math.max(...pages.map(({ records }) => records.length))).toBeLessThanOrEqual(3);
    const found = pages.flatMap(valuesOf).map(({ n }) => n);
    expect(found).toEqual(direction === "forwards" ? live : live.toReversed());
  });

  it("of one entity are followed with their revisions, and its deletion", async () => {
    await create("followed");
    const stream = log.stream({ topic: "followed" });
    await stream.append("a", [1]);
    const { revision } = await post("topics/followed/events?key=a", "2");
    const events = follow(`topics/followed/events?key=a&from=${revision}`);
    expect(await take(events, 3)).toMatchObject([{}, { value: 2, revision }, { name: "caughtUp" }]);
    await stream.append("b", [3]);
    await stream.delete("a");
    expect(await take(events, 1)).toMatchObject([{ key: "a", deleted: true, revision: "none" }]);
    await events.return();
  });

  it("of an entity end with a deletion, which has a condition and an id", async () => {
    await log.admin().createTopic({ name: "ended", partitions: 1, keyIndex: true, deduplication });
    const path = "topics/ended/events/delete?key=a";
    const id = { "idempotency-key": "close-1" };
    const { revision: stale } = await post("topics/ended/events?key=a", "1");
    const { revision } = await post("topics/ended/events?key=a", "2");
    expect(await call(path)).toMatchObject({ status: 405 });
    expect(await post(path, '{"expected":"none"}')).toMatchObject({ status: 400 });
    expect(await post(path, "", { "stratalog-header-stratalog.erase": "" })).toMatchObject({
      status: 400,
    });
    expect(await post(`${path}&expected=${stale}`, "")).toMatchObject({ status: 409 });
    const deleted = { status: 200, revision: "none", offset: "2" };
    expect(await post(`${path}&expected=${revision}`, "", id)).toMatchObject(deleted);
    await post("topics/ended/events?key=a&expected=none", "3");
    expect(await post(path, "", id)).toMatchObject({ ...deleted, duplicate: true });
    expect(valuesOf(await call("topics/ended/events?key=a"))).toEqual([3]);
    const other = await post("topics/ended/events/delete?key=b", "", id);
    expect(other).toMatchObject({ status: 200, duplicate: false, offset: "4" });
  });

  it("of an entity end with a deletion that comes in chunks, if it has no body", async () => {
    await create("chunked");
    const caller = new HttpCaller(Number(new URL(gateway.url).port));
    const headers = { "transfer-encoding": "chunked" };
    const deletion = (body: string) =>
      caller.call("/v1/topics/chunked/events/delete?key=a", { body, headers });
    expect(await deletion('{"expected":"some"}')).toMatchObject({ status: 400 });
    expect(await deletion("")).toMatchObject({ status: 200, offset: "0" });
  });

  it("refuse a revision of a topic that was created again", async () => {
    await create("again");
    const path = "topics/again/events?key=a";
    const { revision } = await post(path, "1");
    await log.admin().deleteTopic("again");
    await create("again");
    expect(await post(path, "2")).toMatchObject({ offset: "0" });
    expect(await post(`${path}&expected=${revision}`, "3")).toMatchObject({ status: 409 });
    expect(await call(`${path}&from=${revision}`)).toMatchObject({ status: 410 });
    const stream = { headers: { accept: "text/event-stream" } };
    expect(await call(`${path}&after=${revision}`, stream)).toMatchObject({ status: 410 });
    const deletion = await post(`topics/again/events/delete?key=a&expected=${revision}`, "");
    expect(deletion).toMatchObject({ status: 409 });
    expect(valuesOf(await call(path))).toEqual([2]);
  });
});

describe("jobs", () => {
  it("keep their options", async () => {
    await log.admin().createQueue({ name: "later" });
    const at = Date.now() + 3_600_000;
    const { job } = await post(`queues/later/jobs?at=${at}&attempts=2&priority=9&key=k`, "1");
    const batch = lines({ value: 2, at: new Date(at).toISOString(), attempts: 2 });
    const { results } = await post("queues/later/jobs/batch", batch);
    for (const each of [job, results[0].job]) {
      const status = await call(`queues/later/jobs/${each}?waitMs=20`);
      expect(status).toMatchObject({ job: each, state: "delayed", dueMs: at, maxAttempts: 2 });
      expect(status).not.toHaveProperty("outcome");
    }
    expect(await log.queue({ name: "later" }).get("0/0")).toMatchObject({ priority: 9 });
    expect(await post("queues/later/jobs?at=1&delayMs=1", "1")).toMatchObject({ status: 400 });
    expect(await call("queues/later/jobs/0.99")).toMatchObject({ status: 404 });
  });

  it("are awaited, with their result or their failure", async () => {
    await log.admin().createQueue({ name: "echo", keepResultsMs: 600_000 });
    const run = async (value: string) => {
      const { job } = await post("queues/echo/jobs?attempts=1", value);
      return await call(`queues/echo/jobs/${job}?waitMs=25000`);
    };
    const running = Promise.all([run("12345678901234567890"), run("fail")]);
    await using queue = log.queue({ name: "echo", result: bytes });
    const handler = (job) => (job.text() === "fail" ? Promise.reject(new Error("no")) : job.value);
    await queue.work({ handler, onError: () => {} });
    const [done, dead] = await running;
    expect(done.text).toContain('"result":{"value":12345678901234567890}');
    expect(dead).toMatchObject({ outcome: "dead", error: { message: "no" } });
  });

  it("say why a result is missing, and are refused in a queue that was created again", async () => {
    await log.admin().createQueue({ name: "plain" });
    const { job } = await post("queues/plain/jobs", "1");
    const worker = await log.queue({ name: "plain" }).work({ handler: () => {} });
    expect(await call(`queues/plain/jobs/${job}?waitMs=25000`)).toMatchObject({
      outcome: "done",
      resultError: { message: expect.stringContaining("keeps no results") },
    });
    await worker.close();
    await log.admin().deleteTopic("plain");
    await log.admin().createQueue({ name: "plain" });
    expect(await post("queues/plain/jobs", "2")).toMatchObject({ offset: "0" });
    expect(await call(`queues/plain/jobs/${job}`)).toMatchObject({ status: 410 });
    expect(await post(`queues/plain/jobs/cancel?job=${job}`, "")).toMatchObject({ status: 410 });
  });

  it("are cancelled only by a POST that names one job", async () => {
    await log.admin().createQueue({ name: "kept" });
    const { job } = await post("queues/kept/jobs", "1");
    const path = "queues/kept/jobs/cancel";
    for (const refusal of [
      await call(`${path}?job=${job}`),
      await post(path, ""),
      await post(`${path}?job=${job}&key=a`, ""),
      await post(`${path}?job=${job}`, '{"abort":true}'),
      await post(`${path}?job=${job}`, "", { "idempotency-key": "a" }),
    ]) {
      expect(refusal).toMatchObject({ status: 400, outcomeUnknown: false });
    }
    expect(await post(`${path}?job=${job}`, "")).toMatchObject({ outcome: "cancelled" });
  });
});
