import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { BlockingReader } from "./blocking-reader.ts";

const directory = mkdtempSync(join(tmpdir(), "strata-reader-"));
const path = join(directory, "segment");
const content = Uint8Array.from({ length: 1_200_001 }, (_, at) => at % 251);
writeFileSync(path, content);
const reader = new BlockingReader();
afterAll(() => rmSync(directory, { recursive: true }));

test.each([
  ["within a page", 10, 20],
  ["across pages", 4_095, 8_193],
  ["up to the end", 64, 1_200_001],
  ["short, when the file ends in the block", 1_199_000, 1_300_000],
  ["empty, when the file ends before the block", 1_250_000, 1_300_000],
])("a block is read %s", (_, position, endPosition) => {
  const read = reader.read({ path, position, endPosition });
  expect(Buffer.compare(read, content.subarray(position, endPosition))).toBe(0);
});

test("a missing file fails with the code of the port", () => {
  expect(() => reader.read({ path: `${path}.gone`, position: 0, endPosition: 1 })).toThrow(
    expect.objectContaining({ name: "FileSystemError", code: "ENOENT" }),
  );
});
