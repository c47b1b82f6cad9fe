// `joinFollowing` repeats the checks of `verifyFrame`, and must never disagree with them.
import { crc32c, recordCountOf } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { dataFrame, plainFrame } from "../testing/frames.ts";
import { FRAME_HEADER_BYTES } from "./frame.ts";
import { encodeFrame } from "./frame-codec.ts";
import { FrameCursor } from "./frame-cursor.ts";
import { joinFollowing, MOVED_BYTES_MAX } from "./join-frames.ts";

const GROUP = 7;
const FIRST = { term: 3, index: 2 ** 32 - 2, baseOffset: 2 ** 33 - 3 };
const NO_LIMIT = { index: Infinity, offset: Infinity, sizeBytes: Infinity };

/** A number is a batch of two records with values of that size. */
function blockOf(entries: readonly (number | "noop")[]): Buffer {
  let { baseOffset } = FIRST;
  const parts = entries.flatMap((entry, at) => {
    const place = { ...FIRST, index: FIRST.index + at, baseOffset };
    if (entry === "noop") return encodeFrame(GROUP, plainFrame(place, "noop"));
    baseOffset += 2;
    return encodeFrame(GROUP, dataFrame(place, new Uint8Array(entry).fill(at), [1, 2]));
  });
  return Buffer.concat(parts);
}

function byVerifyFrame(block: Buffer, readerChecks: boolean, limit) {
  const cursor = new FrameCursor(GROUP, block, readerChecks);
  cursor.moveTo(0);
  for (let joined = ""; ; joined += Buffer.from(cursor.payload).toString("latin1")) {
    const { nextPosition, nextIndex } = cursor;
    const offset = cursor.baseOffset + cursor.span;
    const isTaken =
      cursor.moveTo(nextPosition) === undefined &&
      cursor.kind === "data" &&
      recordCountOf(cursor.payload, 0) > 0 &&
      cursor.payloadBytes < MOVED_BYTES_MAX &&
      cursor.index === nextIndex &&
      cursor.baseOffset === offset &&
      cursor.index <= limit.index &&
      offset + cursor.span <= limit.offset &&
      joined.length + cursor.payloadBytes <= limit.sizeBytes;
    if (!isTaken) return { joined, offset, nextPosition, nextIndex };
  }
}

/** Returns how many frames both have taken. */
function expectAgreement(given: Buffer, readerChecks: boolean, limit = NO_LIMIT): number {
  const block = Buffer.from(given);
  const cursor = new FrameCursor(GROUP, block, readerChecks);
  cursor.moveTo(0);
  const target = cursor.nextPosition;
  const { sizeBytes, offset } = joinFollowing(cursor, target, limit);
  const { nextPosition, nextIndex } = cursor;
  const joined = block.toString("latin1", target, target + sizeBytes);
  expect({ joined, offset, nextPosition, nextIndex }).toEqual(
    byVerifyFrame(given, readerChecks, limit),
  );
  expect(block.subarray(nextPosition).equals(given.subarray(nextPosition))).toBe(true);
  return nextIndex - FIRST.index - 1;
}

test.each([false, true])("agrees on each flipped bit, with readerChecks: %s", (readerChecks) => {
  const intact = blockOf([3, 3, 3, 3]);
  const [start, end] = [intact.length / 2, (3 * intact.length) / 4];
  expect(expectAgreement(intact, readerChecks)).toBe(3);
  for (let bit = 8 * start; bit < 8 * end; bit++) {
    const block = Buffer.from(intact);
    block[bit >> 3] ^= 1 << (bit & 7);
    const count = expectAgreement(block, readerChecks);
    if (!readerChecks) expect(count).toBe(1);
    // With a right checksum over the wrong header, each of the other checks has to hold by itself.
    const seed = crc32c(block, start, start + 8, GROUP);
    block.writeUInt32BE(crc32c(block, start + 12, start + FRAME_HEADER_BYTES, seed), start + 8);
    expectAgreement(block, readerChecks);
  }
});

test("agrees on any frames, limits, end of the block and damage", async () => {
  const entry = fc.oneof({ weight: 9, arbitrary: fc.nat(200) }, fc.constantFrom("noop", 9_000));
  const beyond = (first, max) =>
    fc.option(
      fc.nat(max).map((n) => first + n),
      { nil: Infinity, freq: 2 },
    );
  const situation = fc.record({
    entries: fc.array(entry),
    limit: fc.record({
      index: beyond(FIRST.index, 10),
      offset: beyond(FIRST.baseOffset, 20),
      sizeBytes: beyond(0, 2_000),
    }),
    restBytes: beyond(0, 3_000),
    flips: fc.array(fc.nat(20_000), { maxLength: 2 }),
    readerChecks: fc.boolean(),
  });
  const start = blockOf([0]).length;
  const property = fc.property(situation, ({ entries, limit, restBytes, flips, readerChecks }) => {
    const block = blockOf([0, ...entries]).subarray(0, start + restBytes);
    for (const bit of flips) block[start + (bit >> 3)] ^= 1 << (bit & 7);
    expectAgreement(block, readerChecks, limit);
  });
  await fc.assert(property, { numRuns: 1_000 });
});
