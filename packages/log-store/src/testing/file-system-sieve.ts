import { FrameSieve, type SieveOptions } from "../io/compaction/frame-sieve.ts";
import type { FileSystem } from "../ports/file-system.ts";
import type { Sieve } from "../ports/sieve.ts";

/** A sieve without a thread, which reads through a file system of tests. */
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
