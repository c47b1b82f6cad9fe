import { expect, it } from "vitest";
import { RunBlockCache } from "./run-block-cache.ts";
import { BlockPacker, RUN_BLOCK_BYTES } from "./run-blocks.ts";

function blocksWith(...postings: number[]) {
  const packer = new BlockPacker();
  for (const posting of postings) {
    packer.add(
      { hash: Uint32Array.of(posting, 0, 0), postings: Float64Array.of(posting), start: 0 },
      1,
    );
    packer.seal();
  }
  return packer.takeFull();
}

it("the cache keeps the newest intact blocks of all runs, up to its size", () => {
  const cache = new RunBlockCache(3 * RUN_BLOCK_BYTES);
  const [one, other] = [blocksWith(1, 2), blocksWith(3, 4, 5)];
  const [ofOne, ofOther] = [new Map(), new Map()];
  other[1][9] ^= 1;
  cache.keep(ofOne, Buffer.concat(one), 0);
  cache.keep(ofOther, Buffer.concat(other), 0);
  cache.keep(ofOther, other[2], 2);
  expect(Object.fromEntries(ofOne)).toEqual({ 1: one[1] });
  expect(Object.fromEntries(ofOther)).toEqual({ 0: other[0], 2: other[2] });
});
