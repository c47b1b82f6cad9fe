// Reads the backups in a store. Calls reject with a `StoreFailure` or STORAGE_DAMAGED.
import type { Shape } from "@stratalog/base";
import { listAll, type ObjectStore } from "@stratalog/object-store";
import {
  type Backup,
  type BackupSeries,
  parseBackupName,
  seriesPrefix,
} from "../core/backup-name.ts";
import { damagedObject, isDamage, unsealJson } from "../core/sealed-json.ts";
import { readTwice } from "./read-twice.ts";

/** Sorts after every name that a cluster writes into its folder. */
const LAST_NAME = "zzzz";

/** Lists the backups of a series, oldest first. */
export async function listBackups(
  store: ObjectStore,
  clusterId: string,
  series: BackupSeries,
): Promise<readonly Backup[]> {
  const prefix = seriesPrefix(clusterId, series);
  const backups: Backup[] = [];
  for await (const { name } of listAll(store, prefix)) {
    const backup = parseBackupName(prefix, name);
    if (backup !== undefined) backups.push(backup);
  }
  return backups;
}

export function readBackup<T>(store: ObjectStore, name: string, of: Shape<T>): Promise<T> {
  return readTwice(async () => {
    const bytes = await store.get(name);
    if (bytes === undefined) throw damagedObject(name, "it is missing");
    return unsealJson(name, bytes, of);
  });
}

/** Reads the newest backup that is intact, if any, and names the newer ones that are damaged. */
export async function readNewestIntact<T>(
  store: ObjectStore,
  backups: readonly Backup[],
  of: Shape<T>,
): Promise<{
  readonly damaged: readonly string[];
  readonly intact?: { backup: Backup; content: T };
}> {
  const damaged: string[] = [];
  for (const backup of backups.toReversed()) {
    try {
      return { damaged, intact: { backup, content: await readBackup(store, backup.name, of) } };
    } catch (error) {
      if (!isDamage(error)) throw error;
      damaged.push(backup.name);
    }
  }
  return { damaged };
}

/** Yields the store's top-level folders, one for each cluster id. Each costs one short listing. */
export async function* topFolders(
  store: ObjectStore,
  listingsMax = Infinity,
): AsyncGenerator<string> {
  let after: string | undefined;
  let last: string | undefined;
  for (let count = 0; count < listingsMax; count++) {
    const [next] = await store.list("", { limit: 1, ...(after && { after }) });
    if (next === undefined) return;
    const [folder = "", ...rest] = next.name.split("/");
    const end = `${folder}/${LAST_NAME}`;
    after = rest.length > 0 && end > next.name ? end : next.name;
    if (rest.length > 0 && folder !== last) yield (last = folder);
  }
}
