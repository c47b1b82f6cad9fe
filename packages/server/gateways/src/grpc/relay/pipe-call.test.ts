import { once } from "node:events";
import { connect, createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { machineClock, silentLogger } from "@stratalog/base";
import { expect, it, onTestFinished } from "vitest";
import { CallMemory } from "../../sockets/call-memory.ts";
import { GuardedCalls } from "../guarded-calls.ts";
import { pipeCall } from "./pipe-call.ts";

async function connectTo(onStream: (stream: ServerHttp2Stream) => void) {
  const server = createServer().on("stream", onStream).listen(0, "127.0.0.1");
  await once(server, "listening");
  const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    session.destroy();
    server.close();
  });
  return session;
}

// Node closes a connection after a burst of 1,000 resets.
it("does not reset a stream that the target has ended first", async () => {
  const memory = new CallMemory({ connectionBytes: 1e6, totalBytes: 1e6, stalledMs: 60_000 });
  const options = { clock: machineClock, logger: silentLogger, memory, messageBytes: 1e6 };
  const guards = new GuardedCalls(options);
  const closings: Promise<number>[] = [];
  const tunnel = await connectTo((stream) => {
    stream.on("error", () => {}).resume();
    closings.push(new Promise((resolve) => stream.once("close", () => resolve(stream.rstCode))));
    stream.respond({ "grpc-status": 3 }, { endStream: true });
  });
  const entry = await connectTo((stream) => {
    stream.on("error", () => {});
    const deps = { guard: guards.forStream(stream), onRelayed: () => {} };
    pipeCall(stream, tunnel.request({ ":method": "POST" }), deps);
  });
  const call = entry.request({ ":method": "POST" }).resume();
  await once(call, "end");
  // Clients either end or reset their side after the status.
  call.on("error", () => {}).destroy();
  expect(await Promise.all(closings)).toEqual([0]);
});
