import { once } from "node:events";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { type ConsumeResponse, MESSAGE_PREFIX_BYTES, messageCodec } from "@stratalog/protocol";
import { expect, it, onTestFinished, vi } from "vitest";
import { tryWriteUncopied } from "./batch-messages.ts";

const codec = messageCodec<ConsumeResponse>("ConsumeResponse");
/** Larger than HTTP/2's window, so that the write waits for the reader. */
const LARGE = Buffer.alloc(300_000, "batch");

/** Both ends of one HTTP/2 stream. */
async function openStream() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  const reader = session.request({ ":method": "POST" });
  const [stream] = (await once(server, "stream")) as [ServerHttp2Stream];
  return { reader, stream };
}

it("large batches arrive whole, although their memory is used again after the write", async () => {
  const { reader, stream } = await openStream();
  stream.respond();
  const memory = Buffer.from(LARGE);
  const written = Promise.withResolvers<void>();
  const response = { pushes: [{ subscription: 7, batches: [memory, Buffer.from("small")] }] };
  expect(tryWriteUncopied(stream, response, () => written.resolve())).toBe(true);
  const reading = reader.toArray();
  await written.promise;
  memory.fill(0);
  stream.end();
  const bytes = Buffer.concat((await reading) as Buffer[]);
  expect([bytes[0], bytes.readUInt32BE(1)]).toEqual([0, bytes.length - MESSAGE_PREFIX_BYTES]);
  const [push] = codec.decode(bytes.subarray(MESSAGE_PREFIX_BYTES)).pushes;
  expect([push?.subscription, push?.batches.map(String)]).toEqual([7, [String(LARGE), "small"]]);
});

it("the memory of a stream that breaks is not given back", async () => {
  const { reader, stream } = await openStream();
  stream.respond();
  const onWritten = vi.fn();
  tryWriteUncopied(stream, { pushes: [{ batches: [LARGE] }] }, onWritten);
  const cancelled = Promise.withResolvers<void>();
  stream.write("after", () => cancelled.resolve());
  await once(reader, "readable");
  stream.destroy();
  await cancelled.promise;
  expect(onWritten).not.toHaveBeenCalled();
});

it("the blocks of a full push are written from their own memory", async () => {
  const { stream } = await openStream();
  stream.respond();
  const blocks = Array.from({ length: 8 }, () => LARGE.subarray(0, 12_000));
  expect(tryWriteUncopied(stream, { pushes: [{ blocks }] }, () => {})).toBe(true);
});

it("small batches, and any before the headers, are left to the library", async () => {
  const { stream } = await openStream();
  expect(tryWriteUncopied(stream, { pushes: [{ batches: [LARGE] }] }, () => {})).toBe(false);
  stream.respond();
  const batches = Array.from({ length: 100 }, () => LARGE.subarray(0, 1_000));
  expect(tryWriteUncopied(stream, { pushes: [{ batches }] }, () => {})).toBe(false);
  expect(stream.writableLength).toBe(0);
});
