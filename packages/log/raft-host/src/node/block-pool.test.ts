import { expect, test } from "vitest";
import { BlockPool } from "./block-pool.ts";

test("a block is lent again once, and foreign memory never", () => {
  const pool = new BlockPool();
  const [own, foreign] = [pool.take(100_000), new Uint8Array(2_000_000)];
  for (const view of [own.subarray(5), own, foreign]) pool.giveBack(view);
  const known = [own.buffer, foreign.buffer];
  expect([1, 2].map(() => known.indexOf(pool.take(200_000).buffer))).toEqual([0, -1]);
});
