import { dirname } from "node:path";
import type { FileSystem } from "../../ports/file-system.ts";

/**
 * Creates a directory and its missing parents, and syncs each directory that got a new entry.
 * Otherwise a power cut could lose the directory with all synced files in it (fsync(2), "Notes").
 */
export async function makeDurableDirectory(
  fileSystem: FileSystem,
  directory: string,
): Promise<void> {
  const created: string[] = [];
  for (let path = directory; !(await fileSystem.exists(path)); path = dirname(path)) {
    // A root can be missing too, such as a drive on Windows. `makeDirectory` reports that.
    if (path === dirname(path)) break;
    created.push(path);
  }
  await fileSystem.makeDirectory(directory);
  await syncNewDirectories(fileSystem, created);
}

/**
 * Makes new directories durable by syncing their parents. A failed sync cannot be retried: the
 * retry would succeed without writing anything. So after a failure the empty directories are
 * removed, and the next start creates them again. For that, list each child before its parent.
 */
export async function syncNewDirectories(
  fileSystem: FileSystem,
  directories: readonly string[],
): Promise<void> {
  const parents = new Set(directories.map((path) => dirname(path)));
  try {
    for (const parent of parents) await fileSystem.syncDirectory(parent);
  } catch (error) {
    // The caller needs the first failure, not those that follow from it.
    for (const path of directories) await removeIfEmpty(fileSystem, path).catch(() => {});
    throw error;
  }
}

async function removeIfEmpty(fileSystem: FileSystem, directory: string): Promise<void> {
  if ((await fileSystem.list(directory)).length === 0) await fileSystem.removeDirectory(directory);
}
