import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import type { Writable } from "node:stream";
import { crc32c } from "@stratalog/record-batch";
import { median } from "../report/figure.ts";

const BLOCK_BYTES = 512 * 1024;
const FILE_BYTES = 500 * BLOCK_BYTES;
const PASS_COUNT = 5;

/** A process that prints its port and discards what its first connection sends. */
const RECEIVER = `
const server = require("node:net").createServer((socket) => {
  socket.resume();
  server.close();
});
server.listen(0, "127.0.0.1", () => console.log(String(server.address().port)));
`;

/** A file in the page cache, whose blocks `sendTo` reads, checksums and writes. */
export async function blockFile(): Promise<
  AsyncDisposable & { sendTo(sink: Writable): Promise<void> }
> {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-bare-replay-"));
  const file = await open(join(directory, "blocks"), "wx+");
  // The file lasts until it is closed.
  await rm(directory, { recursive: true });
  const block = randomBytes(BLOCK_BYTES);
  for (let position = 0; position < FILE_BYTES; position += BLOCK_BYTES) await file.write(block);
  const checksum = crc32c(block);
  return {
    [Symbol.asyncDispose]: () => file.close(),
    async sendTo(sink) {
      for (let position = 0; position < FILE_BYTES; position += BLOCK_BYTES) {
        readSync(file.fd, block, { position });
        if (crc32c(block) !== checksum) throw new Error(`the block at byte ${position} is damaged`);
        await new Promise((resolve) => {
          sink.write(block, resolve);
        });
      }
    },
  };
}

/** Processor seconds per 100 MB for the least that a replay needs in Node, over a plain socket. */
export async function bareReplaySeconds(): Promise<number> {
  await using file = await blockFile();
  const [port] = await once(spawn(process.execPath, ["--eval", RECEIVER]).stdout, "data");
  const socket = connect(Number(String(port)), "127.0.0.1");
  const passSeconds: number[] = [];
  while (passSeconds.length < PASS_COUNT) {
    const before = process.cpuUsage();
    await file.sendTo(socket);
    const { user, system } = process.cpuUsage(before);
    passSeconds.push((user + system) / 1e6);
  }
  socket.end();
  return (median(passSeconds) * 1e8) / FILE_BYTES;
}
