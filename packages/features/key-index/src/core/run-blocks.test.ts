import { expect, it } from "vitest";
import { BlockCursor, BlockPacker } from "./run-blocks.ts";

it("gives back postings of any size, also of a hash that fills several blocks and steps", () => {
  const many = Array.from({ length: 9_000 }, (_, at) => 2 ** 40 - 3 * at ** 2);
  const steps = [
    { word: 1, postings: [2 ** 53 - 1, 2 ** 32, 2 ** 31, 128, 1, 0] },
    { word: 2, postings: many.slice(0, 5_000) },
    { word: 2, postings: many.slice(5_000) },
    { word: 3, postings: [0] },
  ];
  const packer = new BlockPacker();
  const areNew = steps.map(({ word, postings }) => {
    const step = { hash: Uint32Array.of(word, 0, 0), postings: Float64Array.of(-1, ...postings) };
    const end = step.postings.length;
    return packer.add({ ...step, start: 1, end, next: () => false }, end);
  });
  packer.seal();
  const cursor = new BlockCursor(Buffer.concat(packer.takeFull()), 0);
  const found = [];
  while (cursor.next()) {
    const { hash, postings, start, end } = cursor;
    for (const posting of postings.subarray(start, end)) found.push([hash[0], posting]);
  }
  expect(found).toEqual(steps.flatMap(({ word, postings }) => postings.map((one) => [word, one])));
  expect(areNew).toEqual([true, true, false, true]);
});
