// Limits that a setting moves: each at its edge, on a broker with a small value.
import { once } from "node:events";
import type { ClientHttp2Session, ClientHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES, ManualTime, runsOn, until } from "@stratalog/base/testing";
import { messageCodec } from "@stratalog/protocol";
import { connect } from "@stratalog/client";
import { describe, expect, it } from "vitest";
import { call } from "../kit/bad-requests/attacks.ts";
import type { TargetPorts } from "../kit/bad-requests/target.ts";
import { grpcFrame, openRawStream, rawCall } from "../kit/bad-requests/raw-client.ts";
import { eventually } from "../kit/waits/eventually.ts";
import { LimitedBroker, TOPIC } from "./limited-broker.ts";

const METADATA = "/stratalog.v1.MetadataService/GetMetadata";
const CONSUME = "/stratalog.v1.FetchService/Consume";
const PRODUCE = "/stratalog.v1.ProduceService/ProduceStream";
const NOTHING = new Uint8Array(0);
const KIB = 1024;
/** HTTP/2's preface, empty settings, and the acknowledgement of the other side's. */
const HELLO = Buffer.concat([
  Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 4, 1, 0, 0, 0, 0]),
]);

/** A connection from one of loopback's addresses; why it ends does not matter. */
function dial(broker: LimitedBroker, port: keyof TargetPorts, localAddress: string): Socket {
  return broker.target.socket(port, localAddress).resume();
}

/** Waits until the broker counts so many connections of clients. */
function hasConnections(broker: LimitedBroker, count: number): Promise<void> {
  const isSo = async () => (await broker.metric("client_connections")) === count;
  return eventually(`the broker has ${count} connections`, isSo);
}

/** So many connections that stay. */
async function dialMany(broker: LimitedBroker, count: number, address: string): Promise<Socket[]> {
  // The client that prepared the broker may still be on its way out.
  await hasConnections(broker, 0);
  const sockets = Array.from({ length: count }, () => dial(broker, "client", address));
  await hasConnections(broker, count);
  return sockets;
}

/** Whether a connection is still open after a moment. A slow machine can only make that true. */
async function stays(socket: Socket): Promise<boolean> {
  await delay(300);
  return !socket.closed;
}

/** gRPC's status of a call without content, or how else it ended. */
async function statusOf(
  session: ClientHttp2Session,
  path = METADATA,
  headers: Readonly<Record<string, string>> = {},
  body: Uint8Array = NOTHING,
): Promise<string> {
  const wanted = { path, body: grpcFrame(body), headers, timeoutMs: DEADLINES.waitMs };
  const ending = await rawCall(session, wanted);
  return ending?.grpcStatus ?? `reset ${ending?.resetCode ?? "never"}`;
}

function openStream(session: ClientHttp2Session, path: string): ClientHttp2Stream {
  return openRawStream(session, path).resume();
}

/** Begins a message and does not go on. */
function halfMessage(session: ClientHttp2Session, bytes: number): ClientHttp2Stream {
  const stream = openStream(session, PRODUCE);
  stream.write(grpcFrame(Buffer.alloc(bytes - KIB), { length: bytes }));
  return stream;
}

/** A request that gRPC encodes to so many bytes: one topic's name. */
function metadataRequest(bytes: number): Uint8Array {
  const encode = (length: number): Uint8Array =>
    messageCodec("GetMetadataRequest").encode({ topics: ["x".repeat(length)] });
  const message = encode(bytes - (encode(bytes).length - bytes));
  expect(message).toHaveLength(bytes);
  return message;
}

/** Both times pass before a connection that answers no ping is closed; others stay. */
async function closesTheDeaf(times: {
  readonly intervalMs: number;
  readonly timeoutMs: number;
}): Promise<void> {
  const time = new ManualTime();
  const settings = {
    "connection.keepalive.interval.ms": times.intervalMs,
    "connection.keepalive.timeout.ms": times.timeoutMs,
  };
  await using broker = await LimitedBroker.start(settings, time);
  const deaf = dial(broker, "client", "127.0.0.1");
  deaf.write(HELLO);
  const [answering, talking] = [await broker.target.session(), await broker.target.session()];
  // The first interval does not count, because it has the connection's first bytes.
  const dueMs = 2 * times.intervalMs + times.timeoutMs;
  while (!deaf.closed && time.monotonicMs() < 2 * dueMs) {
    // During this call the other connections get their pings, and their ends.
    expect(await statusOf(talking)).toBe("0");
    time.advance(20);
  }
  expect(deaf.closed).toBe(true);
  expect(time.monotonicMs()).toBeGreaterThanOrEqual(times.intervalMs + times.timeoutMs);
  expect(await statusOf(answering)).toBe("0");
}

/** Only a refusal closes a silent connection of such a broker. */
const PATIENT = {
  "connection.handshake.timeout.ms": 600_000,
  "connection.keepalive.interval.ms": 600_000,
};

describe("a limit that is told as", () => {
  it.runIf(runsOn("Linux", "127.0.0.2"))(
    "max.connections.per.ip: turns one more of the same address away, and no other's",
    async () => {
      await using broker = await LimitedBroker.start({ ...PATIENT, "max.connections.per.ip": 5 });
      const first = await dialMany(broker, 5, "127.0.0.2");
      const refused = dial(broker, "client", "127.0.0.2");
      await until(() => refused.closed);
      dial(broker, "client", "127.0.0.3");
      await hasConnections(broker, 6);
      expect(first.map(({ closed }) => closed)).not.toContain(true);
    },
  );

  it.runIf(runsOn("Linux", "127.0.0.2"))(
    "max.connections: turns one more away of any address, until another goes",
    async () => {
      await using broker = await LimitedBroker.start({ ...PATIENT, "max.connections": 5 });
      const [one] = await dialMany(broker, 5, "127.0.0.2");
      const refused = dial(broker, "client", "127.0.0.3");
      await until(() => refused.closed);
      one?.destroy();
      await hasConnections(broker, 4);
      const admitted = dial(broker, "client", "127.0.0.3");
      await hasConnections(broker, 5);
      expect(await stays(admitted)).toBe(true);
    },
  );

  it("connection.handshake.timeout.ms: closes who does not speak HTTP/2 by then", async () => {
    const time = new ManualTime();
    await using broker = await LimitedBroker.start(
      { "connection.handshake.timeout.ms": 400 },
      time,
    );
    const silent = dial(broker, "client", "127.0.0.1");
    await once(silent, "data");
    const session = await broker.target.session();
    expect(await statusOf(session)).toBe("0");
    time.advance(399);
    expect(await stays(silent)).toBe(true);
    time.advance(1);
    await until(() => silent.closed);
    expect(await statusOf(session)).toBe("0");
  });

  it("connections.max.idle.ms: closes a connection without calls, and none with one", async () => {
    const time = new ManualTime();
    await using broker = await LimitedBroker.start({ "connections.max.idle.ms": 300 }, time);
    const [idle, busy] = [await broker.target.session(), await broker.target.session()];
    openStream(busy, CONSUME);
    expect([await statusOf(idle), await statusOf(busy)]).toEqual(["0", "0"]);
    time.advance(299);
    expect([await statusOf(busy), idle.closed]).toEqual(["0", false]);
    time.advance(300);
    await until(() => idle.destroyed);
    expect(await statusOf(busy)).toBe("0");
  });

  it("connection.max.age.ms: ends streams and closes then, a tenth early or late", async () => {
    const time = new ManualTime();
    await using broker = await LimitedBroker.start({ "connection.max.age.ms": 2_000 }, time);
    const session = await broker.target.session();
    const stream = openStream(session, CONSUME);
    const response = once(stream, "response");
    time.advance(1_799);
    expect([await statusOf(session), session.closed]).toEqual(["0", false]);
    time.advance(401);
    expect(await response).toHaveProperty("0.grpc-status", "14");
    // A gRPC library lets go of a stream that has its status; Node's leaves one half open.
    stream.close(8);
    await until(() => session.destroyed);
  });

  it("connection.keepalive.interval.ms: closes who is asked then and does not answer", () =>
    closesTheDeaf({ intervalMs: 600, timeoutMs: 200 }));

  it("connection.keepalive.timeout.ms: closes who has not answered by then", () =>
    closesTheDeaf({ intervalMs: 200, timeoutMs: 600 }));

  it("connection.max.streams: lets one more wait until another has ended", async () => {
    await using broker = await LimitedBroker.start({ "connection.max.streams": 2 });
    const session = await broker.target.session();
    const [first] = [openStream(session, CONSUME), openStream(session, CONSUME)];
    let status: string | undefined;
    const waiting = statusOf(session).then((ended) => (status = ended));
    await delay(300);
    expect(status).toBe(undefined);
    // Node 26.15 still counts a cancelled stream when the next one arrives, and refuses that one.
    first?.end();
    expect(await waiting).toBe("0");
  });

  it("connection.max.header.bytes: refuses a call with more", async () => {
    await using broker = await LimitedBroker.start({ "connection.max.header.bytes": 4 * KIB });
    const session = await broker.target.session();
    expect(session.remoteSettings.maxHeaderListSize).toBe(4 * KIB);
    expect(await statusOf(session, METADATA, { note: "x".repeat(3 * KIB) })).toBe("0");
    expect(await statusOf(session, METADATA, { note: "x".repeat(4 * KIB) })).not.toBe("0");
  });

  it("connections.max.bytes: refuses requests in part of any connection", async () => {
    const settings = {
      "connections.max.bytes": 2 * KIB * KIB,
      "connection.max.bytes": 2 * KIB * KIB,
      "socket.request.max.bytes": 1_900 * KIB,
    };
    // On a clock that stands still the first request does not count as stalled.
    await using broker = await LimitedBroker.start(settings, new ManualTime());
    const [first, second] = [await broker.target.session(), await broker.target.session()];
    halfMessage(first, 1_500 * KIB);
    await expect.poll(() => broker.metric("client_calls_bytes")).toBeGreaterThan(1_400 * KIB);
    const refused = halfMessage(second, 1_500 * KIB);
    const [trailers] = (await once(refused, "response")) as [Record<string, string>];
    expect(trailers["grpc-status"]).toBe("8");
  });

  it("connection.stalled.timeout.ms: ends a call that stands still in a message", async () => {
    await using broker = await LimitedBroker.start({ "connection.stalled.timeout.ms": 300 });
    const session = await broker.target.session();
    const stream = halfMessage(session, 100 * KIB);
    await new Promise((resolve) => stream.once("close", resolve));
    expect(stream.rstCode).toBe(11);
    expect(await statusOf(session)).toBe("0");
  });

  it("socket.request.max.bytes: takes a message of so many bytes and none of one more", async () => {
    await using broker = await LimitedBroker.start({
      "socket.request.max.bytes": 80 * KIB,
      "max.message.bytes": 16 * KIB,
    });
    const session = await broker.target.session();
    const ask = (bytes: number): Promise<string> =>
      statusOf(session, METADATA, {}, metadataRequest(bytes));
    expect(await ask(80 * KIB)).toBe("0");
    expect(await ask(80 * KIB + 1)).toBe("8");
  });

  it("request.timeout.ms: ends the wait of a request that names no limit", async () => {
    await using broker = await LimitedBroker.start({ "request.timeout.ms": 300 });
    const fetch = { topic: TOPIC, partition: 0, offset: 0, maxWaitMs: 60_000 };
    const startMs = performance.now();
    const outcome = await call("FetchService/Fetch", fetch)(broker.target);
    expect(performance.now() - startMs).toBeGreaterThan(250);
    expect(["answered", "error"]).toContain(outcome.kind);
  });

  it("metadata.max.topics: answers for so many and refuses one more", async () => {
    await using broker = await LimitedBroker.start({ "metadata.max.topics": 3 });
    const ask = (count: number): object => ({ topics: Array.from({ length: count }, () => TOPIC) });
    const [within, beyond] = [3, 4].map((count) =>
      call("MetadataService/GetMetadata", ask(count))(broker.target),
    );
    expect(await within).toEqual({ kind: "answered" });
    expect(await beyond).toMatchObject({ code: "INVALID_REQUEST" });
  });

  it("peer.max.handshakes: turns one more away until another is through or gone", async () => {
    const settings = { "peer.max.handshakes": 2, "peer.handshake.timeout.ms": 600_000 };
    await using broker = await LimitedBroker.start(settings);
    const sockets = [1, 2, 3].map(() => dial(broker, "peer", "127.0.0.1"));
    await until(() => sockets.some(({ closed }) => closed));
    expect(await Promise.all(sockets.map(stays))).toEqual([true, true, false]);
    for (const socket of sockets) socket.destroy();
    await eventually("one more is taken", () => stays(dial(broker, "peer", "127.0.0.1")));
  });

  it("peer.handshake.timeout.ms: closes who has not said by then who it is", async () => {
    await using broker = await LimitedBroker.start({ "peer.handshake.timeout.ms": 400 });
    const startMs = performance.now();
    const silent = dial(broker, "peer", "127.0.0.1");
    await until(() => silent.closed);
    expect(performance.now() - startMs).toBeGreaterThan(300);
  });

  it("http.max.connections: turns one more away", async () => {
    await using broker = await LimitedBroker.start({ "http.max.connections": 2 });
    const sockets = [1, 2, 3].map(() => dial(broker, "http", "127.0.0.1"));
    await until(() => sockets.some(({ closed }) => closed));
    expect(await Promise.all(sockets.map(stays))).toEqual([true, true, false]);
  });

  it("max.message.bytes: stores a batch of so many bytes and none of one more", async () => {
    await using broker = await LimitedBroker.start({ "max.message.bytes": 4 * KIB });
    await using client = connect({ brokers: [`127.0.0.1:${broker.target.ports.client}`] });
    const producer = client.producer();
    const send = (bytes: number): Promise<unknown> =>
      producer.send({ topic: TOPIC, partition: 0, value: "x".repeat(bytes) });
    // A batch of one record without a key has 61 bytes of header and 9 around the value.
    const overhead = 61 + 9;
    await expect(send(4 * KIB - overhead)).resolves.toMatchObject({ partition: 0 });
    await expect(send(4 * KIB - overhead + 1)).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" });
  });
});
