// The HTTP gateway's memory budget, with callers that are slow, greedy or gone.
import { once } from "node:events";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { eventsUntil, requestHead } from "../../kit/http/http-caller.ts";
import { runsLong } from "../../kit/long-tests.ts";

const MIB = 1024 * 1024;
const LIMIT_BYTES = 64 * MIB;
/** The reference allows twice the limit and 250 MiB, of which an idle gateway takes about 100. */
const GROWTH_BYTES_MAX = 2 * LIMIT_BYTES + 150 * MIB;
const RECORD_COUNT = 4_000;
const READER_COUNT = 1_000;
const FOLLOW = requestHead("GET /v1/topics/large/records", "accept: text/event-stream");
const POST = "POST /v1/topics/small/records";

let cluster: TestCluster;
let log: Stratalog;
let gateway: GatewayProcess;
const sockets: Socket[] = [];

const startGateway = (...flags: string[]) =>
  GatewayProcess.start(["--brokers", cluster.addresses.join(), ...flags]);

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  gateway = await startGateway("--memory", `${LIMIT_BYTES / MIB}MiB`);
  for (const name of ["large", "small"]) await log.admin().createTopic({ name, partitions: 3 });
  await fill("large");
});

function fill(topic: string) {
  const records = Array.from({ length: RECORD_COUNT }, (_, n) => {
    return { key: `${n}`, value: Buffer.alloc(10_000, "x") };
  });
  return log.producer().sendBatch({ topic, records });
}

afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  // The one open request is the one for the metrics.
  await expect.poll(() => gateway.gauge("open_requests")).toBe(1);
  await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(0);
});

afterAll(async () => {
  await gateway.stop("SIGKILL");
  await log.close();
  await cluster.stop();
});

function open(bytes: string): Socket {
  sockets.push(gateway.sendRaw(bytes));
  return sockets.at(-1);
}

describe("readers", () => {
  it("that never read stay within the budget, and leave room for health and writes", async () => {
    await gateway.call("/v1/topics/large/records");
    const idleBytes = await gateway.gauge("resident_memory_bytes");
    const statuses: string[] = [];
    for (let count = 0; count < READER_COUNT; count++) {
      const socket = open(FOLLOW).once("readable", () => statuses.push(`${socket.read(12)}`));
    }
    const peak = { used: 0, resident: 0 };
    for (let roundsLeft = 20; roundsLeft > 0; await delay(100)) {
      if (statuses.length === READER_COUNT) roundsLeft--;
      expect(await gateway.call("/healthz")).toMatchObject({ status: 200 });
      expect(await gateway.call("/v1/topics/small/records", { body: "1" })).toMatchObject({
        status: 200,
      });
      peak.used = Math.max(peak.used, await gateway.gauge("memory_used_bytes"));
      peak.resident = Math.max(peak.resident, await gateway.gauge("resident_memory_bytes"));
    }
    expect(new Set(statuses)).toEqual(new Set(["HTTP/1.1 200", "HTTP/1.1 503"]));
    expect(peak.used).toBeLessThanOrEqual(LIMIT_BYTES);
    expect(peak.resident - idleBytes).toBeLessThan(GROWTH_BYTES_MAX);
  });

  it("that have caught up and never read stay within it when large batches arrive", async () => {
    await log.admin().createTopic({ name: "later", partitions: 3 });
    const idleBytes = await gateway.gauge("resident_memory_bytes");
    const follow = requestHead("GET /v1/topics/later/records", "accept: text/event-stream");
    // They come in small groups, so that the budget fills with those that have caught up.
    for (let statuses = []; !statuses.includes("HTTP/1.1 503") && sockets.length < READER_COUNT;) {
      const group = Array.from({ length: 10 }, () => open(follow));
      statuses = await Promise.all(
        group.map((socket) => once(socket, "readable").then(() => `${socket.read(12)}`)),
      );
    }
    expect(sockets.length).toBeLessThan(LIMIT_BYTES / MIB + 10);
    await fill("later");
    expect(await gateway.call("/healthz")).toMatchObject({ status: 200 });
    const residentBytes = await gateway.gauge("resident_memory_bytes");
    expect(residentBytes - idleBytes).toBeLessThan(GROWTH_BYTES_MAX);
  });

  it("that wait for memory do not take that of writes", async () => {
    await log.admin().createTopic({ name: "crowded", partitions: 1 });
    // On one connection they all arrive at once, and before the write.
    const reads = requestHead("GET /v1/topics/large/records").repeat(1_050);
    open(`${reads}${requestHead("POST /v1/topics/crowded/records", "content-length: 1")}1`);
    const stored = log.replay({
      topic: "crowded",
      follow: true,
      signal: AbortSignal.timeout(60_000),
    });
    for await (const { offset } of stored) return expect(offset).toBe(0n);
  });

  it("that pause give their buffers back, and still get every record once", async () => {
    const offsets = [[], [], []];
    let count = 0;
    for await (const { name, data } of gateway.follow("/v1/topics/large/records")) {
      if (name === "caughtUp") break;
      if (name !== "message") continue;
      offsets[data.partition].push(Number(data.offset));
      // Twice, each time with more records left than the sockets can hold.
      if (++count !== 1 && count !== 500) continue;
      await expect.poll(() => gateway.gauge("memory_used_bytes")).toBeLessThan(MIB);
    }
    expect(count).toBe(RECORD_COUNT);
    for (const list of offsets) expect(list).toEqual([...list.keys()]);
  });

  it("that send requests ahead and vanish leave nothing behind", async () => {
    const page = requestHead("GET /v1/topics/large/records");
    const wait = requestHead("GET /v1/topics/small/records?from=latest&waitMs=25000&key=none");
    open(wait + page + FOLLOW + `${requestHead(POST, "content-length: 1")}1` + page);
    await expect.poll(() => gateway.gauge("open_requests")).toBe(6);
  });

  const runsMany = runsLong(
    "a thousand live streams of the HTTP gateway",
    "they take long to open",
  );

  it.skipIf(!runsMany).each(["records", "events?key=a"])(
    "get new %s, a thousand at a time",
    async (path) => {
      const name = path.slice(0, 6);
      await log.admin().createTopic({ name, partitions: 3, keyIndex: true });
      await using own = await startGateway("--memory", "2GiB");
      const streams = [];
      while (streams.length < READER_COUNT) {
        const more = Array.from({ length: 50 }, () => own.follow(`/v1/topics/${name}/${path}`));
        for (const events of await Promise.all(more.map((each) => eventsUntil(each, "caughtUp")))) {
          expect(events.at(-1)).toMatchObject({ name: "caughtUp" });
        }
        streams.push(...more);
      }
      for (const value of [1, 2, 3]) {
        await own.call(`/v1/topics/${name}/events?key=a`, { body: `${value}` });
        for (const events of await Promise.all(
          streams.map((each) => eventsUntil(each, "message")),
        )) {
          expect(events.at(-1).data.value).toBe(value);
        }
      }
    },
  );
});

describe("uploads", () => {
  const CLOSE = "connection: close";
  const chunk = (bytes: string) => `${bytes.length.toString(16)}\r\n${bytes}\r\n`;
  const chunked = (...chunks: string[]) =>
    requestHead(POST, "transfer-encoding: chunked") + chunks.map(chunk).join("");
  const endOf = async (topic: string) =>
    (await gateway.call(`/v1/topics/${topic}/records?from=latest`)).cursor;
  const storedAfter = async (cursor: string) =>
    (await gateway.call(`/v1/topics/small/records?cursor=${cursor}`)).records;
  const statusOf = async (socket: Socket) =>
    Number(String((await once(socket.resume(), "data"))[0]).split(" ")[1]);

  it("may come in chunks, or after 100 Continue", async () => {
    const cursor = await endOf("small");
    expect(await statusOf(open(chunked("[1,", "2]", "")))).toBe(200);
    const socket = open(requestHead(POST, "content-length: 5", "expect: 100-continue"));
    expect(await statusOf(socket)).toBe(100);
    socket.write("[1,2]");
    expect(await statusOf(socket)).toBe(200);
    expect(await storedAfter(cursor)).toMatchObject([{ value: [1, 2] }, { value: [1, 2] }]);
  });

  it("that break off store nothing", async () => {
    const cursor = await endOf("small");
    const part = "x".repeat(100_000);
    const halves = [chunked(part), requestHead(POST, "content-length: 200000") + part].map(open);
    await expect.poll(() => gateway.gauge("memory_used_bytes")).toBeGreaterThan(700_000);
    halves[0].end();
    halves[1].resetAndDestroy();
    await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(0);
    expect(await storedAfter(cursor)).toEqual([]);
  });

  it("that are too large are refused, if possible before they are sent", async () => {
    const length = `content-length: ${4 * MIB + 1}`;
    expect(await statusOf(open(requestHead(POST, length, "expect: 100-continue")))).toBe(413);
    expect(await statusOf(open(chunked("x".repeat(4 * MIB), "x")))).toBe(413);
    expect(await statusOf(open(requestHead(POST, `padding: ${"x".repeat(33_000)}`)))).toBe(431);
    expect(await statusOf(open(requestHead(POST, "expect: more")))).toBe(417);
    expect(await statusOf(open(`${chunked("x")}not a chunk\r\n`))).toBe(400);
  });

  it("count a request's headers once for each line of a batch", async () => {
    const headers = { "stratalog-header-long": "x".repeat(30_000) };
    const body = '{"value":1}\n'.repeat(1_000);
    const answer = await gateway.call("/v1/topics/small/records/batch", { body, headers });
    expect(answer).toMatchObject({ status: 413, outcomeUnknown: false });
  });

  it("never lose a header that follows many others: it is kept, or the request is refused", async () => {
    const cursor = await endOf("small");
    const sendAfter = (count: number) => {
      const headers = [...Array(count).fill("a: b"), "stratalog-header-last: 1"];
      return open(`${requestHead(POST, CLOSE, "content-length: 1", ...headers)}1`);
    };
    expect(await statusOf(sendAfter(2_500))).toBe(431);
    await text(sendAfter(240));
    expect(await storedAfter(cursor)).toMatchObject([{ headers: [{ key: "last" }] }]);
  });

  it("that stall take no more than the budget, and the others are refused", async () => {
    const head = requestHead(POST, `content-length: ${4 * MIB}`);
    const stalled = Array.from({ length: 20 }, () => open(head + "x".repeat(3 * MIB)));
    expect(await Promise.race(stalled.map(statusOf))).toBe(503);
    expect(await gateway.gauge("memory_used_bytes")).toBeLessThan(LIMIT_BYTES + MIB);
  });
});
