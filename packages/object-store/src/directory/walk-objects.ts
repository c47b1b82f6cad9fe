import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { isNameSegment } from "../ports/object-names.ts";
import type { ListedObject } from "../ports/object-store.ts";
import { unlessAbsent } from "./absent.ts";

/**
 * The files below `root` whose names begin with `prefix` and follow `after`, in the order of S3. It
 * opens only folders that can hold some, and asks for the size only of a file that it yields.
 */
export async function* walkObjects(
  root: string,
  prefix: string,
  after: string,
): AsyncGenerator<ListedObject> {
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  if (!folder.split("/").slice(0, -1).every(isNameSegment)) return;
  for (const name of await namesIn(root, folder)) {
    if (!name.startsWith(prefix)) continue;
    if (name.endsWith("/")) {
      if (name > after || after.startsWith(name)) yield* walkObjects(root, name, after);
    } else if (name > after) {
      const stats = await unlessAbsent(stat(join(root, name)));
      if (stats?.isFile() === true) yield { name, sizeBytes: stats.size };
    }
  }
}

/** Sorted. Names of folders end in a slash, so that they sort as the names inside them do. */
async function namesIn(root: string, folder: string): Promise<string[]> {
  const entries = await unlessAbsent(readdir(join(root, folder), { withFileTypes: true }));
  const names: string[] = [];
  for (const entry of entries ?? []) {
    if (!isNameSegment(entry.name)) continue;
    const name = folder + entry.name;
    const target = entry.isSymbolicLink() ? await unlessAbsent(stat(join(root, name))) : entry;
    names.push(target?.isDirectory() === true ? `${name}/` : name);
  }
  return names.toSorted();
}
