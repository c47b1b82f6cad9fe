import { present } from "@stratalog/base";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { type Admit, SalvageReader } from "../range-repair/salvage-reader.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { isHeaderOf, type SegmentFile } from "../segments/segment-file.ts";
import { readStoredTable } from "./read-blocks.ts";

/** About a megabyte of a typical file. */
const BLOCKS_PER_READ = 64;

/**
 * Reads a compressed segment past the page cache, and checks all checksums of the file. It opens no
 * block: each one was opened and compared when it was made.
 */
export async function isCompressedFileIntact(
  context: SegmentContext,
  file: SegmentFile,
  admit: Admit,
): Promise<boolean> {
  const { owner, storedBytes } = present(file.compressed, "a compressed file");
  const reader = new SalvageReader(context, file, admit);
  const { readStored } = reader;
  if (!isHeaderOf(file, await readStored(0, SEGMENT_HEADER_BYTES))) return false;
  const table = await readStoredTable(readStored, owner, storedBytes);
  if (table === undefined) return false;
  for (let from = 0; from < table.count; from += BLOCKS_PER_READ) {
    const range = { from, to: Math.min(table.count, from + BLOCKS_PER_READ) };
    const stored = await readStored(table.filePosition(from), table.storedBytes(range));
    if (table.decodeBlocks(range, stored).includes(undefined)) return false;
  }
  // The zeros that stand for missing bytes may happen to be right.
  return !reader.hasLostBytes;
}
