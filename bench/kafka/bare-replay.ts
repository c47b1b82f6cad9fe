import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readSync } from "node:fs";
import { mkdtemp, open, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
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

/**
 * Processor seconds per 100 MB for the least that a replay needs in Node: blocks are read from the
 * page cache, checksummed and written to a socket.
 */
export async function bareReplaySeconds(): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), "stratalog-bare-replay-"));
  await using file = await open(join(directory, "blocks"), "wx+");
  // The file lasts until it is closed.
  await rm(directory, { recursive: true });
  const block = randomBytes(BLOCK_BYTES);
  for (let position = 0; position < FILE_BYTES; position += BLOCK_BYTES) await file.write(block);
  const checksum = crc32c(block);

  const [port] = await once(spawn(process.execPath, ["--eval", RECEIVER]).stdout, "data");
  const socket = connect(Number(String(port)), "127.0.0.1");
  const passSeconds: number[] = [];
  while (passSeconds.length < PASS_COUNT) {
    const before = process.cpuUsage();
    for (let position = 0; position < FILE_BYTES; position += BLOCK_BYTES) {
      readSync(file.fd, block, { position });
      if (crc32c(block) !== checksum) throw new Error(`the block at byte ${position} is damaged`);
      await new Promise((resolve) => {
        socket.write(block, resolve);
      });
    }
    const { user, system } = process.cpuUsage(before);
    passSeconds.push((user + system) / 1e6);
  }
  socket.end();
  return (median(passSeconds) * 1e8) / FILE_BYTES;
}
