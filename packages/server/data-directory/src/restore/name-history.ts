import { type Backup, listBackups } from "@stratalog/archive";
import { present, Semaphore } from "@stratalog/base";
import type { ObjectStore } from "@stratalog/object-store";
import { readNewestMetadata } from "@stratalog/replicas";
import { isSameUse, type NameUse, nameUseIn } from "./topic-lifetimes.ts";

const PARALLEL_DOWNLOADS = 8;

/** Resolves with undefined for a damaged backup. */
type ReadUse = (backup: Backup) => Promise<NameUse | undefined>;

/**
 * Reads how a topic's name was used, oldest first: in the first and the last intact backup of the
 * metadata, and on both sides of each change. A bucket can have thousands of backups, so the
 * changes are found by bisection.
 */
export async function nameHistory(
  store: ObjectStore,
  clusterId: string,
  name: string,
): Promise<readonly NameUse[]> {
  const downloads = new Semaphore(PARALLEL_DOWNLOADS);
  const read: ReadUse = (backup) =>
    downloads.run(async () => {
      const { intact } = await readNewestMetadata(store, [backup]);
      return intact && nameUseIn(intact, name);
    });
  return await bisect(read, await listBackups(store, clusterId, "metadata"), {});
}

/** `older` and `newer` are from the backups on either side of `unread`, once those are known. */
async function bisect(
  read: ReadUse,
  unread: readonly Backup[],
  { older, newer }: { readonly older?: NameUse | undefined; readonly newer?: NameUse | undefined },
): Promise<readonly NameUse[]> {
  if (unread.length === 0 || (older && newer && isSameUse(older, newer))) return [];
  let index = Math.floor(unread.length / 2);
  if (older === undefined) index = 0;
  else if (newer === undefined) index = unread.length - 1;
  const use = await read(present(unread[index], "a backup"));
  if (use === undefined) return await bisect(read, unread.toSpliced(index, 1), { older, newer });
  const [before, after] = await Promise.all([
    bisect(read, unread.slice(0, index), { older, newer: use }),
    bisect(read, unread.slice(index + 1), { older: use, newer }),
  ]);
  return [...before, use, ...after];
}
