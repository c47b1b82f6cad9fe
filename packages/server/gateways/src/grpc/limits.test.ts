// Bounds of the client port at their edges: one below or at the bound passes, one above does not.
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { once } from "node:events";
import { createConnection } from "node:net";
import { type LogFields, silentLogger } from "@stratalog/base";
import { DEADLINES, until } from "@stratalog/base/testing";
import { callUnary, messageCodec } from "@stratalog/protocol";
import type { ConsumeRequest } from "@stratalog/protocol";
import { testBatch } from "@stratalog/partition/testing";
import { describe, expect, it } from "vitest";
import { CallMemory } from "../sockets/call-memory.ts";
import { type RunningPort, startManualPort, startPort } from "../testing/running-port.ts";

const MIB = 1024 * 1024;
/** RST_STREAM's "never mind". */
const CANCEL = 8;
/** HTTP/2 frames in hex: length, type, flags, stream and payload. */
const SETTINGS = "000000040000000000";
const SETTINGS_ACK = "000000040100000000";
const GOAWAY = "0000080700000000000000000000000000";
const PRODUCE = "/stratalog.v1.ProduceService/ProduceStream";
const CONSUME = "/stratalog.v1.FetchService/Consume";
const METADATA = "/stratalog.v1.MetadataService/GetMetadata";

async function open(api: RunningPort): Promise<ClientHttp2Session> {
  const session = connect(`http://127.0.0.1:${api.port}`);
  session.on("error", () => {});
  await new Promise((resolve) => session.once("remoteSettings", resolve));
  return session;
}

function request(session: ClientHttp2Session, path: string): ClientHttp2Stream {
  const stream = session.request({
    ":method": "POST",
    ":path": path,
    "content-type": "application/grpc",
    te: "trailers",
  });
  stream.on("error", () => {});
  return stream;
}

/** The header of a gRPC message, and as much of its payload as is sent. */
function frame(payload: Uint8Array, length = payload.length): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(length, 1);
  return Buffer.concat([head, payload]);
}

/** The status that a stream ends with, or its reset code. */
function ending(stream: ClientHttp2Stream): Promise<string> {
  stream.resume();
  return new Promise((resolve) => {
    const note = (fields: NodeJS.Dict<string | string[] | number>): void => {
      if (fields["grpc-status"] !== undefined) resolve(`status ${String(fields["grpc-status"])}`);
    };
    stream.on("response", note);
    stream.on("trailers", note);
    stream.on("close", () => resolve(`reset ${stream.rstCode}`));
  });
}

async function expectAnswer(session: ClientHttp2Session): Promise<void> {
  expect(await ending(request(session, METADATA).end(frame(new Uint8Array(0))))).toBe("status 0");
}

describe("connections", () => {
  it("of one address are turned away above its bound, and others come in when one goes", async () => {
    const lines: unknown[] = [];
    const logger = { ...silentLogger, warn: (fields: LogFields) => void lines.push(fields) };
    const limits = { connectionsPerAddress: 2, connections: 10, explainMs: 10 };
    await using api = await startPort({ limits, logger });
    const [first, second] = [await open(api), await open(api)];
    const third = connect(`http://127.0.0.1:${api.port}`);
    third.on("error", () => {});
    await new Promise((resolve) => third.once("close", resolve));
    expect(api.listener.refusedConnectionCount).toBe(1);
    first.destroy();
    await until(() => api.listener.connectionCount === 1);
    const fourth = await open(api);
    await until(() => api.listener.connectionCount === 2);
    await until(() => lines.length > 0);
    expect(lines).toMatchObject([
      { address: "127.0.0.1", reason: expect.stringContaining("max.connections.per.ip") },
    ]);
    for (const session of [second, fourth]) session.destroy();
  });

  it.each([
    [{ connections: 1 }, /max\.connections$/],
    [{ connectionsPerAddress: 1 }, /max\.connections\.per\.ip$/],
    [{ descriptors: { limit: 1, usedCount: 0 } }, /ulimit -n/],
  ])("beyond %j get the limit's name, until there is room", async (limits, name) => {
    const patient = { handshakeMs: 600_000, explainMs: 600_000 };
    await using api = await startPort({ limits: { ...limits, ...patient } });
    const first = await open(api);
    const client = api.client("MetadataService");
    const deadlineMs = Date.now() + DEADLINES.testMs;
    const refused = callUnary(client.getMetadata.bind(client), {}, { deadlineMs });
    await expect(refused).rejects.toMatchObject({
      code: "BROKER_NOT_AVAILABLE",
      message: expect.stringMatching(name),
      details: { subcode: "too-many-connections" },
    });
    first.destroy();
    await until(() => api.listener.connectionCount === 0);
    const next = await open(api);
    await expectAnswer(next);
    next.destroy();
  });

  it("have at most the allowed streams, and are closed after the idle time", async () => {
    await using api = await startManualPort({ limits: { streamsPerConnection: 3, idleMs: 150 } });
    const session = await open(api);
    expect(session.remoteSettings.maxConcurrentStreams).toBe(3);
    await expectAnswer(session);
    // The idle time begins when the broker has closed the stream, which this side cannot see.
    await until(() => {
      api.time.advance(25);
      return session.destroyed;
    });
    expect(api.time.monotonicMs()).toBeGreaterThanOrEqual(150);
  });

  it.for([
    { why: "they are idle", frames: "", idleMs: 150 },
    { why: "their client says GOAWAY", frames: GOAWAY, idleMs: 600_000 },
  ])("are released when $why, even if the client keeps its side open", async (row) => {
    await using api = await startPort({ limits: { idleMs: row.idleMs, keepaliveTimeoutMs: 100 } });
    const socket = createConnection({ host: "127.0.0.1", port: api.port, allowHalfOpen: true });
    socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    socket.write(`${SETTINGS}${SETTINGS_ACK}${row.frames}`, "hex");
    await once(socket.resume(), "end");
    await until(() => api.listener.connectionCount === 0);
    socket.destroy();
  });

  it("are ended after their grace when a call outlives their age, and never without an age", async () => {
    await using api = await startManualPort({ limits: { ageMs: 300, ageGraceMs: 400 } });
    await using ageless = await startManualPort({ limits: { ageMs: 0, ageGraceMs: 0 } });
    const [session, kept] = [await open(api), await open(ageless)];
    // A call in part: its client goes on for longer than it may.
    const begun = request(session, METADATA);
    begun.write(frame(new Uint8Array(0), 100));
    await expectAnswer(session);
    // The age varies by a tenth.
    api.time.advance(660);
    await until(() => session.closed);
    expect([begun.closed, api.listener.connectionCount]).toEqual([false, 1]);
    api.time.advance(80);
    await until(() => session.destroyed);
    ageless.time.advance(740);
    await expectAnswer(kept);
    kept.destroy();
  });

  it("answer what was asked before their age", async () => {
    await using api = await startManualPort({ limits: { ageMs: 400 } });
    const client = api.client("FetchService");
    const ask = { topic: "orders", partition: 1, maxWaitMs: 300_000 };
    const poll = callUnary(client.fetch.bind(client), ask, {
      deadlineMs: Date.now() + DEADLINES.testMs,
    });
    const { replica } = api.cluster.harness("orders", 1);
    await until(() => replica.describe().fetchWaiterCount === 1);
    api.time.advance(800);
    await replica.produce({ batch: testBatch(), acks: "all", timeoutMs: 1_000 });
    expect((await poll).records).toHaveLength(1);
    await until(() => api.listener.connectionCount === 0);
  });

  it("take messages up to the bound and none above", async () => {
    await using api = await startPort({ limits: { messageBytes: 2_000 } });
    const session = await open(api);
    // A text of 1,997 bytes is a message of 2,000.
    const message = (bytes: number): Buffer =>
      Buffer.concat([Buffer.from([0x0a, (bytes & 0x7f) | 0x80, bytes >> 7]), Buffer.alloc(bytes)]);
    expect(await ending(request(session, METADATA).end(frame(message(1_997))))).toBe("status 0");
    expect(await ending(request(session, METADATA).end(frame(message(1_998))))).toBe("status 8");
    session.destroy();
  });
});

describe("the memory of calls", () => {
  const memoryOf = (limits: Partial<ConstructorParameters<typeof CallMemory>[0]>): CallMemory =>
    new CallMemory({ connectionBytes: MIB, totalBytes: 10 * MIB, stalledMs: 60_000, ...limits });

  it("refuses requests in part above the bound of a connection, and lets go of them", async () => {
    const callMemory = memoryOf({});
    await using api = await startManualPort({ callMemory });
    const session = await open(api);
    const first = request(session, PRODUCE);
    first.write(frame(Buffer.alloc(700_000), 900_000));
    await until(() => callMemory.total.usedBytes >= 700_000);
    const second = request(session, PRODUCE);
    second.write(frame(Buffer.alloc(500_000), 900_000));
    expect(await ending(second)).toBe("status 8");
    await until(() => callMemory.total.usedBytes < 800_000);
    first.close(CANCEL);
    await until(() => callMemory.total.usedBytes === 0);
    session.destroy();
  });

  it("holds only one block for a large message whose first bytes come one by one", async () => {
    const callMemory = memoryOf({ connectionBytes: 32 * 1024 });
    await using api = await startManualPort({ callMemory });
    const session = await open(api);
    const stream = request(session, PRODUCE);
    const end = ending(stream);
    stream.write(frame(new Uint8Array(0), 900_000));
    for (let count = 0; count < 1_000; count++) {
      await new Promise((resolve) => stream.write(Buffer.alloc(1), resolve));
    }
    await until(() => callMemory.total.usedBytes === 16 * 1024);
    stream.write(Buffer.alloc(16 * 1024));
    expect(await end).toBe("status 8");
    await until(() => callMemory.total.usedBytes === 0);
    session.destroy();
  });

  it("ends a call whose client does not take its answers, and no other", async () => {
    const callMemory = memoryOf({
      connectionBytes: 40 * MIB,
      totalBytes: 90 * MIB,
      stalledMs: 300,
    });
    await using api = await startManualPort({ callMemory });
    const { replica } = api.cluster.harness("orders", 0);
    const batch = () => testBatch({ values: ["v".repeat(100_000)] });
    for (let count = 0; count < 20; count++) {
      await replica.produce({ batch: batch(), acks: "all", timeoutMs: 1_000 });
    }
    const session = await open(api);
    const consume = messageCodec<ConsumeRequest>("ConsumeRequest");
    const start = (): ClientHttp2Stream => {
      const stream = request(session, CONSUME);
      const partitions = [{ subscription: 1, topic: "orders", partition: 0, offset: 0 }];
      stream.write(frame(consume.encode({ subscribe: { partitions } })));
      stream.write(frame(consume.encode({ credit: { bytes: 8 * MIB } })));
      return stream;
    };
    const [stalled, reading] = [start(), start()];
    let readBytes = 0;
    reading.on("data", (bytes: Buffer) => (readBytes += bytes.length));
    // The reader has taken all of its answers before any time passes.
    await until(() => readBytes > 20 * batch().length);
    await expectAnswer(session);
    await until(() => {
      api.time.advance(1_000);
      return callMemory.stalledCount > 0;
    });
    await until(() => stalled.closed);
    expect(stalled.rstCode).toBe(11);
    expect(callMemory.stalledCount).toBe(1);
    expect(reading.destroyed).toBe(false);
    // Without a code, Node's client may never return from this call.
    reading.close(CANCEL);
    await until(() => callMemory.total.usedBytes === 0);
    session.destroy();
  });

  it("refuses subscriptions above the bound of a connection", async () => {
    const callMemory = memoryOf({ connectionBytes: MIB });
    await using api = await startManualPort({ callMemory });
    const session = await open(api);
    const consume = messageCodec<ConsumeRequest>("ConsumeRequest");
    const stream = request(session, CONSUME);
    const end = ending(stream);
    // 512 bytes each: the third thousand is too many.
    for (let block = 0; block < 3; block++) {
      const partitions = Array.from({ length: 1_000 }, (_, index) => ({
        subscription: block * 1_000 + index,
        topic: "orders",
        partition: 1,
        offset: 0,
      }));
      stream.write(frame(consume.encode({ subscribe: { partitions } })));
    }
    expect(await end).toBe("status 8");
    await until(() => callMemory.total.usedBytes === 0);
    session.destroy();
  });
});
