import zlib from "node:zlib";
import { expect, onTestFinished, test, vi } from "vitest";
import { OPENED_BLOCK_BYTES_MAX } from "../core/codec.ts";
import { blockCodec, openBlocks } from "./block-codec.ts";

const filled = (sizeBytes: number) => new Uint8Array(sizeBytes).fill(sizeBytes % 251);
const blockOf = (sizeBytes: number) => blockCodec.compress(filled(sizeBytes));

test("blocks come back as they were", () => {
  const sizes = [OPENED_BLOCK_BYTES_MAX, 0, 300];
  const opened = openBlocks(sizes.map(blockOf), OPENED_BLOCK_BYTES_MAX + 300);
  expect(Buffer.from(opened ?? []).equals(Buffer.concat(sizes.map(filled)))).toBe(true);
});

test.each([
  ["a block above 64 KiB", [blockOf(OPENED_BLOCK_BYTES_MAX + 1)], OPENED_BLOCK_BYTES_MAX + 1],
  ["blocks beyond the stated total", [blockOf(300), blockOf(300)], 599],
  ["blocks below the stated total", [blockOf(300)], 301],
  ["bytes that are no frame", [filled(300)], 300],
])("refuses %s unopened", (_name, blocks, plainBytes) => {
  const decompress = vi.spyOn(zlib, "zstdDecompressSync");
  onTestFinished(() => decompress.mockRestore());
  expect(openBlocks(blocks, plainBytes)).toBeUndefined();
  expect(decompress).not.toHaveBeenCalled();
});

test("a frame is not opened beyond the size that it states", () => {
  const block = blockOf(60_000);
  // The content size follows the magic number and the descriptor, and is stored less 256.
  new DataView(block.buffer, block.byteOffset).setUint16(5, 300 - 256, true);
  expect(openBlocks([block], 300)).toBeUndefined();
});

test.each([
  ["is cut short", blockOf(300).subarray(0, -2)],
  ["has a second frame", Buffer.concat([blockOf(300), blockOf(7)])],
])("a block that %s is refused", (_name, damaged) => {
  for (const blocks of [
    [damaged, blockOf(300)],
    [blockOf(300), damaged],
  ]) {
    expect(openBlocks(blocks, 600)).toBeUndefined();
  }
});
