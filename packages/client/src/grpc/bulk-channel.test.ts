import dns from "node:dns";
import {
  constants,
  createServer,
  type Http2Server,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import { type AddressInfo, createServer as createTcpServer, type Socket } from "node:net";
import { CodedError, machineTimers, present, silentLogger } from "@stratalog/base";
import { ManualTime, postponeTimers } from "@stratalog/base/testing";
import {
  encodeConsumeParts,
  GrpcMessages,
  messageCodec,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
  toCallStatus,
  writeMessage,
} from "@stratalog/protocol";
import { ERROR_METADATA_KEY } from "@stratalog/protocol/testing";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { BulkChannel, CONNECT_TIMEOUT_MS } from "./bulk-channel.ts";
import { CONSUME, PRODUCE_STREAM } from "./bulk-methods.ts";

const requests = messageCodec<ProduceStreamRequest>("ProduceStreamRequest");
const responses = messageCodec<ProduceStreamResponse>("ProduceStreamResponse");

const cleanups: (() => void)[] = [];

beforeEach(() => postponeTimers(CONNECT_TIMEOUT_MS));

afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

/** A server that speaks gRPC's wire format, and a channel to it. */
async function started(serve: (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void) {
  const server: Http2Server = createServer();
  const sessions: { destroy(): void }[] = [];
  server.on("session", (session) => sessions.push(session));
  server.on("stream", serve);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  const drop = (): void => {
    for (const session of sessions) session.destroy();
  };
  cleanups.push(drop, () => server.close());
  return { ...openStream(`127.0.0.1:${port}`), port, drop };
}

/** A stream to an address, with its messages and its end. */
function openStream(address: string, logger = silentLogger) {
  const channel = new BulkChannel(PRODUCE_STREAM, { address, timers: machineTimers, logger });
  cleanups.push(() => channel.close());
  const messages: ProduceStreamResponse[] = [];
  let stream: ReturnType<typeof channel.open> | undefined;
  const ended = new Promise<CodedError>((resolve) => {
    stream = channel.open({ onMessage: (message) => messages.push(message), onEnd: resolve });
  });
  return { channel, messages, ended, stream: present(stream, "stream") };
}

function append(correlation: number, sizeBytes = 10) {
  return { correlation, topic: "t", partition: 0, batch: Buffer.alloc(sizeBytes, correlation) };
}

/** Answers every request with its correlations. */
function answering(stream: ServerHttp2Stream): void {
  stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
  const onMessage = (framed) => {
    const { appends } = requests.decode(framed.subarray(5));
    const results = appends.map(({ correlation, batch }) => {
      return { correlation, baseOffset: batch.length };
    });
    const answer = responses.encode({ results });
    writeMessage(stream, [answer]);
  };
  const messages = new GrpcMessages({ admit: () => "whole", onMessage });
  stream.on("data", (chunk: Buffer) => messages.push(chunk));
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
  stream.on("end", () => stream.end());
  stream.on("error", () => {});
}

describe("BulkChannel", () => {
  it("carries large and small batches and their answers, and ends on request", async () => {
    const { stream, messages, ended } = await started(answering);
    stream.write({ appends: [append(1), append(2)] });
    stream.write({ appends: [append(3, 700_000)] });
    stream.end();
    expect((await ended).code).toBe("REQUEST_TIMED_OUT");
    const results = messages.flatMap((message) => message.results);
    expect(results.map(({ correlation }) => correlation)).toEqual([1, 2, 3]);
    expect(results[2]?.baseOffset).toBe(700_000);
  });

  it("never changes the batches that long streams of one connection have delivered", async () => {
    // Each stream carries more than its HTTP/2 window.
    const batches = Array.from({ length: 30 }, (_, at) => Buffer.alloc(300_001, `batch ${at}`));
    const { port } = await started((stream, headers) => {
      answering(stream);
      if (headers[":path"] !== CONSUME.path) return;
      for (const batch of batches) {
        writeMessage(stream, encodeConsumeParts({ pushes: [{ batches: [batch] }] }));
      }
      stream.end();
    });
    const options = { address: `127.0.0.1:${port}`, timers: machineTimers, logger: silentLogger };
    const channel = new BulkChannel(CONSUME, options);
    cleanups.push(() => channel.close());
    const read = () =>
      new Promise<Uint8Array[]>((resolve) => {
        const kept = [];
        channel.open({
          onMessage: ({ pushes }) => kept.push(...pushes[0].batches),
          onEnd: () => resolve(kept),
        });
      });
    for (const kept of await Promise.all([read(), read()])) {
      expect(Buffer.concat(kept).equals(Buffer.concat(batches))).toBe(true);
    }
  });

  it.each([
    ["is compressed", [1, 0, 0, 0, 1]],
    ["has more than 16 MiB", [0, 1, 0, 0, 1]],
  ])("ends at the prefix of a response that %s", async (_name, prefix) => {
    const { ended } = await started((stream) => {
      answering(stream);
      stream.write(Buffer.from(prefix));
    });
    expect((await ended).message).toContain("is too large, or is compressed");
  });

  it("is congested while more than a megabyte waits, and calls back afterwards", async () => {
    const { stream } = await started(answering);
    expect(stream.write({ appends: [append(1)] })).toBe(true);
    expect(stream.write({ appends: [append(2, 2_000_000)] })).toBe(false);
    await new Promise<void>((resolve) => stream.onDrain(resolve));
    expect(stream.write({ appends: [append(3)] })).toBe(true);
  });

  it("ends with the error that the broker gives", async () => {
    const { ended } = await started((stream) => {
      const refusal = toCallStatus(new CodedError("THROTTLED", "later, 100 %"));
      stream.respond(
        {
          ":status": 200,
          "grpc-status": String(refusal.code),
          "grpc-message": encodeURIComponent(refusal.details),
          [ERROR_METADATA_KEY]: (refusal.metadata.get(ERROR_METADATA_KEY)[0] as Buffer).toString(
            "base64",
          ),
        },
        { endStream: true },
      );
    });
    const error = await ended;
    expect(error).toMatchObject({ code: "THROTTLED", message: "later, 100 %" });
    // Other batches of the stream may be stored.
    expect(error.outcomeUnknown).toBe(true);
  });

  it("ends with an unknown outcome when the connection breaks", async () => {
    const { stream, ended, drop } = await started((served) => {
      served.on("error", () => {});
      served.once("data", () => drop());
    });
    stream.write({ appends: [append(1)] });
    const error = await ended;
    expect(error.code).toBe("REQUEST_TIMED_OUT");
    expect(error.outcomeUnknown).toBe(true);
    expect(stream.write({ appends: [append(2)] })).toBe(true);
  });

  it("ends with the outcome 'none' when no server answers", async () => {
    // No server listens on port 1 of loopback.
    const { ended } = openStream("127.0.0.1:1");
    expect((await ended).code).toBe("BROKER_NOT_AVAILABLE");
  });

  it("gives up a connection that is not established in time", async () => {
    const sockets: Socket[] = [];
    const mute = createTcpServer((socket) => sockets.push(socket));
    await new Promise<void>((resolve) => mute.listen(0, "127.0.0.1", resolve));
    cleanups.push(() => {
      for (const socket of sockets) socket.destroy();
      mute.close();
    });
    const time = new ManualTime();
    const { port } = mute.address() as AddressInfo;
    const channel = new BulkChannel(PRODUCE_STREAM, {
      address: `127.0.0.1:${port}`,
      timers: time,
      logger: silentLogger,
      tls: {},
    });
    const ended = new Promise<CodedError>((resolve) => {
      channel.open({ onMessage: () => {}, onEnd: resolve });
    });
    time.advance(5_000);
    expect((await ended).code).toBe("BROKER_NOT_AVAILABLE");
    expect(time.pendingCount).toBe(0);
  });

  it("closes its side of a stream that the broker ended", async () => {
    let close: (() => void) | undefined;
    const closed = new Promise<void>((resolve) => {
      close = resolve;
    });
    const { stream, ended } = await started((served) => {
      served.on("error", () => {});
      served.on("close", () => close?.());
      served.respond({ ":status": 200 }, { waitForTrailers: true });
      served.on("wantTrailers", () => served.sendTrailers({ "grpc-status": "0" }));
      served.once("data", () => served.end());
    });
    stream.write({ appends: [append(1)] });
    expect((await ended).code).toBe("REQUEST_TIMED_OUT");
    await closed;
  });

  it("keeps the connection of a consume stream for the next one", async () => {
    const sessions: unknown[] = [];
    const { port } = await started((stream, headers) => {
      if (headers[":path"] === CONSUME.path) sessions.push(stream.session);
      stream.on("error", () => {});
      stream.respond({ ":status": 200, "grpc-status": "0" }, { endStream: true });
    });
    const options = { address: `127.0.0.1:${port}`, timers: machineTimers, logger: silentLogger };
    const channel = new BulkChannel(CONSUME, options);
    cleanups.push(() => channel.close());
    for (let count = 0; count < 3; count++) {
      const error = await new Promise<CodedError>((onEnd) => {
        channel.open({ onMessage: () => {}, onEnd });
      });
      expect(error.details).toEqual({ isEndOfStream: true });
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect([sessions.length, new Set(sessions).size]).toEqual([3, 1]);
  });

  it("closes open streams, and dials again for the next one", async () => {
    const { channel, ended } = await started(answering);
    channel.close();
    expect((await ended).code).toBe("CLOSED");
    const answered = new Promise<ProduceStreamResponse>((resolve) => {
      const stream = channel.open({ onMessage: resolve, onEnd: () => {} });
      stream.write({ appends: [append(5)] });
    });
    expect((await answered).results[0]?.correlation).toBe(5);
  });

  it.each([
    [404, "BROKER_NOT_AVAILABLE"],
    [429, "REQUEST_TIMED_OUT"],
    [502, "REQUEST_TIMED_OUT"],
    [503, "REQUEST_TIMED_OUT"],
    [500, "REQUEST_TIMED_OUT"],
  ])("takes HTTP status %i for no answer to what it sent", async (status, code) => {
    const { ended } = await started((stream) => stream.respond({ ":status": status }));
    const error = await ended;
    expect([error.code, error.outcomeUnknown]).toEqual([code, true]);
    expect(error.message).toContain(String(status));
  });

  it("dials a host whose name looks like a number", async () => {
    const names: unknown[] = [];
    const { port } = await started((stream, headers) => {
      names.push(headers[":authority"]);
      answering(stream);
    });
    const lookup = vi
      .spyOn(dns, "lookup")
      .mockImplementation(((
        _host: string,
        _options: object,
        found: (error: null, addresses: readonly object[]) => void,
      ) => found(null, [{ address: "127.0.0.1", family: 4 }])) as never);
    const { stream, messages } = openStream(`broker.1:${port}`);
    stream.write({ appends: [append(1)] });
    await expect.poll(() => messages).toHaveLength(1);
    expect(lookup.mock.calls[0]?.[0]).toBe("broker.1");
    expect(names).toContain(`broker.1:${port}`);
    lookup.mockRestore();
  });

  it("sends fewer pings after a proxy closed the connection for them", async () => {
    const warnings: unknown[] = [];
    const logger = { ...silentLogger, warn: (fields: object) => void warnings.push(fields) };
    const { port } = await started((stream) => {
      const text = Buffer.from("too_many_pings");
      stream.session?.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 0, text);
    });
    const address = `127.0.0.1:${port}`;
    const { ended } = openStream(address, logger);
    expect((await ended).code).toBe("REQUEST_TIMED_OUT");
    expect(warnings).toEqual([{ address, keepaliveMs: 20_000 }]);
  });
});
