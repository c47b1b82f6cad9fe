import { totalmem } from "node:os";
import { setFlagsFromString } from "node:v8";
import type { CollectedProcess } from "./idle-collector.ts";

/** V8 starts a full collection when buffers have grown by more than 64 MiB since the last one. */
const TRIGGER_BYTES = 65 * 1024 * 1024;

/** This process. */
export const nodeProcess: CollectedProcess = {
  availableBytes: Math.min(process.constrainedMemory() || Infinity, totalmem() || Infinity),
  workedMs: () => performance.eventLoopUtilization().active,
  residentBytes: () => process.memoryUsage.rss(),
  shrinkHeap,
};

/**
 * Node has no call for an incremental collection that shrinks the heap. `gc()` and the inspector
 * stop the event loop while they mark all objects, which could cost a large broker its leaderships.
 * So a buffer starts the collection, and the flag, which V8 reads at that moment, makes it shrink
 * the heap. The buffer is never written, and so takes no RAM.
 */
function shrinkHeap(): void {
  const wasSet = process.execArgv.some((flag) => /^--optimize[-_]for[-_]size$/.test(flag));
  setFlagsFromString("--optimize-for-size");
  try {
    Buffer.allocUnsafeSlow(TRIGGER_BYTES);
  } catch {
    // The address space is limited. V8 has collected all that it could before it gave up.
  }
  if (!wasSet) setFlagsFromString("--no-optimize-for-size");
}
