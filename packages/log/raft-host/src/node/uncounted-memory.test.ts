import { expect, test } from "vitest";
import { UncountedMemory } from "./uncounted-memory.ts";

test("large buffers are uncounted up to the limit", () => {
  const memory = new UncountedMemory();
  const sizes = [100, 100_000, 100_000, 100_000];
  const taken = sizes.map((sizeBytes) => memory.take(sizeBytes, 250_000));
  expect(taken.map(({ length }) => length)).toEqual(sizes);
  expect(taken.map(({ buffer }) => buffer instanceof SharedArrayBuffer)).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
