import { expect, test } from "vitest";
import { plainFrame } from "../testing/frames.ts";
import { encodeWalBatch, WalBatch, type WalBatchPlace } from "./wal-batch.ts";
import {
  decodeWalBatchHeader,
  encodeWalBatchHeader,
  checksumSeed,
  WAL_BATCH_HEADER_BYTES,
  type WalBatchHeader,
} from "./wal-batch-header.ts";
import { batchBytes, scanWalFile } from "./wal-scan.ts";

const HEADER: WalBatchHeader = {
  fileNumber: 2 ** 33 + 5,
  batch: 2 ** 34 + 6,
  syncedThrough: 2 ** 34 + 5,
  replayFrom: 2 ** 34 + 1,
  recordCount: 7,
  tableBytes: 300,
  payloadBytes: 4_000,
  tableCrc: 0xdead_beef,
  isHead: true,
  isSeal: false,
};

const PLACE: WalBatchPlace = {
  fileNumber: 4,
  syncedThrough: 9,
  replayFrom: 10,
  head: undefined,
  isSeal: false,
};

/** A file with one batch of two entries. */
function fileOf(place: Partial<WalBatchPlace> = {}): Uint8Array {
  const batch = new WalBatch(10);
  for (const index of [5, 6]) {
    const frame = plainFrame({ term: 1, index, baseOffset: 0 }, "command", Uint8Array.of(index));
    batch.addEntry(1, frame);
  }
  const { parts, sizeBytes } = encodeWalBatch(batch, { ...PLACE, ...place });
  const bytes = new Uint8Array(sizeBytes);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

test.each([
  [true, true],
  [true, false],
  [false, true],
  [false, false],
])("a header comes back as it was (head %s, seal %s)", (isHead, isSeal) => {
  const header = { ...HEADER, isHead, isSeal };
  const bytes = encodeWalBatchHeader(header);
  expect(bytes).toHaveLength(WAL_BATCH_HEADER_BYTES);
  expect(decodeWalBatchHeader(bytes, 0, header.fileNumber)).toEqual(header);
  const later = new Uint8Array(100);
  later.set(bytes, 36);
  expect(decodeWalBatchHeader(later, 36, header.fileNumber)).toEqual(header);
  expect(decodeWalBatchHeader(later.subarray(0, 99), 36, header.fileNumber)).toBeUndefined();
});

test("a header with any flipped bit, or of another file number, is invalid", () => {
  const bytes = encodeWalBatchHeader(HEADER);
  for (let bit = 0; bit < bytes.length * 8; bit++) {
    const damaged = bytes.slice();
    damaged[bit >>> 3] = (damaged[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
    expect(decodeWalBatchHeader(damaged, 0, HEADER.fileNumber), `bit ${bit}`).toBeUndefined();
  }
  for (const fileNumber of [5, HEADER.fileNumber + 1, HEADER.fileNumber + 2 ** 32]) {
    expect(decodeWalBatchHeader(bytes, 0, fileNumber)).toBeUndefined();
  }
});

test("both halves of a file number seed the checksums", () => {
  expect(checksumSeed(5)).toBe(5);
  expect(checksumSeed(2 ** 32)).toBe(1);
  expect(new Set([1, 2, 5, 2 ** 34, 2 ** 33 + 1].map(checksumSeed)).size).toBe(5);
});

test("the body of another file number does not fit a header, even where nothing else differs", () => {
  const [before, now] = [fileOf({ fileNumber: 4 }), fileOf({ fileNumber: 5 })];
  const crcOf = (bytes: Uint8Array): string => bytes.slice(56, 60).join();
  expect(crcOf(before)).not.toBe(crcOf(now));
  const torn = before.slice();
  torn.set(now.subarray(0, 56), 0);
  expect(scanWalFile(torn, 5)).toEqual([]);
  expect(scanWalFile(now, 5)).toHaveLength(1);
});

test("lists the damaged entries of a batch", () => {
  const bytes = fileOf();
  const [found] = scanWalFile(bytes, 4);
  expect(found).toMatchObject({ position: 0, isTableIntact: true, brokenEntries: [] });
  if (found === undefined) return;
  expect(batchBytes(found.header)).toBe(WAL_BATCH_HEADER_BYTES + 2 * 48 + 2);
  const payloads = WAL_BATCH_HEADER_BYTES + 96;
  const damaged = bytes.slice();
  damaged[payloads + 1] = 99;
  expect(scanWalFile(damaged, 4)).toMatchObject([{ isTableIntact: true, brokenEntries: [1] }]);
  expect(scanWalFile(bytes.subarray(0, payloads + 2), 4)).toMatchObject([{ brokenEntries: [] }]);
  expect(scanWalFile(bytes.subarray(0, payloads + 1), 4)).toMatchObject([{ brokenEntries: [1] }]);
  expect(scanWalFile(bytes.subarray(0, payloads), 4)).toMatchObject([{ brokenEntries: [0, 1] }]);
  expect(scanWalFile(bytes.subarray(0, payloads - 1), 4)).toMatchObject([
    { isTableIntact: false, brokenEntries: [] },
  ]);
  const headerAlone = bytes.subarray(0, WAL_BATCH_HEADER_BYTES);
  expect(scanWalFile(headerAlone, 4)).toMatchObject([{ isTableIntact: false }]);
});

test("a table with another number of records than in the header is damaged", () => {
  const bytes = fileOf();
  const header = decodeWalBatchHeader(bytes, 0, 4);
  if (typeof header !== "object") throw new Error("no header");
  const lied = bytes.slice();
  lied.set(encodeWalBatchHeader({ ...header, recordCount: 3 }), 0);
  expect(scanWalFile(lied, 4)).toMatchObject([{ isTableIntact: false }]);
});

test("a batch lists its changed hard states in order", () => {
  const [first, second] = [1, 2].map((term) => ({ term, vote: 0, commit: 0 }));
  const batch = new WalBatch(10);
  if (first === undefined || second === undefined) throw new Error("no states");
  batch.addHardState(7, first);
  batch.addHardState(8, first);
  batch.addHardState(7, second);
  batch.addDrop(8, 3);
  expect(batch.hardStates).toEqual([
    { group: 7, hardState: first },
    { group: 8, hardState: first },
    { group: 7, hardState: second },
    { group: 8, hardState: undefined },
  ]);
});

test("a head begins with the hard states of all groups", () => {
  const head = new Map([[8, { term: 2, vote: 3, commit: 4 }]]);
  const [found] = scanWalFile(fileOf({ head }), 4);
  expect(found?.header).toMatchObject({ isHead: true, recordCount: 3, tableBytes: 2 * 48 + 32 });
  expect(found?.isTableIntact).toBe(true);
});
