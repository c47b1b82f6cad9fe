import { expect, it } from "vitest";
import {
  compactedToOfCursor,
  formatCursor,
  offsetsOfCursor,
  timesOfCursor,
} from "./topic-cursor.ts";

const topic = (length: number) => ({
  name: "news",
  topicId: "id",
  origin: "first/id",
  leaders: Array.from({ length }),
});
const refusal = (subcode: string) =>
  expect.objectContaining({ details: expect.objectContaining({ subcode }) });
const OFFSETS = [0, undefined, 1_000_000, Number.MAX_SAFE_INTEGER];
/** A stored cursor with a hash of the topic's id. */
const cursor = "c1.1fz0gf3.0..lfls.2gosa7pa2gv.1qfg5ou";

it("names its cluster, unlike some that applications have stored", () => {
  const newer = formatCursor(topic(4), OFFSETS);
  const restored = { ...topic(4), origin: "second/id" };
  expect(newer).toMatchInlineSnapshot(`"c1.18i8wu1.0..lfls.2gosa7pa2gv.15683yz"`);
  expect(offsetsOfCursor(newer, topic(4))).toEqual(OFFSETS);
  expect(() => offsetsOfCursor(newer, restored)).toThrow(refusal("cursor-of-other-topic"));
  expect(offsetsOfCursor(cursor, restored)).toEqual(OFFSETS);
});

it("gives its offsets back, and starts added partitions at 0", () => {
  expect(offsetsOfCursor(cursor, topic(5))).toEqual([...OFFSETS, 0]);
});

it("keeps how far compaction had come, for the partitions of which something was read", () => {
  const times = { fromMs: 5, toMs: Infinity };
  const marked = formatCursor(topic(5), [0, 3, 3, 3, undefined], {
    times,
    compactedTo: [9, 0, 70],
  });
  expect(compactedToOfCursor(marked)).toEqual([undefined, 0, 70, 0, undefined]);
  expect(timesOfCursor(marked)).toEqual(times);
  expect(compactedToOfCursor(formatCursor(topic(1), [3], { compactedTo: [] }))).toEqual([0]);
  expect(compactedToOfCursor(cursor)).toEqual([]);
});

it("refuses every truncation, every changed character and what is no cursor", () => {
  const damaged = cursor.split("").flatMap((old, at) => {
    const head = cursor.slice(0, at);
    return [head, head + (old === "7" ? "8" : "7") + cursor.slice(at + 1)];
  });
  const impossible = [-1, 2 ** 53, Number.NaN].map((offset) => formatCursor(topic(1), [offset]));
  for (const bad of [...damaged, ...impossible, `${cursor}\n`, ".".repeat(300_000), 7, [cursor]]) {
    expect(() => offsetsOfCursor(bad, topic(4))).toThrow(refusal("cursor-malformed"));
  }
});

it("refuses an unknown partition only if something of it was read", () => {
  expect(offsetsOfCursor(formatCursor(topic(2), [3, 0]), topic(1))).toEqual([3]);
  expect(() => offsetsOfCursor(cursor, topic(3))).toThrow(refusal("cursor-beyond-end"));
});
