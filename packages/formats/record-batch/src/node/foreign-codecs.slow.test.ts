// Compatibility with what other implementations compress, and with damaged forms of it.
import { decodeUtf8 } from "@stratalog/base";
import * as fc from "fast-check";
import { randomBytes } from "node:crypto";
import { createRequire } from "node:module";
import { describe, expect, test } from "vitest";
import { validateBatch } from "../core/batch-validation.ts";
import { replaceRecords } from "../core/codec.ts";
import { lz4Codec, lz4Decoder, snappyDecoder } from "../core/lz-decoders.ts";
import { FOREIGN_BATCHES } from "../testing/foreign-batches.ts";
import { decodeBatch, openBatch } from "./codecs.ts";

const load = createRequire(import.meta.url);
const snappy = (
  load("kafkajs-snappy") as () => {
    readonly compress: (encoder: { readonly buffer: Buffer }) => Promise<Uint8Array>;
  }
)();
const lz4 = load("lz4-napi") as {
  readonly decompressFrameSync: (frame: Buffer) => Uint8Array;
  readonly compressFrameSync: (
    bytes: Buffer,
    options: { readonly contentChecksum: boolean; readonly blockChecksums: boolean },
  ) => Uint8Array;
};

/** Bytes with patterns of many lengths and distances, as codecs like them. */
const contentArbitrary = fc
  .array(
    fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 90 }), fc.integer({ min: 1, max: 2_000 })),
    { maxLength: 12 },
  )
  .map((parts) =>
    Buffer.concat(parts.map(([bytes, times]) => Buffer.concat(Array(times).fill(bytes)))),
  );

function bodyOf(batch: Uint8Array): Uint8Array {
  return batch.subarray(61);
}

describe.each(FOREIGN_BATCHES)("$name", ({ bytes, compression, records }) => {
  test("is valid and has its records", () => {
    expect(validateBatch(bytes, { maxBytes: 1 << 20 })).toMatchObject({ ok: true });
    const decoded = [...decodeBatch(bytes)].map(({ key, value }) => {
      return { key: key && decodeUtf8(key), value: value && decodeUtf8(value) };
    });
    expect(decoded).toEqual(records);
  });

  test("stops at the limit", () => {
    const sizeBytes = decodedBytes(bytes);
    expect(openBatch(bytes, { maxDecompressedBytes: sizeBytes }).ok).toBe(true);
    expect(openBatch(bytes, { maxDecompressedBytes: sizeBytes - 1 })).toMatchObject({
      code: "MESSAGE_TOO_LARGE",
      message: `the records decompress to over ${sizeBytes - 1} bytes`,
    });
  });

  const damaged = { code: "CORRUPT_BATCH" };

  test("is damaged when any of its end is missing, or when more follows", () => {
    const body = bodyOf(bytes);
    const step = Math.max(1, Math.floor(body.length / 300));
    for (let end = 0; end < body.length; end += step) {
      const torn = replaceRecords(bytes, compression, body.subarray(0, end));
      expect(() => [...decodeBatch(torn)]).toThrow(expect.objectContaining(damaged));
    }
    const longer = replaceRecords(bytes, compression, new Uint8Array([...body, 0]));
    expect(() => [...decodeBatch(longer)]).toThrow(expect.objectContaining(damaged));
  });

  test("never makes more than the limit, whatever byte is changed", async () => {
    const body = bodyOf(bytes);
    const decoder = compression === "lz4" ? lz4Decoder : snappyDecoder;
    await fc.assert(
      fc.property(fc.nat(body.length - 1), fc.nat(255), (at, byte) => {
        const changed = body.slice();
        changed[at] = byte;
        const result = decoder.decompress(changed, 100_000);
        if (result.ok) expect(result.bytes.length).toBeLessThanOrEqual(100_000);
        else expect(["CORRUPT_BATCH", "MESSAGE_TOO_LARGE"]).toContain(result.code);
      }),
      { numRuns: 500 },
    );
  });
});

function decodedBytes(batch: Uint8Array): number {
  const opened = openBatch(batch);
  return opened.ok ? opened.cursor.bytes.length : 0;
}

test("whatever kafkajs-snappy writes is read", async () => {
  await fc.assert(
    fc.property(contentArbitrary, async (content) => {
      const result = snappyDecoder.decompress(await snappy.compress({ buffer: content }), 1 << 26);
      expect(result.ok && Buffer.compare(result.bytes, content)).toBe(0);
    }),
    { numRuns: 150 },
  );
});

test("whatever lz4-napi writes is read", async () => {
  await fc.assert(
    fc.property(contentArbitrary, fc.boolean(), fc.boolean(), (content, ofContent, ofBlocks) => {
      const options = { contentChecksum: ofContent, blockChecksums: ofBlocks };
      const result = lz4Decoder.decompress(lz4.compressFrameSync(content, options), 1 << 26);
      expect(result.ok && Buffer.compare(result.bytes, content)).toBe(0);
    }),
    { numRuns: 150 },
  );
});

/** Compresses, checks that both decoders give the content back, and returns the frame's size. */
function writtenBytes(content: Buffer): number {
  const frame = Buffer.from(lz4Codec.compress(content));
  const result = lz4Decoder.decompress(frame, 1 << 26);
  expect(result.ok && Buffer.compare(result.bytes, content)).toBe(0);
  expect(Buffer.compare(lz4.decompressFrameSync(frame), content)).toBe(0);
  return frame.length;
}

test("lz4-napi reads whatever we write", async () => {
  await fc.assert(
    fc.property(contentArbitrary, (content) => void writtenBytes(content)),
    { numRuns: 150 },
  );
});

test("lz4 is written for literals and matches of each length, and at the ends of blocks", () => {
  const noise = randomBytes(140_000);
  const aroundBlock = Array.from({ length: 30 }, (_, at) => 65_521 + at);
  for (const length of [...Array(600).keys(), ...aroundBlock, noise.length]) {
    const random = noise.subarray(0, length);
    expect(writtenBytes(random)).toBeLessThanOrEqual(length + 31);
    expect(writtenBytes(Buffer.alloc(length, 7))).toBeLessThan(length / 200 + 50);
    writtenBytes(Buffer.concat([random, random, random.subarray(0, 20)]));
  }
});

test("a block of lz4 ends in literals, as the reference decoder demands", () => {
  const frame = lz4Codec.compress(Buffer.alloc(100, 7));
  expect([...frame.subarray(-10)]).toEqual([0x50, 7, 7, 7, 7, 7, 0, 0, 0, 0]);
});

test("a wrong checksum inside of a frame is damage", () => {
  const content = Buffer.from("0123456789".repeat(50));
  for (const contentChecksum of [true, false]) {
    const options = { contentChecksum, blockChecksums: !contentChecksum };
    const frame = new Uint8Array(lz4.compressFrameSync(content, options));
    // The last byte of the checksum: of the content at the end, of the block before the end mark.
    const at = contentChecksum ? frame.length - 1 : frame.length - 5;
    frame[at] = (frame[at] ?? 0) ^ 1;
    expect(lz4Decoder.decompress(frame, 1 << 20)).toMatchObject({ code: "CORRUPT_BATCH" });
  }
});

test("a size that the input cannot have takes no memory", () => {
  const gigabyte = new Uint8Array([0x80, 0x80, 0x80, 0x80, 4, 0, 65]);
  expect(snappyDecoder.decompress(gigabyte, 2 ** 31)).toMatchObject({ code: "CORRUPT_BATCH" });
});
