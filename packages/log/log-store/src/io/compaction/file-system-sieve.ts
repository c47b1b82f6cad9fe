import type { FileSystem } from "../../ports/file-system.ts";
import type { Sieve } from "../../ports/sieve.ts";
import { FrameSieve, type SieveOptions } from "./frame-sieve.ts";

/**
 * A sieve in the caller's thread, for files that no other thread can reach, such as those in
 * memory.
 */
export function sieveOn(fileSystem: FileSystem, options: SieveOptions): Sieve {
  return new FrameSieve(options, async ({ path, position, endPosition }) => {
    const file = await fileSystem.open(path, "read");
    try {
      const bytes = new Uint8Array(endPosition - position);
      return bytes.subarray(0, await file.read(bytes, position));
    } finally {
      await file.close();
    }
  });
}
