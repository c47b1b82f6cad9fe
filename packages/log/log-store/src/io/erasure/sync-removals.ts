import { FileSystemError, isDiskFull } from "../../ports/file-system.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";

/**
 * Syncs a directory, so that no power cut brings back the files that were removed from it. A failed
 * sync ends the store, because a second one would not report that names were lost.
 */
export async function syncRemovals(store: OpenStoreDependencies, directory: string): Promise<void> {
  try {
    await store.settings.fileSystem.syncDirectory(directory);
  } catch (error) {
    // The directory of a group is renamed when the group is dropped.
    const isGone = error instanceof FileSystemError && error.code === "ENOENT";
    if (!isGone && !isDiskFull(error)) store.fail(error);
    throw error;
  }
}
