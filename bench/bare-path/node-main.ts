// One of three processes that store what they are sent: the program of bare-cluster.ts.
import { createServer, connect, type Socket } from "node:net";
import { join } from "node:path";
import process from "node:process";
import { headerOf, type Message, MessageReader } from "./framing.ts";
import { GrowingFile } from "./growing-file.ts";
import { KeptFile } from "./kept-file.ts";
import { SyncedFile } from "./synced-file.ts";

/** Of three. */
const MAJORITY = 2;
const LARGE_BYTES = 64 * 1024;

const [directory = "", storage = "", workUs = "0"] = process.argv.slice(2);
const file = await SyncedFile.create(join(directory, "log"));
const segment =
  storage === "ring and segment" ? await GrowingFile.create(join(directory, "segment")) : undefined;
const kept = {
  write: await KeptFile.create(join(directory, "own"), "write"),
  copy: await KeptFile.create(join(directory, "copies"), "appendUncached"),
};
const peers: Socket[] = [];
const underWay = new Map<number, () => void>();
let nextNumber = 0;

function send(to: Socket, header: Uint8Array, payload: readonly Uint8Array[]): void {
  to.cork();
  to.write(header);
  for (const part of payload) to.write(part);
  to.uncork();
}

/** What a log does besides with each message and each sync: so much processor time. */
function work(): void {
  const endMs = performance.now() + Number(workUs) / 1000;
  while (performance.now() < endMs);
}

function receive(from: Socket, { kind, number, payload }: Message): void {
  work();
  const answer = (): void => send(from, headerOf("stored", number, 0), []);
  if (kind === "copy") store(kind, payload, answer);
  else if (kind === "stored") underWay.get(number)?.();
  else replicate(payload, answer);
}

function replicate(payload: readonly Uint8Array[], onMajority: () => void): void {
  const number = nextNumber++;
  let syncCount = 0;
  const oneMore = (): void => {
    syncCount++;
    if (syncCount === MAJORITY) onMajority();
    if (syncCount === 1 + peers.length) underWay.delete(number);
  };
  underWay.set(number, oneMore);
  const header = headerOf(
    "copy",
    number,
    payload.reduce((sum, part) => sum + part.length, 0),
  );
  for (const peer of peers) send(peer, header, payload);
  store("write", payload, oneMore);
}

function store(kind: "write" | "copy", payload: readonly Uint8Array[], onSynced: () => void): void {
  const isLarge = payload.reduce((sum, part) => sum + part.length, 0) >= LARGE_BYTES;
  const target = storage === "kept" && isLarge ? kept[kind] : file;
  target.append(payload, () => {
    work();
    onSynced();
    segment?.append(payload);
  });
}

function listenTo(socket: Socket): void {
  socket.setNoDelay(true);
  const reader = new MessageReader((message) => receive(socket, message));
  socket.on("data", (chunk: Buffer) => reader.push(chunk));
  // The processes end one after the other.
  socket.on("error", () => socket.destroy());
}

const server = createServer(listenTo);
server.listen(0, "127.0.0.1", () => process.send?.(server.address()));
process.once("message", (ports: readonly number[]) => {
  for (const port of ports) {
    const peer = connect(port, "127.0.0.1");
    listenTo(peer);
    peers.push(peer);
  }
  process.send?.("ready");
});
process.once("disconnect", () => process.exit());
