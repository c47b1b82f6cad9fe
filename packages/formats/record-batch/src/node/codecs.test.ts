import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { BatchBuilder } from "../core/batch-builder.ts";
import { replaceRecords } from "../core/codec.ts";
import { compressBatch, decodeBatch, openBatch } from "./codecs.ts";
import { gzipCodec } from "./gzip.ts";

function zeros(sizeBytes: number): Uint8Array {
  const builder = new BatchBuilder();
  builder.append({ key: null, value: new Uint8Array(sizeBytes), timestampMs: 1 });
  return builder.build();
}

describe("codecs", () => {
  test.each(["gzip", "lz4", "zstd"] as const)("%s output stops at the cap", async (compression) => {
    const bomb = await compressBatch(zeros(4 * 1024 * 1024), compression);
    expect(bomb.length).toBeLessThan(32_768);
    expect(openBatch(bomb, { maxDecompressedBytes: 1024 * 1024 })).toMatchObject({
      ok: false,
      code: "MESSAGE_TOO_LARGE",
    });
    expect(openBatch(bomb).ok).toBe(true);
  });

  test.each(["gzip", "zstd"] as const)(
    "damaged %s is a value, not a crash",
    async (compression) => {
      const good = await compressBatch(zeros(5000), compression);
      await fc.assert(
        fc.property(fc.integer({ min: 61, max: good.length - 1 }), fc.nat(255), (at, byte) => {
          const bytes = good.slice();
          bytes[at] = byte;
          const opened = openBatch(bytes, { maxDecompressedBytes: 100_000 });
          expect(typeof opened.ok).toBe("boolean");
        }),
      );
    },
  );

  test("an unknown codec is named in the refusal", () => {
    const bytes = zeros(10);
    bytes[22] = 5;
    expect(openBatch(bytes)).toMatchObject({ ok: false, code: "UNSUPPORTED_COMPRESSION" });
    expect(() => [...decodeBatch(bytes)]).toThrow("an unknown codec");
  });

  test("compressing to snappy is refused, not ignored", async () => {
    await expect(compressBatch(zeros(10), "snappy")).rejects.toMatchObject({
      code: "UNSUPPORTED_COMPRESSION",
    });
  });

  test("gzip records under the header of their batch", () => {
    const plain = zeros(1000);
    const packed = replaceRecords(plain, "gzip", gzipCodec.compress(plain.subarray(61)));
    expect([...decodeBatch(packed)]).toEqual([...decodeBatch(plain)]);
  });
});
