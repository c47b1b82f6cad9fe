import { expect, it } from "vitest";
import { HeapGauge, oldLimitOf } from "./heap-gauge.ts";

const MIB = 2 ** 20;

function heapWith(sizes: { live: number; old?: number; young?: number; canCollect?: boolean }) {
  const heap = {
    old: 0,
    young: 0,
    canCollect: true,
    ...sizes,
    limitBytes: 100,
    collections: [] as string[],
    usedBytes: () => heap.live + heap.old + heap.young,
    collect: (type: string) => {
      if (!heap.canCollect) return false;
      heap.collections.push(type);
      heap.young = 0;
      if (type === "major") heap.old = 0;
      return true;
    },
  };
  return { heap, gauge: new HeapGauge(heap) };
}

it.each([
  [{ live: 50, old: 40 }, []],
  [{ live: 50, young: 60 }, ["minor"]],
  [{ live: 50, old: 49 }, ["minor", "major"]],
  [{ live: 50, old: 49, canCollect: false }, []],
])("garbage does not make a heap full: %j", (sizes, collections) => {
  const { heap, gauge } = heapWith(sizes);
  expect(gauge.check(50)).toBeUndefined();
  expect(heap.collections).toEqual(collections);
});

it("a nearly full heap is collected again only once it has grown, and is then found full", () => {
  const { heap, gauge } = heapWith({ live: 89, old: 5 });
  expect(gauge.check(50)).toBeUndefined();
  heap.old = 2;
  expect(gauge.check(50)).toBeUndefined();
  expect(heap.collections).toEqual(["minor", "major"]);
  heap.live = 91;
  expect(gauge.check(50)).toEqual({ liveBytes: 91, limitBytes: 100 });
});

it("a caller that holds little is not told that the heap is full", () => {
  const { heap, gauge } = heapWith({ live: 95 });
  expect([gauge.check(9), heap.collections]).toEqual([undefined, []]);
});

it.each([
  [4192, "", 4096],
  [512, "--max-heap-size=512", 448],
  [192, "--max-old-space-size=8000 --max_old_space_size=96", 96],
  [4864, "--max-semi-space-size=256", 4096],
  [8096, "--max-old-space-size=96 --max-old-space-size-percentage=50", 8000],
])("a heap of %i MiB with the flags %j has %i MiB for lasting objects", (all, flags, old) => {
  expect(oldLimitOf(all * MIB, flags)).toBe(old * MIB);
});
