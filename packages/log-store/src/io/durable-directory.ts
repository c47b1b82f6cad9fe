import { dirname } from "node:path";
import type { FileSystem } from "../ports/file-system.ts";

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
    created.push(path);
  }
  await fileSystem.makeDirectory(directory);
  await syncNewDirectories(fileSystem, created);
}

/**
 * Makes the names of directories durable; a child comes before its parent. After a failed sync the
 * empty ones are removed, so that the next start creates them again: a later sync would succeed
 * without writing their names.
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
