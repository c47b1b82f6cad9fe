import { once } from "node:events";
import { connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it, onTestFinished } from "vitest";
import { reuseReads } from "./reused-reads.ts";

/** 3 MB, with a pattern that differs from frame to frame. */
const BODY = Buffer.from(Uint32Array.from({ length: 750_001 }, (_, at) => at).buffer);
const WINDOW_BYTES = 64 * 1024;

/** Reads the body, and returns the memory of each chunk. */
async function download(afterChunk = (_stream, _count) => {}) {
  const server = createServer((_request, response) => response.end(BODY));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const session = connect(url, { settings: { initialWindowSize: WINDOW_BYTES } });
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const stream = session.request();
  const copies = [];
  const memories = [];
  stream.on("data", (chunk) => {
    copies.push(Buffer.from(chunk));
    afterChunk(stream, memories.push(chunk.buffer));
  });
  reuseReads(stream);
  await once(stream, "end");
  expect(Buffer.concat(copies).equals(BODY)).toBe(true);
  return memories;
}

describe("reuseReads", () => {
  it("delivers the rest of a long stream in one buffer, on this version of Node", async () => {
    expect(new Set((await download()).slice(-100)).size).toBe(1);
  });

  it("goes on after pauses during which nothing arrives", async () => {
    const memories = await download((stream) => stream.pause().resume());
    expect(new Set(memories.slice(-100)).size).toBe(1);
  });

  it("keeps order and backpressure while the stream is paused", async () => {
    const waitingBytes = [];
    const pause = async (stream) => {
      stream.pause();
      for (let turn = 0; turn < 50; turn++) await nextTurn();
      waitingBytes.push(stream.readableLength);
      stream.resume();
    };
    await download((stream, count) => count % 15 === 0 && void pause(stream));
    expect(Math.max(...waitingBytes)).toBeGreaterThan(0);
    expect(Math.max(...waitingBytes)).toBeLessThanOrEqual(3 * WINDOW_BYTES);
  });
});
