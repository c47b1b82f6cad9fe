import { describe, expect, test } from "vitest";
import { validateBatch } from "../core/batch-validation.ts";
import { replaceRecords } from "../core/codec.ts";
import { compressionTypeOf } from "../core/header.ts";
import { FOREIGN_BATCHES } from "../testing/foreign-batches.ts";
import { decodeBatch, openBatch } from "./codecs.ts";
import { recodeBatch } from "./recode-batch.ts";

describe.each(FOREIGN_BATCHES)("$name", ({ bytes }) => {
  test.each([
    ["uncompressed", "none", 1 << 20],
    ["in gzip when it is large", "gzip", 50],
  ])("has the same records %s", async (_name, compression, plainBytesMax) => {
    const recoded = recodeBatch(bytes, plainBytesMax);
    expect(compressionTypeOf(recoded, 0)).toBe(compression);
    expect(validateBatch(recoded, { maxBytes: 1 << 20 })).toMatchObject({ ok: true });
    expect([...decodeBatch(recoded)]).toEqual([...decodeBatch(bytes)]);
  });

  test("is as unreadable as before when it is damaged", async () => {
    const compression = compressionTypeOf(bytes, 0) ?? "none";
    const torn = replaceRecords(bytes, compression, bytes.subarray(61, -1));
    const recoded = recodeBatch(torn, 1 << 20);
    expect(validateBatch(recoded, { maxBytes: 1 << 20 })).toMatchObject({ ok: true });
    expect(openBatch(recoded)).toMatchObject({ code: "CORRUPT_BATCH" });
  });
});

test("a batch that is too large once decompressed stays too large", async () => {
  // An LZ4 frame without checksums: the letter "a", repeated by one match of 65 MiB.
  const length = new Uint8Array((65 * 1024 * 1024) / 255).fill(255);
  const block = [0x1f, 97, 1, 0, ...length, 0, 0x50, 97, 97, 97, 97, 97];
  const size = [0, 8, 16, 24].map((shift) => (block.length >>> shift) & 255);
  const frame = [0x04, 0x22, 0x4d, 0x18, 0x40, 0x70, 0xdf, ...size, ...block, 0, 0, 0, 0];
  const batch = replaceRecords(FOREIGN_BATCHES[0]!.bytes, "lz4", new Uint8Array(frame));
  expect(openBatch(batch)).toMatchObject({ code: "MESSAGE_TOO_LARGE" });
  const recoded = recodeBatch(batch, 1 << 20);
  expect(openBatch(recoded)).toMatchObject({ code: "MESSAGE_TOO_LARGE" });
  expect(recoded.length).toBeLessThan(1 << 20);
});
