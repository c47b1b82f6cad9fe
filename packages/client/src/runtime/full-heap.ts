import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { type FullHeap, HeapGauge, oldLimitOf } from "./core/heap-gauge.ts";
import { collectGarbage, mayCollect } from "./garbage-collector.ts";

/** Pages have holes that can be used again, so they may take a little more than objects. */
const PAGES_SHARE = 0.95;

/** All clients of a thread share one heap. */
let gauge: HeapGauge | undefined;

/** The heap, if it is nearly full of objects in use, and `heldBytes` are a good part of them. */
export function fullHeap(heldBytes: number): FullHeap | undefined {
  // Deno would ask the user for permission to read the environment.
  if (!mayCollect()) return undefined;
  try {
    return (gauge ??= newGauge()).check(heldBytes);
  } catch {
    // A sandbox may refuse these calls. V8 then aborts as it would without them.
    return undefined;
  }
}

function newGauge(): HeapGauge {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  return new HeapGauge({
    limitBytes: oldLimitOf(getHeapStatistics().heap_size_limit, flags),
    usedBytes,
    collect: collectGarbage,
  });
}

/** V8 also aborts when its pages reach the limit, and large strings leave a third of each empty. */
function usedBytes(): number {
  let [objectBytes, pageBytes] = [0, 0];
  for (const { space_name, space_size, space_used_size } of getHeapSpaceStatistics()) {
    objectBytes += space_used_size;
    pageBytes += space_name.startsWith("new_") ? space_used_size : space_size;
  }
  return Math.max(objectBytes, PAGES_SHARE * pageBytes);
}
