import { type FileHandle, type FileSystem, isUnreadable } from "@stratalog/log-store";
import { IndexDamage, isIntact, RUN_BLOCK_BYTES } from "../core/run-blocks.ts";
import { decodeRunFooter, RUN_TRAILER_BYTES, runFooterPosition } from "../core/run-footer.ts";
import type { VerifyPace } from "../ports/partition-keys.ts";

const READ_BYTES = 128 * RUN_BLOCK_BYTES;

/** Checks every byte of a run on the disk, past the page cache. Rejects with `IndexDamage`. */
export async function verifyRun(
  fileSystem: FileSystem,
  { path, sizeBytes }: { readonly path: string; readonly sizeBytes: number },
  pace: VerifyPace,
): Promise<void> {
  const handle = await fileSystem.open(path, "read");
  const read = async (position: number, end: number): Promise<Uint8Array> => {
    await pace.admit(end - position);
    return await readUncached(handle, position, end - position);
  };
  try {
    const trailer = await readUncached(handle, sizeBytes - RUN_TRAILER_BYTES, RUN_TRAILER_BYTES);
    const blocksEnd = runFooterPosition(trailer, sizeBytes);
    decodeRunFooter(await read(blocksEnd, sizeBytes));
    for (let position = 0; position < blocksEnd; position += READ_BYTES) {
      const bytes = await read(position, Math.min(blocksEnd, position + READ_BYTES));
      for (let at = 0; at < bytes.length; at += RUN_BLOCK_BYTES) {
        const number = (position + at) / RUN_BLOCK_BYTES;
        if (isIntact(bytes.subarray(at, at + RUN_BLOCK_BYTES), number)) continue;
        throw new IndexDamage(`block ${number} fails its checksum`);
      }
    }
  } finally {
    await handle.close();
  }
}

async function readUncached(handle: FileHandle, position: number, sizeBytes: number) {
  const bytes = new Uint8Array(sizeBytes);
  const readBytes = await handle.readUncached(bytes, position).catch((error: unknown) => {
    if (!isUnreadable(error)) throw error;
    throw new IndexDamage("the disk cannot read it", { cause: error });
  });
  if (readBytes < sizeBytes) throw new IndexDamage("the file ends too early");
  return bytes;
}
