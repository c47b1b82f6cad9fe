import { once } from "node:events";
import { connect, createServer, Socket } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { readSocket } from "./socket-reader.ts";

const node = vi.hoisted(() => ({ ignoredOption: "" }));

vi.mock("node:net", async (original) => {
  const net = await original<typeof import("node:net")>();
  const construct = (_, [options]) =>
    new net.Socket({ ...options, [node.ignoredOption]: undefined });
  return { ...net, Socket: new Proxy(net.Socket, { construct }) };
});

it.each([
  ["no option", ArrayBuffer, false],
  ["no option", SharedArrayBuffer, false],
  ["handle", ArrayBuffer, true],
  ["onread", ArrayBuffer, true],
])("reads every byte on a Node that ignores %s, into %o", async (option, Memory, isCopying) => {
  node.ignoredOption = option;
  const body = Buffer.from(Uint32Array.from({ length: 50_000 }, (_, at) => at).buffer);
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  connect(server.address().port, "127.0.0.1").end(body);
  const [accepted] = await once(server, "connection");
  accepted.constructor = Socket;
  const memory = Buffer.from(new Memory(body.length + 1));
  let position = 0;
  const socket = readSocket(accepted, {
    target: () => memory.subarray(position),
    filled: (count) => (position += count),
  });
  const onData = vi.fn();
  await once(socket.on("data", onData), "close");
  expect(memory.subarray(0, position).equals(body)).toBe(true);
  expect(onData.mock.calls.length > 0).toBe(isCopying);
});
