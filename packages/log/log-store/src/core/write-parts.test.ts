import * as fc from "fast-check";
import { expect, test } from "vitest";
import { copiedBytes, WriteParts } from "./write-parts.ts";

/** The length of a part, and whether the caller writes it into reserved space. */
const parts = fc.array(
  fc.record({ length: fc.constantFrom(0, 1, 40, 2047, 2048, 5000), isReserved: fc.boolean() }),
);

test("a write keeps the bytes and their order, does not copy large parts and merges small neighbours", async () => {
  await fc.assert(
    fc.property(parts, (wanted) => {
      const bytes = wanted.map(({ length }, at) => new Uint8Array(length).fill(at + 1));
      const isCopied = (at: number): boolean =>
        wanted[at]?.isReserved === true || copiedBytes(bytes[at]?.length ?? 0) > 0;
      const memoryBytes = bytes.reduce(
        (sum, { length }, at) => sum + (isCopied(at) ? length : 0),
        0,
      );
      const write = new WriteParts(new Uint8Array(memoryBytes));
      bytes.forEach((part, at) => {
        if (wanted[at]?.isReserved) write.memory.set(part, write.reserve(part.length));
        else write.add(part);
      });
      const merged = write.finish();
      expect(Buffer.concat(merged).equals(Buffer.concat(bytes))).toBe(true);
      const large = bytes.filter(({ length }, at) => length > 0 && !isCopied(at));
      const passedOn = merged.filter(({ buffer }) => buffer !== write.memory.buffer);
      expect(passedOn.map(({ buffer }) => buffer)).toEqual(large.map(({ buffer }) => buffer));
      merged.forEach((part, at) => {
        const isOurs = part.buffer === write.memory.buffer;
        expect(isOurs && merged[at + 1]?.buffer === write.memory.buffer).toBe(false);
      });
    }),
  );
});
