import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { loadPackageDefinition, Server, ServerCredentials } from "@grpc/grpc-js";
import { DEADLINES, ManualTime, postponeTimers, until } from "@stratalog/base/testing";
import { testBatch } from "@stratalog/partition/testing";
import { callUnary } from "@stratalog/protocol";
import { loadDefinitions } from "@stratalog/protocol/testing";
import { service as healthService } from "grpc-health-check";
import { makeGenericClientConstructor, credentials } from "@grpc/grpc-js";
import { beforeEach, describe, expect, it } from "vitest";
import { HTTP2_SETTINGS, hookHttp2, raiseWindows } from "./http2-window.ts";
import { startManualPort, startPort } from "../testing/running-port.ts";

const options = () => ({ deadlineMs: Date.now() + DEADLINES.testMs });

/** A raw connection: received bytes, and when it is closed. */
function dial(port: number): { socket: Socket; closed: Promise<string> } {
  const socket = connect(port, "127.0.0.1");
  let received = "";
  socket.on("data", (bytes) => {
    received += bytes.toString("latin1");
  });
  socket.on("error", () => {});
  const closed = new Promise<string>((resolve) => {
    socket.on("close", () => resolve(received));
  });
  return { socket, closed };
}

beforeEach(() => postponeTimers(30_000));

describe("HTTP/2 windows", () => {
  it("are raised with the grpc-js that is installed", async () => {
    await using api = await startPort();
    const session = connectHttp2(`http://127.0.0.1:${api.port}`);
    const settings = await new Promise<{
      initialWindowSize?: number;
      maxConcurrentStreams?: number;
    }>((resolve) => {
      session.once("remoteSettings", resolve);
    });
    expect(settings.initialWindowSize).toBe(HTTP2_SETTINGS.streamWindowBytes);
    expect(settings.maxConcurrentStreams).toBe(128);
    await until(() => (session.state.remoteWindowSize ?? 0) > 65_535);
    expect(session.state.remoteWindowSize).toBe(HTTP2_SETTINGS.connectionWindowBytes);
    session.close();
  });

  it("stay as they are when the fields are not there", () => {
    const server = new Server();
    server.createConnectionInjector(ServerCredentials.createInsecure());
    const bare = Object.create(null) as Server;
    expect(raiseWindows(bare, HTTP2_SETTINGS)).toBe(false);
    expect(hookHttp2(bare, { onSession: () => {}, takesStream: () => false })).toBe(false);
    expect(raiseWindows(server, HTTP2_SETTINGS)).toBe(true);
    server.forceShutdown();
  });
});

describe("GrpcListener", () => {
  it("reports a port in use with its address", async () => {
    await using api = await startPort();
    const second = startPort({ port: api.port });
    await expect(second).rejects.toMatchObject({
      code: "ADDRESS_IN_USE",
      message: expect.stringContaining(`127.0.0.1:${api.port}`),
    });
    const nowhere = startPort({ host: "192.0.2.1" });
    await expect(nowhere).rejects.toMatchObject({ code: "INVALID_CONFIG" });
  });

  it("answers health checks and reflection", async () => {
    await using api = await startPort();
    const Health = makeGenericClientConstructor(healthService as never, "Health");
    const health = new Health(`127.0.0.1:${api.port}`, credentials.createInsecure());
    const check = (service: string): Promise<unknown> =>
      new Promise((resolve) => {
        (health as never as { check(r: object, c: (e: unknown, a: unknown) => void): void }).check(
          { service },
          (error, answer) => resolve(error ?? answer),
        );
      });
    expect(await check("stratalog.v1.FetchService")).toMatchObject({ status: "SERVING" });
    api.listener.setServing(false);
    expect(await check("")).toMatchObject({ status: "NOT_SERVING" });
    health.close();

    const { grpc } = loadPackageDefinition(reflectionDefinition()) as never as {
      grpc: { reflection: { v1: { ServerReflection: ReflectionConstructor } } };
    };
    const reflection = new grpc.reflection.v1.ServerReflection(
      `127.0.0.1:${api.port}`,
      credentials.createInsecure(),
    );
    const stream = reflection.ServerReflectionInfo();
    const answer = new Promise<string>((resolve) => {
      stream.on("data", (message: object) => resolve(JSON.stringify(message)));
    });
    stream.write({ listServices: "" });
    expect(await answer).toContain("stratalog.v1.ProduceService");
    stream.end();
    reflection.close();
    expect(loadDefinitions()["stratalog.v1.ProduceService"]).toBeDefined();
  });

  it.each([
    ["HTTP/1.1", "GET / HTTP/1.1\r\nHost: a\r\n\r\n"],
    ["TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"],
    ["noise", "\x00\xff".repeat(5_000)],
    ["a preface and noise", `PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${"\xff".repeat(500)}`],
  ])("closes a connection that speaks %s, and serves others", async (_name, bytes) => {
    await using api = await startManualPort({ limits: { handshakeMs: 300 } });
    const { socket } = dial(api.port);
    socket.write(Buffer.from(bytes, "latin1"));
    await until(() => socket.closed || socket.bytesRead > 0);
    api.time.advance(300);
    await until(() => socket.closed);
    const client = api.client("MetadataService");
    const answer = await callUnary(client.getMetadata.bind(client), {}, options());
    expect(answer.brokerId).toBe(1);
    await until(() => api.listener.connectionCount === 1);
  });

  it("closes a silent connection in time", async () => {
    await using api = await startPort({ limits: { handshakeMs: 50 } });
    const { closed } = dial(api.port);
    await closed;
    expect(api.listener.refusedConnectionCount).toBe(1);
    await until(() => api.listener.connectionCount === 0);
  });

  it("keeps a connection whose handshake waited for a blocked broker", async () => {
    const time = new ManualTime();
    // A timer that is due in a blocked process runs late, and so sets its successor late.
    let wakesAtMs = 0;
    const after = (delayMs: number, task: () => void) =>
      time.after(Math.max(0, wakesAtMs - time.monotonicMs()) + delayMs, task);
    const steadyTime = { clock: time, timers: { ...time.withRealTurns(), after } };
    await using api = await startPort({ limits: { handshakeMs: 200 }, steadyTime });
    const { socket, closed } = dial(api.port);
    await once(socket, "data");
    wakesAtMs = 250;
    time.advance(wakesAtMs);
    const [settings, acknowledgement] = ["\0\0\0\x04\0\0\0\0\0", "\0\0\0\x04\x01\0\0\0\0"];
    socket.end(`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${settings}${acknowledgement}`);
    expect(await closed).toContain(acknowledgement);
    expect(api.listener.refusedConnectionCount).toBe(0);
  });

  it("survives connections that are reset as soon as they are made", async () => {
    await using api = await startPort();
    for (let round = 0; round < 10; round++) {
      const sockets = Array.from({ length: 50 }, () => dial(api.port));
      await Promise.all(
        sockets.map(async ({ socket, closed }, index) => {
          if (index % 2 === 0) await new Promise((resolve) => socket.once("connect", resolve));
          if (index % 3 === 0) socket.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
          socket.resetAndDestroy();
          await closed;
        }),
      );
    }
    const client = api.client("MetadataService");
    const answer = await callUnary(client.getMetadata.bind(client), {}, options());
    expect(answer.brokerId).toBe(1);
    await until(() => api.listener.connectionCount === 1);
  });

  it("turns away connections above the bound", async () => {
    await using api = await startPort({ limits: { connections: 2, explainMs: 10 } });
    const first = connectHttp2(`http://127.0.0.1:${api.port}`);
    const second = connectHttp2(`http://127.0.0.1:${api.port}`);
    await until(() => api.listener.connectionCount === 2);
    const third = dial(api.port);
    await third.closed;
    expect(api.listener.refusedConnectionCount).toBe(1);
    first.close();
    second.close();
  });

  it("keeps its promises when it stops and waits for no long poll", async () => {
    const api = await startPort();
    api.cluster.commits = "by-hand";
    const ends: Promise<{ code?: number; message?: string }>[] = [];
    const watch = (stream: NodeJS.EventEmitter): void => {
      ends.push(new Promise((resolve) => stream.on("error", resolve)));
    };
    const consume = api.client("FetchService").consume();
    consume.on("data", () => {});
    consume.write({ credit: { bytes: 1 } });
    watch(consume);
    const session = api.client("GroupService").groupSession();
    session.on("data", () => {});
    const memberId = "00000000-0000-4000-8000-00000000000a";
    session.write({ join: { groupId: "billing", memberId, topics: ["orders"] } });
    watch(session);
    const produce = api.client("ProduceService").produceStream();
    const results: unknown[] = [];
    produce.on("data", (message: { results: unknown[] }) => results.push(...message.results));
    produce.write({ appends: [{ correlation: 1, topic: "orders", batch: testBatch() }] });
    watch(produce);
    const client = api.client("FetchService");
    const request = { topic: "orders", partition: 1, maxWaitMs: 300_000 };
    const poll = callUnary(client.fetch.bind(client), request, options());
    const { replica } = api.cluster.harness("orders", 1);
    const { raft } = api.cluster.harness("orders", 0);
    await until(() => api.coordinator.received.length === 1);
    await until(() => replica.describe().fetchWaiterCount === 1);
    await until(() => api.services.produce.backpressure.budget.usedBytes > 0);
    // The grace period outlasts the test: the stop must end as soon as the calls have.
    const stopped = api.listener.stop(600_000);
    await expect(poll).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
    expect(results).toEqual([]);
    raft.commit();
    for (const end of await Promise.all(ends)) expect(end.message).toContain("stopping");
    expect(results).toMatchObject([{ correlation: 1, baseOffset: 0, error: null }]);
    await stopped;
    expect(api.coordinator.closedCount).toBe(1);
    await api[Symbol.asyncDispose]();
    const { closed } = dial(api.port);
    expect(await closed).toBe("");
  });

  it("cuts what is not answered in time", async () => {
    const api = await startPort();
    api.cluster.commits = "by-hand";
    const produce = api.client("ProduceService").produceStream();
    const ended = new Promise<unknown>((resolve) => {
      produce.on("error", resolve);
    });
    produce.on("data", () => {});
    produce.write({ appends: [{ correlation: 1, topic: "orders", batch: testBatch() }] });
    await until(() => api.services.produce.backpressure.budget.usedBytes > 0);
    await api.listener.stop(50);
    expect(await ended).toMatchObject({ code: expect.any(Number) });
    await api[Symbol.asyncDispose]();
  });
});

interface ReflectionStream {
  on(event: "data", listener: (message: object) => void): void;
  write(request: object): void;
  end(): void;
}

interface ReflectionConstructor {
  new (
    address: string,
    secrets: ReturnType<typeof credentials.createInsecure>,
  ): { ServerReflectionInfo(): ReflectionStream; close(): void };
}

/** The part of the reflection protocol that the test speaks. */
function reflectionDefinition(): never {
  const method = (name: string) => ({
    path: `/grpc.reflection.v1.ServerReflection/${name}`,
    requestStream: true,
    responseStream: true,
    // Field 7 of the request, list_services, as an empty text.
    requestSerialize: () => Buffer.from([0x3a, 0x00]),
    responseDeserialize: (bytes: Buffer) => ({ text: bytes.toString("latin1") }),
  });
  return {
    "grpc.reflection.v1.ServerReflection": { ServerReflectionInfo: method("ServerReflectionInfo") },
  } as never;
}
