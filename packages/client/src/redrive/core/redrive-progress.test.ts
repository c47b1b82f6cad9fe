import * as fc from "fast-check";
import { expect, it } from "vitest";
import {
  doneUpTo,
  isSentBack,
  offsetsLeft,
  readProgress,
  storeProgress,
  withSent,
} from "./redrive-progress.ts";

const OFFSETS = Array.from({ length: 20 }, (_, offset) => offset);

it("remembers exactly what was sent, singly or up to an offset", async () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.integer({ min: 0, max: 19 })));
  await fc.assert(
    fc.property(steps, (list) => {
      const done = new Set<number>();
      let progress = readProgress(undefined, 0);
      for (const [isSingle, offset] of list) {
        if (isSingle && done.has(offset)) continue;
        for (const each of isSingle ? [offset] : OFFSETS.slice(0, offset)) done.add(each);
        const after = isSingle ? withSent(progress, offset) : doneUpTo(progress, offset);
        progress = readProgress(storeProgress(after), 0);
      }
      expect(new Set(OFFSETS.filter((offset) => isSentBack(progress, offset)))).toEqual(done);
      expect(offsetsLeft(progress, OFFSETS.length)).toBe(OFFSETS.length - done.size);
      expect(done.has(progress.next)).toBe(false);
    }),
  );
});

it("begins at the first record that is left, and ignores other metadata", () => {
  expect(readProgress({ offset: -1, metadata: "" }, 7)).toEqual({ next: 7, sent: [] });
  expect(readProgress({ offset: 2, metadata: "sent=3,7,9" }, 7)).toEqual({ next: 8, sent: [9] });
  expect(readProgress({ offset: 2, metadata: "3,4" }, 0)).toEqual({ next: 2, sent: [] });
});

it("refuses more single letters than an offset's metadata holds", () => {
  const sent = Array.from({ length: 1_000 }, (_, index) => 10_000 + 2 * index);
  expect(() => storeProgress({ next: 0, sent })).toThrow("send the older ones back first");
});
