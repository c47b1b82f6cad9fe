import { mkdir, open, readdir, rename, rmdir, stat, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { systemCode } from "../io/system-code.ts";
import type { ByteRange, ListedObject } from "../ports/object-store.ts";
import { unlessAbsent } from "./absent.ts";

/** A backup holds password verifiers, so other users of the machine must not read it. */
const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
/** A deletion may remove an empty folder between its creation and the rename into it. */
const RENAMES_MAX = 8;
/** No object can have a name with a tilde. */
const TEMPORARY = /^~[\da-f-]{36}\.tmp$/;

/** The name of a file in the root that is still being written. */
export function temporaryName(uuid: string): string {
  return `~${uuid}.tmp`;
}

/** Writes a new file and syncs it. */
export async function writeSynced(path: string, parts: readonly Uint8Array[]): Promise<void> {
  const file = await open(path, "wx", FILE_MODE);
  try {
    await writeFile(file, parts);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Gives a synced file its name, for good. It creates the folders below `root`, never `root`. */
export async function moveIntoPlace(path: string, root: string, name: string): Promise<void> {
  const folders = foldersOf(root, name);
  for (let attempt = 1; ; attempt++) {
    try {
      if (attempt > 1) for (const folder of folders) await makeFolder(folder);
      await rename(path, join(root, name));
      break;
    } catch (error) {
      if (systemCode(error) !== "ENOENT" || attempt === RENAMES_MAX) throw error;
    }
  }
  // Another writer may have made one of the folders and not yet synced its parent.
  for (const folder of [root, ...folders]) await syncFolder(folder);
}

/** Reads a file, or a range of it, into a buffer of its own. */
export async function readRange(path: string, range?: ByteRange): Promise<Uint8Array | undefined> {
  const file = await open(path, "r");
  try {
    const stats = await file.stat();
    if (!stats.isFile()) return undefined;
    const { start, length } = range ?? { start: 0, length: stats.size };
    const bytes = new Uint8Array(Math.max(0, Math.min(length, stats.size - start)));
    for (let at = 0; at < bytes.length;) {
      const { bytesRead } = await file.read(bytes, at, bytes.length - at, start + at);
      if (bytesRead === 0) return bytes.slice(0, at);
      at += bytesRead;
    }
    return bytes;
  } finally {
    await file.close();
  }
}

/** Removes a file for good, and the folders that are then empty. */
export async function removeFile(root: string, name: string): Promise<void> {
  await unlessAbsent(unlink(join(root, name)));
  for (const folder of foldersOf(root, name).toReversed()) {
    const stays = await unlessAbsent(rmdir(folder)).then(
      () => false,
      () => true,
    );
    if (stays) return syncFolder(folder);
  }
  await syncFolder(root);
}

/** A temporary file, and when it was last written. */
export interface TemporaryFile extends ListedObject {
  readonly writtenMs: number;
}

/** Removes the temporary files that are abandoned, and returns the others. */
export async function removeTemporaries(
  root: string,
  isAbandoned: (file: TemporaryFile) => boolean,
): Promise<readonly TemporaryFile[]> {
  const kept: TemporaryFile[] = [];
  for (const name of await readdir(root)) {
    const stats = TEMPORARY.test(name) ? await unlessAbsent(stat(join(root, name))) : undefined;
    if (stats === undefined) continue;
    const file = { name, sizeBytes: stats.size, writtenMs: stats.mtimeMs };
    if (isAbandoned(file)) await removeFile(root, name);
    else kept.push(file);
  }
  return kept;
}

/** The paths of the folders between `root` and an object, from the outermost. */
function foldersOf(root: string, name: string): string[] {
  const segments = name.split("/").slice(0, -1);
  return segments.map((_, index) => join(root, ...segments.slice(0, index + 1)));
}

async function makeFolder(path: string): Promise<void> {
  try {
    await mkdir(path, FOLDER_MODE);
  } catch (error) {
    if (systemCode(error) !== "EEXIST") throw error;
  }
}

async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const folder = await unlessAbsent(open(path, "r"));
  try {
    await folder?.sync();
  } catch (error) {
    // SMB shares refuse to sync a folder; their server stores a rename before it answers.
    if (systemCode(error) !== "EINVAL") throw error;
  } finally {
    await folder?.close();
  }
}
