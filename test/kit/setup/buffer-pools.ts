// Overwrites each buffer that returns to its pool, as the next user would. Code that still reads it
// then fails in any test, and not only under load. Vitest runs this file before each test file.
import { BatchBuffers } from "../../../packages/client/src/produce/core/batch-buffers.ts";
import { BufferPool } from "../../../packages/log/log-store/src/io/files/buffer-pool.ts";
import { BlockPool } from "../../../packages/log/raft-host/src/node/block-pool.ts";

interface Pool {
  take: (sizeBytes: number) => Uint8Array | undefined;
  giveBack: (bytes: Uint8Array) => void;
  overwrites?: true;
}

const pools: readonly Pool[] = [BatchBuffers.prototype, BufferPool.prototype, BlockPool.prototype];

// Test files that share a process also share the classes.
for (const pool of pools.filter(({ overwrites }) => overwrites !== true)) {
  const { take, giveBack } = pool;
  // Callers may also give back memory that is not the pool's.
  const own = new WeakSet<ArrayBufferLike>();
  pool.overwrites = true;
  pool.take = function takeOwn(sizeBytes) {
    const bytes = take.call(this, sizeBytes);
    if (bytes !== undefined) own.add(bytes.buffer);
    return bytes;
  };
  pool.giveBack = function overwrite(bytes) {
    if (own.has(bytes.buffer)) bytes.fill(0xdb);
    giveBack.call(this, bytes);
  };
}
