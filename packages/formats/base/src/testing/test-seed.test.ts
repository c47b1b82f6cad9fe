import process from "node:process";
import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { parseTestSeed, rewindTestRandom, testRandom, testSeed, testSeeds } from "./test-seed.ts";

function setSeed(seed) {
  const before = process.env["TEST_SEED"] ?? "";
  process.env["TEST_SEED"] = String(seed);
  rewindTestRandom();
  onTestFinished(() => void (process.env["TEST_SEED"] = before));
}

it.each([
  [undefined, 1],
  ["", 1],
  ["0", 0],
  ["2147483647", 2_147_483_647],
])("TEST_SEED=%s is the seed %i", (text, seed) => {
  expect(parseTestSeed(text)).toBe(seed);
});

it.each(["random", "-1", "1.5", "1e3", "0x10", " 7", "2147483648"])(
  "TEST_SEED=%j is refused with the allowed range",
  (text) => {
    expect(() => parseTestSeed(text)).toThrow(`from 0 to 2147483647, but it is "${text}"`);
  },
);

it("property tests get the seed without asking for it", async () => {
  const failing = fc.property(fc.nat(), () => false);
  await expect(fc.assert(failing)).rejects.toThrow(`seed: ${testSeed()},`);
});

it("consecutive seeds, labelled seeds and the shared generator all follow TEST_SEED", () => {
  const drawWith = (seed) => {
    setSeed(seed);
    return [testSeed("a"), testSeed("b"), testRandom.uint32(), testRandom.fork("c").uint32()];
  };
  const drawn = drawWith(7);
  expect(testSeeds(3)).toEqual([7, 8, 9]);
  expect(drawWith(7)).toEqual(drawn);
  expect(new Set([...drawn, ...drawWith(8)]).size).toBe(8);
});

it("two forks with one label draw different numbers", () => {
  expect(testRandom.fork("id").bytes(16)).not.toEqual(testRandom.fork("id").bytes(16));
});
