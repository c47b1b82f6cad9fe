import { getHeapStatistics } from "node:v8";
import { collectGarbage, mayCollect } from "../runtime/garbage-collector.ts";
import { CollectionPacer, type Heap, type HoldingBuffer } from "./core/collection-pacer.ts";

const heap: Heap = {
  bufferBytes: () => getHeapStatistics().external_memory,
  collectYoung: () => void collectGarbage("minor"),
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
