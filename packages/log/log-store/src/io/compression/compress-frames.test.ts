import { SeededRandom } from "@stratalog/base";
import { emptiedBatch } from "@stratalog/record-batch";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { BLOCK_PLAIN_BYTES_MAX, blockHeaderOf } from "../../core/compression/block-format.ts";
import { BlockTable } from "../../core/compression/block-table.ts";
import { createFrame, encodeFrame } from "../../core/frame-codec.ts";
import { gapsFor, lastIndexOf } from "../../core/gap-frame.ts";
import { dataFrame, plainFrame } from "../../testing/frames.ts";
import { compressFrames } from "./compress-frames.ts";
import { readBlockTable, readPlainBytes } from "./read-blocks.ts";

const owner = { group: 7, baseIndex: 2 ** 33, baseOffset: 2 ** 34 };

const anyFrame = fc.record({
  kind: fc.constantFrom("data", "data", "data", "emptied", "gap", "noop", "config", "command"),
  sizeBytes: fc.oneof(
    { weight: 12, arbitrary: fc.nat(600) },
    { weight: 2, arbitrary: fc.nat(30_000) },
    {
      weight: 1,
      arbitrary: fc.integer({ min: BLOCK_PLAIN_BYTES_MAX - 130, max: BLOCK_PLAIN_BYTES_MAX }),
    },
    { weight: 1, arbitrary: fc.nat(3 * BLOCK_PLAIN_BYTES_MAX) },
  ),
  isRandom: fc.boolean(),
  isNewTerm: fc.boolean(),
});

function framesOf(specs) {
  const random = new SeededRandom(specs.length);
  let place = { term: 1, index: owner.baseIndex, baseOffset: owner.baseOffset };
  const parts = specs.flatMap(({ kind, sizeBytes, isRandom, isNewTerm }) => {
    if (isNewTerm) place = { ...place, term: place.term + 1 };
    const value = new Uint8Array(sizeBytes).fill(7);
    if (isRandom) for (let at = 0; at < sizeBytes; at++) value[at] = random.below(256);
    let frame = dataFrame(place, value, sizeBytes < 300 ? [1, 2] : [1]);
    if (kind === "emptied")
      frame = createFrame({
        ...place,
        kind: "data",
        span: frame.span,
        payload: emptiedBatch(frame.payload),
      });
    else if (kind === "gap") {
      const next = { ...place, index: place.index + 1, baseOffset: place.baseOffset + frame.span };
      [frame] = gapsFor([frame, dataFrame(next, value, [1])]);
    } else if (kind !== "data") frame = plainFrame(place, kind, value);
    place = { ...place, index: lastIndexOf(frame) + 1, baseOffset: frame.baseOffset + frame.span };
    return encodeFrame(owner.group, frame);
  });
  return { frames: Buffer.concat(parts), nextIndex: place.index };
}

async function fileOf(frames) {
  const task = { owner, frames, position: 64, firstIndex: owner.baseIndex };
  const { blocks, nextIndex } = compressFrames(task);
  const headers = [];
  for (let at = 0; at < blocks.length; at += headers.at(-1).storedBytes) {
    headers.push(blockHeaderOf(blocks.subarray(at)));
  }
  const file = Buffer.concat([new Uint8Array(64), blocks, BlockTable.of(owner, headers).encode()]);
  const read = (at, sizeBytes) => Promise.resolve(file.subarray(at, at + sizeBytes));
  return { file, read, headers, nextIndex };
}

test("any frames come back equal, as a whole and in any range", async () =>
  await fc.assert(
    fc.property(
      fc.array(anyFrame, { minLength: 1, maxLength: 30, size: "max" }),
      fc.array(fc.tuple(fc.nat(), fc.nat(100_000)), { maxLength: 6 }),
      async (specs, ranges) => {
        const { frames, nextIndex } = framesOf(specs);
        const { file, read, headers, ...result } = await fileOf(frames);
        expect(result.nextIndex).toBe(nextIndex);
        for (const { plainBytes } of headers) expect(plainBytes).toBeLessThanOrEqual(65_536);
        const { table } = await readBlockTable(read, owner, { storedBytes: file.length });
        for (const [start, sizeBytes] of [[0, frames.length], ...ranges]) {
          const at = start % frames.length;
          const wanted = frames.subarray(at, at + sizeBytes);
          const target = Buffer.alloc(wanted.length, 0xee);
          expect(await readPlainBytes(read, table, target, 64 + at)).toBeUndefined();
          expect(target.equals(wanted)).toBe(true);
        }
      },
    ),
    { numRuns: 60 },
  ));

const SMALL = Array.from({ length: 6 }, (_, at) => ({
  kind: at === 2 ? "command" : "data",
  sizeBytes: 25_000,
}));

test("a flipped bit costs at most its block, which reads as zeros, and one in the table nothing", async () => {
  const { frames } = framesOf(SMALL);
  const { file, read, headers } = await fileOf(frames);
  const intact = BlockTable.of(owner, headers);
  expect(intact.count).toBe(3);
  for (let at = 64; at < file.length; at++) {
    file[at] ^= 1 << (at % 8);
    const { table, state } = await readBlockTable(read, owner, { storedBytes: file.length });
    const target = Buffer.alloc(frames.length, 0xee);
    const lostPosition = await readPlainBytes(read, table, target, 64);
    file[at] ^= 1 << (at % 8);
    const block = [0, 1, 2].find((each) => at < intact.filePosition(each + 1));
    const expected = Buffer.from(frames);
    if (block !== undefined) {
      expected.fill(0, intact.plainPosition(block) - 64, intact.plainPosition(block + 1) - 64);
    }
    expect([state, lostPosition, target.equals(expected)]).toEqual(
      block === undefined
        ? ["rebuilt", undefined, true]
        : ["intact", intact.plainPosition(block), true],
    );
  }
});

const MIXED = Array.from({ length: 50 }, (_, at) => ({
  kind: at % 11 === 2 ? "command" : "data",
  sizeBytes: at === 20 ? 150_000 : at % 4 === 0 ? 2_500 : 19_000,
  isRandom: at % 4 === 0 && at !== 20,
}));

/** Where damage begins: in a block, or in the table, and how far in. Headers are hit often. */
const anyPlace = fc.tuple(fc.nat(30), fc.oneof(fc.nat(40), fc.nat(5_000)));
const anyDamage = fc.record({
  kind: fc.constantFrom("bit", "bit", "zeros", "noise", "cut", "extra bytes", "misplaced"),
  place: anyPlace,
  source: anyPlace,
  sizeBytes: fc.oneof(fc.constant(4_096), fc.integer({ min: 1, max: 9_000 })),
});

function withDamage(file, table, damages) {
  const random = new SeededRandom(1);
  const noise = (length) => Uint8Array.from({ length }, () => random.below(256));
  const positionOf = ([block, at]) => table.filePosition(Math.min(block, table.count)) + at;
  let damaged = Buffer.from(file);
  for (const { kind, place, source, sizeBytes } of damages) {
    const range = damaged.subarray(positionOf(place)).subarray(0, sizeBytes);
    if (kind === "bit") range[0] ^= 1 << (sizeBytes % 8);
    else if (kind === "zeros") range.fill(0);
    else if (kind === "noise") range.set(noise(range.length));
    else if (kind === "misplaced") file.subarray(positionOf(source)).copy(range);
    else if (kind === "cut") damaged = damaged.subarray(0, positionOf(place));
    else damaged = Buffer.concat([damaged, noise(sizeBytes)]);
  }
  return damaged;
}

test("any damage costs only the blocks that it touches, and never gives a wrong byte", async () => {
  const { frames } = framesOf(MIXED);
  const { file, headers } = await fileOf(frames);
  const intact = BlockTable.of(owner, headers);
  const blocks = [...headers.keys()];
  const plainOf = (bytes, block) =>
    bytes.subarray(intact.plainPosition(block) - 64, intact.plainPosition(block + 1) - 64);
  const check = async (damages, hasCheckpoint) => {
    // The table is always damaged: one that is intact needs no search.
    const damaged = withDamage(file, intact, damages);
    if (damaged.length >= file.length) damaged[file.length - 1] = file.at(-1) ^ 1;
    const read = (at, sizeBytes) => Promise.resolve(damaged.subarray(at, at + sizeBytes));
    const sizes = hasCheckpoint
      ? { storedBytes: file.length, plainBytes: intact.plainBytes }
      : { storedBytes: damaged.length };
    const { table, state } = await readBlockTable(read, owner, sizes);
    const target = Buffer.alloc(frames.length, 0xee);
    await readPlainBytes(read, table, target, 64);
    const found = blocks.filter((block) => plainOf(target, block).equals(plainOf(frames, block)));
    for (const block of blocks.filter((each) => !found.includes(each))) {
      const lost = plainOf(target, block);
      expect(lost.equals(Buffer.alloc(lost.length))).toBe(true);
      expect(state).toBe("partial");
      // A reader of a lost batch must not be led to the block behind it.
      if (intact.batchBytes(block) === 0) continue;
      expect(table.batchBytes(table.blockAfter(intact.startOffset(block)))).toBe(0);
    }
    // A copy of several blocks at a wrong address may take the place of fewer that are in theirs.
    if (damages.some(({ kind }) => kind === "misplaced")) return;
    const isSame = (start, end) => damaged.subarray(start, end).equals(file.subarray(start, end));
    const isUntouched = (block) =>
      block in headers && isSame(intact.filePosition(block), intact.filePosition(block + 1));
    const hasHeader = (block) =>
      isSame(intact.filePosition(block), intact.filePosition(block) + 12);
    const rowOf = (block) => intact.filePosition(intact.count) + 20 * block;
    // A single block between two damaged ones is lost if nothing at all tells its position.
    const hasPosition = (block) =>
      isUntouched(block - 1) ||
      isUntouched(block + 1) ||
      isSame(rowOf(block), rowOf(block) + 8) ||
      blocks.slice(0, block).every(hasHeader) ||
      (hasCheckpoint && block === intact.count - 1);
    expect(found).toEqual(expect.arrayContaining(blocks.filter(isUntouched).filter(hasPosition)));
  };
  const damages = fc.array(anyDamage, { maxLength: 8, size: "max" });
  await fc.assert(fc.property(damages, fc.boolean(), check), { numRuns: 100 });
});

test("the search for blocks goes through a file that is larger than one read", async () => {
  const large = Array(3).fill({ kind: "data", sizeBytes: 450_000, isRandom: true });
  const { frames } = framesOf(large);
  const { file, read, headers } = await fileOf(frames);
  const intact = BlockTable.of(owner, headers);
  file.fill(0, intact.filePosition(2), intact.filePosition(17));
  const { table } = await readBlockTable(read, owner, {
    storedBytes: intact.filePosition(intact.count),
  });
  const target = Buffer.alloc(frames.length, 0xee);
  await readPlainBytes(read, table, target, 64);
  frames.fill(0, intact.plainPosition(2) - 64, intact.plainPosition(17) - 64);
  expect(target.equals(frames)).toBe(true);
});

test.each([{ group: 8 }, { baseIndex: 5 }])(
  "another segment's blocks are refused: %o",
  async (other) => {
    const { file, read } = await fileOf(framesOf(SMALL).frames);
    const { table, state } = await readBlockTable(
      read,
      { ...owner, ...other },
      { storedBytes: file.length },
    );
    expect([state, table.count]).toEqual(["partial", 0]);
  },
);

test("a damaged or misplaced frame is not compressed", async () => {
  const { frames } = framesOf(SMALL);
  const task = { owner, frames, position: 64, firstIndex: owner.baseIndex };
  const refusal = { code: "STORAGE_DAMAGED" };
  expect(() => compressFrames({ ...task, firstIndex: 1 })).toThrow(
    expect.objectContaining(refusal),
  );
  frames[30_000] ^= 1;
  expect(() => compressFrames(task)).toThrow(expect.objectContaining(refusal));
});

test("the block and the table that 0.10.0 wrote for three frames can be read", async () => {
  const stored = [
    "uhKcBwAAAMMAAAI5AAAAAAAAAAMAAAHBAAAAAgAAAEgAAAA8KLUv/SBInQEAJAIAAAACAAEXAAAAKMdjuBdDAAAD",
    "AAIAAAABAAAABKoAAAAABgA7Al7yAUNYLomZpgVaKLUv/WDBAM0CAHQDAAAABAABCwAAAAMC5nRxvAABAAEAAv8A",
    "AAAC1gEAAAAByAEHANYBAAICAgAAAJ61BtAbAAMDAQ4ACqQC5gHHgBNACFzV2CwUOKQFAOkHB4OBwWAQ6QJaAAAA",
    "QAAAAEAAAAAAAAAAAwAAAcEAAAJ5AAABAwAAAAAAAAAAAAAAAAAAAAG1J9hZ",
  ];
  const file = Buffer.concat([new Uint8Array(64), Buffer.from(stored.join(""), "base64")]);
  const read = (at, sizeBytes) => Promise.resolve(file.subarray(at, at + sizeBytes));
  const { table, state } = await readBlockTable(read, owner, { storedBytes: file.length });
  const target = Buffer.alloc(table.plainBytes - 64);
  await readPlainBytes(read, table, target, 64);
  const { baseIndex: index, baseOffset } = owner;
  const value = new Uint8Array(100).fill(7);
  const frames = [
    dataFrame({ term: 3, index, baseOffset }, value, [1, 2]),
    plainFrame({ term: 3, index: index + 1, baseOffset: baseOffset + 2 }, "noop"),
    dataFrame({ term: 3, index: index + 2, baseOffset: baseOffset + 2 }, value, [3]),
  ];
  expect(target).toEqual(Buffer.concat(frames.flatMap((frame) => encodeFrame(7, frame))));
  expect([state, table.startOffset(0), table.endOffset(0)]).toEqual([
    "intact",
    baseOffset,
    baseOffset + 3,
  ]);
});
