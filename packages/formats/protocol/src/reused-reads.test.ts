import { once } from "node:events";
import { connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it, onTestFinished, vi } from "vitest";

vi.mock("./read-trial.ts", { spy: true });

/** 3 MB, with a pattern that differs from frame to frame. */
const BODY = Buffer.from(Uint32Array.from({ length: 750_001 }, (_, at) => at).buffer);
const WINDOW_BYTES = 64 * 1024;

/** Reads the body, and returns the memory of each chunk. */
async function download(afterChunk = (_stream, _count) => {}, hasCopied = () => true) {
  vi.resetModules();
  const { canReuseReads, reuseReads } = await import("./reused-reads.ts");
  await canReuseReads();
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
  reuseReads(stream, hasCopied);
  await once(stream, "end");
  expect(Buffer.concat(copies).equals(BODY)).toBe(true);
  return memories;
}

/** Changes what `useUserBuffer` does for all HTTP/2 streams. */
async function changeNode(useUserBuffer) {
  let prototype;
  await download((stream) => {
    const key = Object.getOwnPropertySymbols(stream).find((one) => one.description === "kHandle");
    prototype ??= Object.getPrototypeOf(stream[key]);
  });
  const original = prototype.useUserBuffer;
  prototype.useUserBuffer = function (memory) {
    useUserBuffer(this, original.bind(this), memory);
  };
  onTestFinished(() => void (prototype.useUserBuffer = original));
}

function dropReads(handle, use, memory) {
  const { onread } = handle;
  use(memory);
  let count = 0;
  handle.onread = (...args) => (count++ < 2 ? undefined : onread.apply(handle, args));
}

describe("reuseReads", () => {
  it.each([
    ["ignores the buffer", () => {}],
    ["does not report all reads", dropReads],
    ["throws", () => expect.unreachable()],
  ])("delivers the right bytes on a Node that %s", async (_, useUserBuffer) => {
    await changeNode(useUserBuffer);
    expect(new Set((await download()).slice(-100)).size).toBeGreaterThan(1);
  });

  it("makes its trial only once", async () => {
    const { deliversAfter } = await import("./read-trial.ts");
    deliversAfter.mockClear();
    await download();
    expect(deliversAfter).toHaveBeenCalledOnce();
  });

  it("leaves a stream alone whose bytes have not reached the listener that copies", async () => {
    const memories = await download(undefined, () => false);
    expect(new Set(memories.slice(-100)).size).toBeGreaterThan(1);
  });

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
