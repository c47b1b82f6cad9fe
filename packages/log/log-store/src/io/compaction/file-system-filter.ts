import type { FileSystem } from "../../ports/file-system.ts";
import type { CompactionFilter } from "../../ports/compaction-filter.ts";
import { FrameFilter, type CompactionFilterOptions } from "./frame-filter.ts";

/**
 * A compaction filter in the caller's thread, for files that no other thread can reach, such as
 * those in memory.
 */
export function compactionFilterOn(
  fileSystem: FileSystem,
  options: CompactionFilterOptions,
): CompactionFilter {
  return new FrameFilter(options, async ({ path, position, endPosition }) => {
    const file = await fileSystem.open(path, "read");
    try {
      const bytes = new Uint8Array(endPosition - position);
      return bytes.subarray(0, await file.read(bytes, position));
    } finally {
      await file.close();
    }
  });
}
