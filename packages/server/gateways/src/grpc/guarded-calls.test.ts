import { once } from "node:events";
import { Client, credentials, Server, ServerCredentials } from "@grpc/grpc-js";
import { machineClock } from "@stratalog/base";
import { type ConsumeResponse, messageCodec } from "@stratalog/protocol";
import { expect, it, onTestFinished, vi } from "vitest";
import { CallMemory } from "../sockets/call-memory.ts";
import { CONSUME_PATH } from "./batch-messages.ts";
import { GuardedCalls } from "./guarded-calls.ts";

const LARGE = Buffer.from(Uint32Array.from({ length: 100_000 }, (_, at) => at).buffer);
const SMALL = Buffer.from("small");
const codec = messageCodec<ConsumeResponse>("ConsumeResponse");
const same = (bytes) => bytes;

/** Has each request sent back as a batch, by a grpc-js whose calls `change` has altered. */
async function echo(requests: Buffer[], change = (_call) => {}) {
  const logger = { warn: vi.fn() };
  const encode = vi.fn((response) => Buffer.from(codec.encode(response)));
  const memory = new CallMemory({ connectionBytes: 2 ** 27, totalBytes: 2 ** 28, stalledMs: 1e6 });
  const guards = new GuardedCalls({
    clock: machineClock,
    logger,
    memory,
    messageBytes: 2 ** 20,
    checkOf: () => undefined,
  });
  const intercept = (method, call) => {
    change(call);
    return guards.interceptor(method, call);
  };
  const server = new Server({ interceptors: [intercept] });
  const handle = (call) =>
    call
      .on("data", (bytes) => call.write({ pushes: [{ batches: [bytes] }] }))
      .on("end", () => call.end());
  server.register(CONSUME_PATH, handle, encode, same, "bidi");
  const port = await new Promise<number>((resolve) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (_, at) => resolve(at));
  });
  const options = { "grpc.enable_http_proxy": 0 };
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure(), options);
  onTestFinished(() => {
    client.close();
    server.forceShutdown();
  });
  const stream = client.makeBidiStreamRequest(CONSUME_PATH, same, (bytes) => codec.decode(bytes));
  const batches = [];
  stream.on("data", ({ pushes }) => batches.push(pushes[0].batches[0]));
  for (const request of requests) stream.write(request);
  await once(stream.end(), "end");
  expect(Buffer.concat(batches).equals(Buffer.concat(requests))).toBe(true);
  return { warnings: logger.warn.mock.calls, encodedCount: encode.mock.calls.length };
}

it("this version of grpc-js needs no fallback", async () => {
  expect(await echo([SMALL, LARGE, SMALL, LARGE])).toEqual({ warnings: [], encodedCount: 2 });
});

it("long request streams stay intact if grpc-js bypasses the decoder's field", async () => {
  const requests = Array.from({ length: 20 }, () => LARGE);
  const { warnings } = await echo(requests, (call) => {
    const { decoder } = call;
    Object.defineProperty(call, "decoder", { get: () => decoder, set: () => {} });
  });
  expect(warnings).toEqual([[{}, expect.stringContaining("incomplete requests")]]);
});

it("responses keep their order if grpc-js holds writes back", async () => {
  const { encodedCount } = await echo([SMALL, LARGE, SMALL], (call) => {
    const [send, held] = [call.sendMessage.bind(call), []];
    call.sendMessage = (message, callback) => {
      if (held.push(message) > 1) for (const each of held.splice(0)) send(each, () => {});
      callback();
    };
    const sendStatus = call.sendStatus.bind(call);
    call.sendStatus = (status) => {
      for (const each of held) send(each, () => {});
      sendStatus(status);
    };
  });
  expect(encodedCount).toBe(3);
});
