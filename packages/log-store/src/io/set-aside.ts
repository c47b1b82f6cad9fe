// To set a group aside is to drop it but keep its files, in a renamed directory, until they are
// purged. `GroupTable` does it in three steps: a mark file in the directory, the DROP record in the
// WAL, the rename. The mark tells recovery that a drop which a crash interrupted must keep the
// files.
import {
  KEPT_SUFFIX,
  parseSetAsideName,
  type SetAsideReplica,
  setAsideSuffix,
} from "../core/file-names.ts";
import type { LogStoreSettings } from "./store-options.ts";

const MARK_FILE = "set-aside";
/** A second mark, for files that only an operator deletes. */
const KEEP_FILE = "keep";

type Place = Pick<LogStoreSettings, "fileSystem" | "clock" | "directory">;

/** Marks a group's directory durably. */
export async function markToSetAside(
  { fileSystem }: Place,
  directory: string,
  isForGood: boolean,
): Promise<void> {
  for (const name of isForGood ? [KEEP_FILE, MARK_FILE] : [MARK_FILE]) {
    const mark = await fileSystem.open(`${directory}/${name}`, "create");
    await mark.close();
  }
  await fileSystem.syncDirectory(directory);
}

/** Renames a group's directory if it is marked. The caller syncs the parent. */
export async function setAsideIfMarked(place: Place, directory: string): Promise<void> {
  const { fileSystem, clock } = place;
  if (!(await fileSystem.exists(`${directory}/${MARK_FILE}`))) return;
  const kept = (await fileSystem.exists(`${directory}/${KEEP_FILE}`)) ? KEPT_SUFFIX : "";
  await fileSystem.rename(directory, `${directory}${setAsideSuffix(clock.wallMs())}${kept}`);
}

/**
 * Removes the chosen directories that were set aside, and returns them. Nothing is synced: a
 * directory that a power cut brings back is found by the next call.
 */
export async function purgeSetAside(
  { fileSystem, directory }: Place,
  shouldGo: (replica: SetAsideReplica) => boolean,
): Promise<readonly SetAsideReplica[]> {
  const purged: SetAsideReplica[] = [];
  for (const name of await fileSystem.list(`${directory}/groups`)) {
    const replica = parseSetAsideName(name);
    if (replica === undefined || !shouldGo(replica)) continue;
    await fileSystem.removeDirectory(`${directory}/groups/${name}`);
    purged.push(replica);
  }
  return purged;
}

/** Gives the chosen directories that were set aside a name that no purge matches. */
export async function keepSetAside(
  { fileSystem, directory }: Place,
  isChosen: (replica: SetAsideReplica) => boolean,
): Promise<void> {
  const groups = `${directory}/groups`;
  for (const name of await fileSystem.list(groups)) {
    const replica = parseSetAsideName(name);
    if (replica === undefined || !isChosen(replica)) continue;
    await fileSystem.rename(`${groups}/${name}`, `${groups}/${name}${KEPT_SUFFIX}`);
  }
  await fileSystem.syncDirectory(groups);
}
