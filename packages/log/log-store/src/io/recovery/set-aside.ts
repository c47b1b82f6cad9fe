// To set a group aside is to drop it but keep its files, in a renamed directory, until they are
// purged. `GroupTable` does it in three steps: a mark file in the directory, the DROP record in the
// WAL, the rename. The mark tells recovery that a drop which a crash interrupted must keep the
// files.
import { decodeUtf8, encodeJson } from "@stratalog/base";
import {
  KEPT_SUFFIX,
  parseSetAsideName,
  type SetAsideReplica,
  setAsideSuffix,
} from "../../core/file-names.ts";
import { type GroupDescriptor, parseGroupDescriptor } from "../../core/group-descriptor.ts";
import { type FileSystem, isDiskFull } from "../../ports/file-system.ts";
import type { LogStoreSettings } from "../store-options.ts";

/** Holds the descriptor as JSON, because the cluster may forget whose files these are. */
const MARK_FILE = "set-aside";
/** A second mark, for files that only an operator deletes. */
const KEEP_FILE = "keep";
const MARK_BYTES_MAX = 4096;

type Place = Pick<LogStoreSettings, "fileSystem" | "clock" | "directory">;

/** Marks a group's directory durably. */
export async function markToSetAside(
  { fileSystem }: Place,
  directory: string,
  descriptor: GroupDescriptor,
  isForGood: boolean,
): Promise<void> {
  for (const name of isForGood ? [KEEP_FILE, MARK_FILE] : [MARK_FILE]) {
    const mark = await fileSystem.open(`${directory}/${name}`, "create");
    try {
      if (name === MARK_FILE) await mark.write([encodeJson(descriptor)], 0);
      await mark.dataSync();
    } catch (error) {
      // An empty mark keeps the files too.
      if (!isDiskFull(error)) throw error;
    } finally {
      await mark.close();
    }
  }
  await fileSystem.syncDirectory(directory);
}

/** The descriptor in a directory's mark. A full disk and releases up to 0.3.0 leave none. */
export async function markedDescriptor(
  fileSystem: FileSystem,
  directory: string,
): Promise<GroupDescriptor | undefined> {
  const path = `${directory}/${MARK_FILE}`;
  if (!(await fileSystem.exists(path))) return undefined;
  const mark = await fileSystem.open(path, "read");
  let bytes = new Uint8Array(MARK_BYTES_MAX);
  try {
    bytes = bytes.subarray(0, await mark.read(bytes, 0));
  } finally {
    await mark.close();
  }
  try {
    return parseGroupDescriptor(JSON.parse(decodeUtf8(bytes)));
  } catch {
    // The mark is empty or torn.
    return undefined;
  }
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
