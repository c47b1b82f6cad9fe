import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { CollectionPacer, type Heap, type HoldingBuffer } from "./core/collection-pacer.ts";

type Collect = (options: { readonly type: "minor" }) => void;

/** These imitate Node's modules and would collect the whole heap, or share V8 with a browser. */
const OTHER_RUNTIMES = ["bun", "deno", "electron"];
/** A new context has no other enumerable function than `gc`, which `--expose-gc-as` can rename. */
const FIND_GC = "Object.values(globalThis).find((value) => typeof value === 'function')";

let collect: Collect | undefined;
const heap: Heap = {
  bufferBytes: () => getHeapStatistics().external_memory,
  collectYoung: () => (collect ??= findCollect())?.({ type: "minor" }),
};
/** All clients of a thread share one heap. */
let pacer = mayCollect() ? new CollectionPacer(heap) : undefined;

/** Counts bytes that a reader has received, and frees dead buffers if it is a fast one. */
export function paceYoungCollections(
  sizeBytes: number,
  buffer: HoldingBuffer,
  nowMs: number,
): void {
  try {
    pacer?.received(sizeBytes, buffer, nowMs);
  } catch {
    // A sandbox or a test's mock may refuse these calls. Readers are then only slower.
    pacer = undefined;
  }
}

function mayCollect(): boolean {
  // V8 aborts the process at a change of a flag that is frozen.
  const areFlagsFrozen = process.execArgv.some((flag) => /^--freeze.flags/.test(flag));
  return !areFlagsFrozen && !OTHER_RUNTIMES.some((name) => name in process.versions);
}

/**
 * Only a context that is made while the flag is set gets `gc`, so the application sees no change.
 * Undefined if another thread has cleared the flag in between, and the next call tries again.
 */
function findCollect(): Collect | undefined {
  const find = (): Collect | undefined => runInNewContext(FIND_GC) as Collect | undefined;
  const exposed = find();
  if (exposed !== undefined) return exposed;
  setFlagsFromString("--expose-gc");
  try {
    return find();
  } finally {
    setFlagsFromString("--no-expose-gc");
  }
}
