import { testBatch } from "@stratalog/partition/testing";
import { endOffsetOf, patchBaseOffset } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { ArchivedBlock } from "./archived-block.ts";

const END_OFFSET = 50;

it("reads the batches that fit from an offset on, separate or as one element", async () => {
  const sizes = fc.array(fc.nat(100), { maxLength: 10 });
  const property = fc.property(sizes, fc.nat(32), fc.nat(600), (valueSizes, from, maxBytes) => {
    // Each batch has two offsets, and a hole of one after it.
    const stored = valueSizes.map((size, number) => {
      const batch = Buffer.from(testBatch({ values: ["a", "b".repeat(size)] }));
      patchBaseOffset(batch, 0, 3 * number);
      return batch;
    });
    const batches = stored
      .filter((batch) => endOffsetOf(batch, 0) > from)
      .filter((_, at, all) => at === 0 || Buffer.concat(all.slice(0, at + 1)).length <= maxBytes);
    const [joined, last] = [Buffer.concat(batches), batches.at(-1)];
    const nextOffset = last === undefined ? END_OFFSET : endOffsetOf(last, 0);
    const expected = { kind: "batches", bytes: joined.length, nextOffset };
    const block = new ArchivedBlock(Buffer.concat(stored), END_OFFSET);
    expect(block.read(from, { maxBytes })).toEqual({ ...expected, batches });
    expect(block.read(from, { maxBytes, mayJoin: true })).toEqual({
      ...expected,
      batches: last === undefined ? [] : [joined],
    });
  });
  await fc.assert(property);
});
