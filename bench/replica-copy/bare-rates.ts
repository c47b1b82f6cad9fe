import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { open, readdir, rm } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import { Worker } from "node:worker_threads";

const BLOCK_BYTES = 1024 * 1024;
const SYNC_BLOCKS = 32;

/** A thread that sends blocks to its first connection, as fast as they are taken. */
const SENDER = `
const { parentPort, workerData } = require("node:worker_threads");
const block = Buffer.alloc(${BLOCK_BYTES}, 1);
const server = require("node:net").createServer((socket) => {
  let left = workerData;
  const send = () => (left-- > 0 ? socket.write(block, send) : socket.end());
  send();
  server.close();
});
server.listen(0, "127.0.0.1", () => parentPort.postMessage(server.address().port));
`;

/** Bytes per second into a new file until it is durable. Syncs run beside the writes. */
export async function diskRate(directory: string, sizeBytes: number): Promise<number> {
  const path = join(directory, "disk-rate");
  const block = randomBytes(BLOCK_BYTES);
  const file = await open(path, "wx");
  try {
    const startMs = performance.now();
    let syncing = Promise.resolve();
    for (let count = 1; count * BLOCK_BYTES <= sizeBytes; count++) {
      await file.write(block);
      if (count % SYNC_BLOCKS > 0) continue;
      await syncing;
      syncing = file.datasync();
    }
    await syncing;
    await file.datasync();
    const rate = (sizeBytes / (performance.now() - startMs)) * 1_000;
    // Freeing the blocks must not fall into the next measurement.
    await file.truncate(0);
    await file.sync();
    return rate;
  } finally {
    await file.close();
    await rm(path);
  }
}

/** Bytes per second at which a bare loop copies the segments below `from`, durably. */
export async function fileCopyRate(from: string, directory: string): Promise<number> {
  const names = (await readdir(from, { recursive: true })).filter((name) => name.endsWith(".seg"));
  const path = join(directory, "file-copy-rate");
  const target = await open(path, "wx");
  const blocks = [Buffer.alloc(4 * BLOCK_BYTES), Buffer.alloc(4 * BLOCK_BYTES)] as const;
  let writing: Promise<unknown> = Promise.resolve();
  let syncing = Promise.resolve();
  let count = 0;
  const startMs = performance.now();
  for (const name of names) {
    await using source = await open(join(from, name));
    for (;;) {
      const { buffer, bytesRead } = await source.read(blocks[count % 2 === 0 ? 0 : 1]);
      if (bytesRead === 0) break;
      await writing;
      writing = target.write(buffer, 0, bytesRead);
      if ((4 * ++count) % SYNC_BLOCKS > 0) continue;
      await syncing;
      syncing = target.datasync();
    }
  }
  await Promise.all([writing, syncing]);
  await target.datasync();
  const rate = ((await target.stat()).size / (performance.now() - startMs)) * 1_000;
  await target.truncate(0);
  await target.sync();
  await target.close();
  await rm(path);
  return rate;
}

/** Bytes per second of one TCP connection on loopback, between two threads. */
export async function lineRate(sizeBytes: number): Promise<number> {
  const workerData = sizeBytes / BLOCK_BYTES;
  const [port] = await once(
    new Worker(SENDER, { eval: true, execArgv: [], workerData }),
    "message",
  );
  const startMs = performance.now();
  const onread = { buffer: Buffer.alloc(BLOCK_BYTES), callback: () => true };
  await once(connect({ host: "127.0.0.1", port, onread }), "close");
  return (sizeBytes / (performance.now() - startMs)) * 1_000;
}
