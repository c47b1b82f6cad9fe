import { testRandom } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { decodePartitionSnapshot, encodePartitionSnapshot } from "./partition-snapshot.ts";
import { TimeMap, ZONE_BYTES_MIN } from "./time-map.ts";

const COUNT = 20_000;
const PRESENT_MS = 1e9;

/** Each offset has a record of its own number as the time, and one of the present. */
function zoneAt(offset: number) {
  const spans = [offset, offset + 1, PRESENT_MS, PRESENT_MS + 1];
  return { fromOffset: offset, endOffset: offset + 1, sizeBytes: ZONE_BYTES_MIN, spans };
}

/** The offsets that a reader of the range cannot skip. */
function offsetsRead(map: TimeMap, fromMs: number, toMs: number): number[] {
  const read: number[] = [];
  for (let offset = 0; offset < COUNT;) {
    const step = map.stepAt(offset, { fromMs, toMs }, 1);
    if (step.kind === "skip") offset = step.endOffset;
    else read.push(offset++);
  }
  return read;
}

it("stays small and exact enough for a long log, also in a snapshot", () => {
  const map = new TimeMap();
  for (let offset = 0; offset < COUNT; offset++) map.add(zoneAt(offset));
  const timeZones = map.zonesIn(0, COUNT);
  expect(timeZones.length).toBeLessThanOrEqual(1_024);
  const snapshot = { index: 1, nextOffset: COUNT, logStartOffset: 0, producers: [], timeZones };
  const restored = new TimeMap();
  restored.restore(decodePartitionSnapshot(encodePartitionSnapshot(snapshot)).timeZones);
  const read = offsetsRead(restored, 9_000, 9_333);
  expect(read.filter((offset) => offset >= 9_000 && offset < 9_333)).toHaveLength(333);
  expect(read.length).toBeLessThan(1.4 * 333);
});

it("skips nothing that is wanted or unknown, in whatever order it is filled", () => {
  const map = new TimeMap();
  const added = new Set(Array.from({ length: COUNT }, () => testRandom.below(COUNT)));
  for (const offset of [...added, ...added]) map.add(zoneAt(offset));
  const read = new Set(offsetsRead(map, 500, 15_000));
  const isNeeded = (offset: number) => !added.has(offset) || (offset >= 500 && offset < 15_000);
  const skipped = [...Array(COUNT).keys()].filter((offset) => !read.has(offset));
  expect(skipped.filter(isNeeded)).toEqual([]);
  expect(skipped.length).toBeGreaterThan(0);
});
