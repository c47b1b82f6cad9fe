// Searches in pages are compared with searches in all rows.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { IndexDirectoryBuilder, PAGE_ROWS } from "./index-directory.ts";
import { encodeIndexBlock, IndexFileParser } from "./index-file.ts";
import { type SearchKey, SparseIndex } from "./sparse-index.ts";

const OWNER = { identity: 77, baseIndex: 1000, baseOffset: 5000, sizeBytes: 1e9 };

/** Offsets and times repeat across the ends of pages. */
function indexFile(blockRows: readonly number[]) {
  const all = new SparseIndex(OWNER.baseIndex, OWNER.baseOffset);
  const blocks = blockRows.map((count) => {
    const fromRow = all.count;
    for (let at = fromRow; at < fromRow + count; at++) {
      const frame = { index: 1000 + at * 2, baseOffset: 5000 + Math.floor(at / 3) };
      all.addFrame(frame, 64 + at * 100, Math.floor(at / 300) - 1);
    }
    return encodeIndexBlock(OWNER, all, { fromRow, coveredBytes: 1e6, maxTimestamp: 9 });
  });
  return { all, file: Buffer.concat(blocks) };
}

function directoryOf(file: Uint8Array, pieceBytes: number) {
  const builder = new IndexDirectoryBuilder(OWNER);
  const parser = new IndexFileParser(OWNER, (...rows) => builder.add(...rows));
  while (parser.position < file.length) {
    expect(parser.take(file.subarray(parser.position, parser.position + pieceBytes))).toBe(true);
  }
  expect(parser.valid.sizeBytes).toBe(file.length);
  const directory = builder.build(file.length);
  const page = (at: number) =>
    directory.decodePage(at, file.subarray(directory.positionOf(at), directory.positionOf(at + 1)));
  return { directory, page };
}

test("a page has the row that all rows give and the next one, however the file is divided", async () => {
  const rowCount = fc.oneof(fc.constantFrom(0, 1, PAGE_ROWS), fc.nat(600));
  const blocks = fc.array(rowCount, { maxLength: 6 });
  const pieceBytes = fc.integer({ min: 36, max: 20_000 });
  const rowNumber = fc.oneof(fc.constantFrom(-1, 255, 256, 512), fc.nat(1500));
  await fc.assert(
    fc.property(blocks, pieceBytes, rowNumber, (blockRows, piece, n) => {
      const { all, file } = indexFile([...blockRows, 1, ...blockRows.slice(0, 1)]);
      const { directory, page } = directoryOf(file, piece);
      const keys: SearchKey[] = [
        { by: "index", index: 1000 + n * 2 },
        { by: "offset", offset: 5000 + Math.floor(n / 3) },
        { by: "position", position: 64 + n * 100 },
        { by: "timestamp", timestampMs: Math.floor(n / 300) },
      ];
      for (const key of keys) {
        const rows = page(directory.pageOf(key));
        const row = all.floor(key);
        expect(rows?.floor(key)).toEqual(row);
        expect(rows?.rowAfter(row?.position ?? 0)).toEqual(all.rowAfter(row?.position ?? 0));
      }
    }),
    { numRuns: 80 },
  );
});

test("a page whose bytes changed is refused, unless its rows are still the same", () => {
  const { file } = indexFile([PAGE_ROWS + 2, 0, 3]);
  const { directory, page } = directoryOf(file, file.length);
  const intact = page(1)?.stored(0, Infinity);
  let refusedCount = 0;
  for (let at = directory.positionOf(1); at < file.length; at++) {
    file[at] ^= 1;
    const rows = page(1);
    file[at] ^= 1;
    if (rows === undefined) refusedCount++;
    else expect(rows.stored(0, Infinity)).toEqual(intact);
  }
  expect(refusedCount).toBeGreaterThanOrEqual(5 * 24);
});

test("a directory takes less than 1% of its file", () => {
  const { file } = indexFile([20_000]);
  expect(directoryOf(file, file.length).directory.memoryBytes).toBeLessThan(file.length / 100);
});
