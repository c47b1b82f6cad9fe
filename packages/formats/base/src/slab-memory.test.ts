import * as fc from "fast-check";
import { expect, test } from "vitest";
import { SlabMemory } from "./slab-memory.ts";

test("a message keeps its bytes while later ones arrive", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(3_000), { minLength: 60 }), (sizes) => {
      const memory = new SlabMemory();
      const messages = sizes.map((sizeBytes, at) => memory.take(sizeBytes).fill(at));
      const expected = sizes.map((sizeBytes, at) => Buffer.alloc(sizeBytes, at));
      expect(Buffer.concat(messages).equals(Buffer.concat(expected))).toBe(true);
    }),
  );
});

test("small messages share a buffer, and a large one has its own", () => {
  const memory = new SlabMemory();
  expect(memory.take(17).buffer).toBe(memory.take(1_200).buffer);
  expect(memory.take(5_000).buffer.byteLength).toBe(5_000);
});
