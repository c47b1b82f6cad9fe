// A broker that holds every poll until the test releases it. A call that had to wait for a poll's
// stream would therefore never be answered.
import { once } from "node:events";
import { createServer, type Http2Session, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { CodedError, machineClock, machineTimers, silentLogger, SUBCODE } from "@stratalog/base";
import { postponeTimers } from "@stratalog/base/testing";
import {
  messageCodec,
  toCallStatus,
  type WaitJobsRequest,
  writeMessage,
} from "@stratalog/protocol";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { CONNECT_TIMEOUT_MS } from "./bulk-channel.ts";
import { grpcTransport } from "./grpc-connection.ts";

const requests = messageCodec<WaitJobsRequest>("WaitJobsRequest");
const LIMITS = { timeoutMs: 300_000, totalMs: 300_000 };
const HEADERS = { ":status": 200, "content-type": "application/grpc" };

beforeEach(() => postponeTimers(CONNECT_TIMEOUT_MS));

function answer(stream: ServerHttp2Stream): void {
  stream.respond(HEADERS, { waitForTrailers: true });
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  writeMessage(stream, [new Uint8Array()]);
  stream.end();
}

function refuse(stream: ServerHttp2Stream, error: CodedError): void {
  const { code, metadata } = toCallStatus(error);
  const status = { "grpc-status": String(code), ...metadata?.toHttp2Headers() };
  stream.respond({ ...HEADERS, ...status }, { endStream: true });
}

/** `refusal` is the answer on every connection but the first. */
async function start(maxConcurrentStreams: number, refusal?: CodedError) {
  const server = createServer({ settings: { maxConcurrentStreams } });
  const sessions: Http2Session[] = [];
  const held = new Map<ServerHttp2Stream, WaitJobsRequest>();
  server.on("session", (session) => sessions.push(session));
  server.on("stream", (stream, headers) => {
    stream.on("error", () => {}).on("close", () => held.delete(stream));
    if (refusal !== undefined && stream.session !== sessions[0]) return refuse(stream, refusal);
    if (!headers[":path"]?.endsWith("/WaitJobs")) return answer(stream.resume());
    const chunks: Buffer[] = [];
    stream.on("data", (chunk: Buffer) => chunks.push(chunk));
    stream.on("end", () => {
      if (stream.closed) return;
      const request = requests.decode(Buffer.concat(chunks).subarray(5));
      if (request.queue === "finished") answer(stream);
      else held.set(stream, request);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const transport = grpcTransport({
    clock: machineClock,
    timers: machineTimers,
    logger: silentLogger,
  });
  const connection = transport.connect(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    connection.close();
    for (const session of sessions) session.destroy();
    server.close();
  });
  const getJob = () => connection.call("QueueService", "getJob", {}, LIMITS);
  const poll = (queue: string, limits = {}) =>
    connection
      .call("QueueService", "waitJobs", { queue, maxWaitMs: 3_000 }, { ...LIMITS, ...limits })
      .then(
        () => "answered",
        (error: CodedError) => error.code,
      );
  const hold = async (count: number, heldCount = count) => {
    const polls = Array.from({ length: count }, () => poll("slow"));
    await expect.poll(() => held.size).toBe(heldCount);
    return { polls };
  };
  await getJob();
  return { connection, sessions, held, getJob, poll, hold };
}

describe("long polls", () => {
  it("delay neither each other nor other calls, and keep their length", async () => {
    const { held, getJob, poll, hold } = await start(128);
    await hold(500);
    expect(await poll("finished")).toBe("answered");
    await getJob();
    expect([...held.values()].map(({ maxWaitMs }) => maxWaitMs)).toEqual(Array(500).fill(3_000));
  });

  it("leave the other calls their streams when a connection has few", async () => {
    const { getJob, poll, hold, held } = await start(2);
    await poll("finished");
    await hold(10);
    await getJob();
    expect(held.size).toBe(10);
  });

  it("are answered beyond the limit of their connections", async () => {
    const { sessions, poll, hold } = await start(2);
    await poll("finished");
    await hold(32 * 2);
    expect(await poll("finished")).toBe("answered");
    expect(sessions).toHaveLength(1 + 32);
  });

  it.each([
    new CodedError("THROTTLED", "the user's quota"),
    new CodedError("BROKER_NOT_AVAILABLE", "the broker's limit", {
      details: { subcode: SUBCODE.tooManyConnections },
    }),
  ])("take short turns on the shared connection when $message allows no other", async (refusal) => {
    const { sessions, held, getJob, poll, hold } = await start(128, refusal);
    expect(await poll("finished")).toBe("answered");
    await hold(150, 100);
    await getJob();
    const lengths = [...held.values()].map(({ maxWaitMs }) => maxWaitMs);
    expect(new Set(lengths)).toEqual(new Set([3_000, 200]));
    expect(sessions).toHaveLength(2);
  });

  it("give up their streams at a signal, a timeout and a close", async () => {
    const { connection, held, poll, hold } = await start(128);
    const stop = new AbortController();
    const aborted = poll("slow", { signal: stop.signal });
    const { polls } = await hold(1, 2);
    stop.abort();
    expect(await aborted).toBe("ABORTED");
    expect(await poll("slow", { timeoutMs: 50 })).toBe("REQUEST_TIMED_OUT");
    await poll("finished");
    await expect.poll(() => held.size).toBe(1);
    connection.close();
    expect(await Promise.all(polls)).toEqual(["CLOSED"]);
    await expect.poll(() => held.size).toBe(0);
  });
});

it("a connection for polls closes soon after the last one, to free its user's quota", async () => {
  const { sessions, poll } = await start(100);
  expect(await poll("finished")).toBe("answered");
  await expect.poll(() => sessions.map(({ closed }) => closed)).toEqual([false, true]);
});
