import { constants, open } from "node:fs/promises";
import { alignUp } from "../../../core/bytes.ts";
import { splitParts } from "../../../core/write-parts.ts";
import { type AlignedMemory, DIRECT_BLOCK_BYTES } from "../aligned-memory.ts";

/**
 * Fills `target` past the page cache. Resolves with false when that did not work: an ordinary read
 * then fills it, or reports why it cannot.
 */
export async function tryUncachedRead(
  path: string,
  memory: AlignedMemory,
  target: Uint8Array,
  position: number,
): Promise<boolean> {
  const headBytes = position % DIRECT_BLOCK_BYTES;
  const slabs = memory.take(alignUp(headBytes + target.length, DIRECT_BLOCK_BYTES));
  if (slabs === undefined) return false;
  try {
    await using file = await open(
      path,
      constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_DIRECT,
    );
    const { bytesRead } = await file.readv(slabs, position - headBytes);
    if (bytesRead < headBytes + target.length) return false;
    const [, wanted] = splitParts(slabs, headBytes);
    let filled = 0;
    for (const part of splitParts(wanted, target.length)[0]) {
      target.set(part, filled);
      filled += part.length;
    }
    return true;
  } catch {
    return false;
  } finally {
    memory.giveBack(slabs);
  }
}
