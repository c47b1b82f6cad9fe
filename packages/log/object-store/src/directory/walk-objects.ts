import { stat } from "node:fs/promises";
import { join } from "node:path";
import { isNameSegment } from "../ports/object-names.ts";
import type { ListedObject } from "../ports/object-store.ts";
import { unlessAbsent } from "./absent.ts";
import { readNamesFrom } from "./folder-names.ts";

/**
 * The files below `root` whose names begin with `prefix` and follow `after`, in the order of S3. It
 * opens only folders that can hold some, and asks for the size only of a file that it yields.
 */
export async function* walkObjects(
  root: string,
  prefix: string,
  after: string,
  namesFrom = readNamesFrom,
): AsyncGenerator<ListedObject> {
  const folder = prefix.slice(0, prefix.lastIndexOf("/") + 1);
  if (!folder.split("/").slice(0, -1).every(isNameSegment)) return;
  // The search begins at the entry of this folder that is `after`, or that contains it.
  const [first = ""] = after.startsWith(folder) ? after.slice(folder.length).split("/") : [];
  for await (const entry of namesFrom(join(root, folder), first)) {
    const name = folder + entry;
    if (!name.startsWith(prefix)) continue;
    if (name.endsWith("/")) {
      if (name > after || after.startsWith(name)) yield* walkObjects(root, name, after, namesFrom);
    } else if (name > after) {
      const stats = await unlessAbsent(stat(join(root, name)));
      if (stats?.isFile() === true) yield { name, sizeBytes: stats.size };
    }
  }
}
