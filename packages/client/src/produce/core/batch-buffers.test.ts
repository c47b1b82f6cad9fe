import { present } from "@stratalog/base";
import { expect, test } from "vitest";
import { BatchBuffers } from "./batch-buffers.ts";

const KIB = 1024;
const OPTIONS = { bufferBytes: 256 * KIB, keptBytesMax: 256 * KIB };

function isReused(buffers: BatchBuffers, expectedBytes: number): boolean {
  const first = present(buffers.take(expectedBytes), "buffer");
  buffers.giveBack(first.subarray(0, 100));
  return buffers.take(expectedBytes)?.buffer === first.buffer;
}

test.each([
  [KIB, undefined],
  [20 * KIB, 32 * KIB],
  [65 * KIB, 128 * KIB],
  [129 * KIB, 256 * KIB],
])("a batch of %i bytes gets a buffer of %s", (expectedBytes, sizeBytes) => {
  expect(new BatchBuffers(OPTIONS).take(expectedBytes)?.length).toBe(sizeBytes);
});

test("each size is reused, also when that of a full batch is no power of two", () => {
  const buffers = new BatchBuffers({ bufferBytes: 1_000_000, keptBytesMax: 8_000_000 });
  for (const kib of [130, 256, 300, 600]) expect(isReused(buffers, kib * KIB)).toBe(true);
});

test("a pool that is full of one size makes room for the size in use", () => {
  const buffers = new BatchBuffers(OPTIONS);
  buffers.giveBack(new Uint8Array(256 * KIB));
  expect([isReused(buffers, 20 * KIB), isReused(buffers, 20 * KIB)]).toEqual([false, true]);
});
