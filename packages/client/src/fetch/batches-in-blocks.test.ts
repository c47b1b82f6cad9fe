import { BatchBuilder, crcOfBlocks, blockCodec, patchBaseOffset } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { batchesInBlocks } from "./batches-in-blocks.ts";

function batchAt(offset: number): Uint8Array {
  const builder = new BatchBuilder();
  builder.tryAppend({ key: null, value: Buffer.from(`event ${offset}`), timestampMs: 7 }, 1_000);
  const batch = builder.build();
  patchBaseOffset(batch, 0, offset);
  return batch;
}

const plain = [1_000, 1_003].map((from) => Buffer.concat([from, from + 1, from + 2].map(batchAt)));
const blocks = plain.map((batches) => blockCodec.compress(batches));
const all = Buffer.concat(plain);

/** For each flipped bit that a reader does not notice, the bytes that it gets. */
function unnoticedFlips(blocksCrc: number): Buffer[] {
  const unnoticed: Buffer[] = [];
  for (const [index, block] of blocks.entries()) {
    for (let bit = 0; bit < 8 * block.length; bit++) {
      const damaged = Uint8Array.from(block);
      damaged[bit >> 3] ^= 1 << (bit & 7);
      const push = { blocks: blocks.with(index, damaged), plainBytes: all.length, blocksCrc };
      const opened = batchesInBlocks(push);
      if (opened === undefined || opened.some(({ isDamaged }) => isDamaged)) continue;
      unnoticed.push(Buffer.concat(opened.map(({ bytes }) => bytes)));
    }
  }
  return unnoticed;
}

test("opens blocks whose checksum is right", () => {
  const blocksCrc = crcOfBlocks(blocks);
  const opened = batchesInBlocks({ blocks, plainBytes: all.length, blocksCrc });
  expect(Buffer.concat(opened.map(({ bytes }) => bytes))).toEqual(all);
  expect(opened.at(-1)).toMatchObject({ isDamaged: false, endOffset: 1_006 });
});

test("no flipped bit passes the checksum of the blocks", () => {
  expect(unnoticedFlips(crcOfBlocks(blocks))).toEqual([]);
});

test.each([0, undefined])("refuses blocks whose checksum is %s", (blocksCrc) => {
  expect(batchesInBlocks({ blocks, plainBytes: all.length, blocksCrc })).toBeUndefined();
});
