import { getHeapSpaceStatistics } from "node:v8";
import { machineTimers } from "@stratalog/base";
import { CHECK_MS, MemoryKeeper, type MemoryStep, type ResourceUse } from "./memory-keeper.ts";

/** V8 starts a full collection when buffers have grown by more than 64 MiB since the last one. */
const TRIGGER_BYTES = 65 * 1024 * 1024;

let mallocTrim: (() => void) | undefined;

/** Carries out each decision of a `MemoryKeeper` in this process. */
export const MEMORY_STEPS: Readonly<Record<MemoryStep, () => void>> = {
  collect: startCollection,
  trim: () => (mallocTrim ??= loadMallocTrim())(),
};

/** Keeps the memory of this process near what it needs. Returns a function that stops this. */
export function keepMemoryLow(): () => void {
  const keeper = new MemoryKeeper();
  const check = (): void => {
    const step = keeper.check(resourceUse());
    if (step !== undefined) MEMORY_STEPS[step]();
    timer = machineTimers.after(CHECK_MS, check);
  };
  let timer = machineTimers.after(CHECK_MS, check);
  return () => timer.cancel();
}

function resourceUse(): ResourceUse {
  const { user, system } = process.cpuUsage();
  const { arrayBuffers, rss } = process.memoryUsage();
  const old = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith("new_"));
  return {
    cpuMs: (user + system) / 1_000,
    heapBytes: old.reduce((sum, space) => sum + space.space_used_size, 0),
    bufferBytes: arrayBuffers,
    residentBytes: rss,
  };
}

/**
 * Node has no call for an incremental collection. `gc()` and the inspector stop the event loop
 * while they mark all objects, which could cost a large broker its leaderships. So a buffer starts
 * the collection. It is never written, and so takes no RAM.
 */
function startCollection(): void {
  try {
    Buffer.allocUnsafeSlow(TRIGGER_BYTES);
  } catch {
    // The address space is limited. V8 has collected all that it could before it gave up.
  }
}

/** By itself, glibc gives back only the end of its heap, which one live buffer can hold in place. */
function loadMallocTrim(): () => void {
  // The module warns that it is experimental, in a line that would break the format of the log.
  const emitWarning: unknown = Reflect.get(process, "emitWarning");
  process.emitWarning = () => {};
  try {
    const ffi = process.getBuiltinModule("node:ffi");
    const libc = ffi.dlopen("libc.so.6", { malloc_trim: { arguments: ["u64"], return: "i32" } });
    return () => void libc.functions.malloc_trim(0n);
  } catch {
    // This Node runs without `node:ffi`, or with another C library.
    return () => {};
  } finally {
    Reflect.set(process, "emitWarning", emitWarning);
  }
}
