import zlib from "node:zlib";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { zstdContentSize } from "../core/zstd-frame.ts";
import { zstdCodec } from "./zstd.ts";

const TEXT = "hello hello hello hello";
const sized = zstdCodec.compress(Buffer.from(TEXT));
// The same frame without the single-segment bit and the size field, and with a window byte.
const unsized = Uint8Array.of(...sized.subarray(0, 4), 0, 0x50, ...sized.subarray(6));
const checked = zlib.zstdCompressSync(TEXT, {
  params: { [zlib.constants.ZSTD_c_checksumFlag]: 1 },
});
const empty = zstdCodec.compress(new Uint8Array(0));
const skippable = Uint8Array.of(0x5f, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7);
const { zstdDecompressSync } = zlib;

/** Acts as the zlib of Deno, which stops after a frame and returns nothing for one that is cut. */
function firstFrameOnly(bytes, options) {
  const frame = [sized, unsized, checked, empty, skippable].find(
    (each) => Buffer.compare(each, bytes.subarray(0, each.length)) === 0,
  );
  if (frame !== undefined) return zstdDecompressSync(frame, options);
  return { buffer: Buffer.alloc(0), engine: { bytesWritten: bytes.length } };
}

function open(frames: readonly Uint8Array[], maxBytes = 1_000): string {
  const result = zstdCodec.decompress(Buffer.concat(frames), maxBytes);
  return result.ok ? Buffer.from(result.bytes).toString() : result.code;
}

afterEach(() => vi.restoreAllMocks());

describe.each([
  ["this runtime", zstdDecompressSync],
  ["a runtime that reads one frame", firstFrameOnly],
])("zstd on %s", (_name, decompress) => {
  beforeEach(() => void vi.spyOn(zlib, "zstdDecompressSync").mockImplementation(decompress));

  test.each([
    ["a frame", [sized], 1],
    ["a frame without a size", [unsized], 1],
    ["several frames", [sized, checked, empty, sized], 3],
    ["several frames without a size", [unsized, sized, unsized, empty], 3],
    ["skippable frames", [skippable, skippable, sized, skippable, unsized, skippable], 2],
  ])("reads %s up to the limit", (_what, frames, count) => {
    expect(open(frames, count * TEXT.length)).toBe(TEXT.repeat(count));
    expect(open(frames, count * TEXT.length - 1)).toBe("MESSAGE_TOO_LARGE");
    expect(open(frames, 0)).toBe("MESSAGE_TOO_LARGE");
  });

  test("refuses a frame that is cut anywhere", () => {
    for (const frame of [sized, unsized, checked, skippable]) {
      for (let end = 1; end < frame.length; end++) {
        const cut = frame.subarray(0, end);
        expect(open([cut])).toBe("CORRUPT_BATCH");
        expect(open([unsized, cut])).toBe("CORRUPT_BATCH");
      }
    }
  });

  test.each([
    ["no bytes", []],
    ["a skippable frame alone", [skippable]],
    ["other bytes between frames", [unsized, Buffer.from("no frame"), unsized]],
    ["a frame with less than it states", [sized.with(5, TEXT.length + 1)]],
  ])("refuses %s", (_what, frames) => {
    expect(open(frames)).toBe("CORRUPT_BATCH");
  });

  test("refuses a frame that claims gigabytes before it takes memory", () => {
    const frame = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0xe0, 0, 0, 0, 0, 8, 0, 0, 0, 1, 0, 0);
    expect(open([frame], 1 << 30)).toBe("MESSAGE_TOO_LARGE");
    expect(zlib.zstdDecompressSync).not.toHaveBeenCalled();
  });
});

test("the stated size is that of all frames, whatever blocks they have", () => {
  const runs = zstdCodec.compress(new Uint8Array(400_000));
  const size = zstdContentSize(Buffer.concat([runs, skippable, sized]));
  expect(size).toEqual({ kind: "known", bytes: 400_000 + TEXT.length });
  expect(zstdContentSize(Buffer.concat([runs, unsized]))).toEqual({ kind: "unknown" });
});
