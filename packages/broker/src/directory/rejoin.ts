import {
  brokerId,
  decodeUtf8,
  type DirectoryId,
  encodeUtf8,
  type KeyValueChange,
  type KeyValueStore,
} from "@stratalog/base";
import type { BrokerDirectory } from "@stratalog/data-directory";
import type { FileSystem } from "@stratalog/log-store";
import { brokerStateOf, type MetadataImage } from "@stratalog/metadata";

// `rejoin.key` is for a supervisor that gives a returning broker its old disk, as a StatefulSet
// does. The key tells that return from a mere restart, after which a removed broker must stay out.

const KEY = "directory/rejoin-key";
/** While this file exists, the directory is being emptied. A crash at any step resumes that. */
const MARK_FILE = "stratalog-given-up";
/** Named one by one, because a volume also has files that are not the broker's. */
const OWN_FOLDERS = ["wal", "groups", "indexes"];
const META_FILE = "meta.json";

/** Ends a start whose directory was given up. The next start empties it. */
export class DirectoryGivenUp extends Error {}

/** Stores the key with which this broker is a member. */
export async function rememberRejoinKey(store: KeyValueStore, key: string): Promise<void> {
  await store.write([{ type: "put", key: KEY, value: encodeUtf8(key) }], { sync: true });
}

/**
 * Throws `DirectoryGivenUp` if the cluster has removed this very directory, so that nothing in it
 * counts any more, and the broker was a member with another key.
 */
export async function giveUpForRejoin(
  { identity, keyValue, fileSystem, path }: BrokerDirectory,
  image: MetadataImage,
  key: string,
): Promise<void> {
  const { mayReturn, retiredDirectories } = brokerStateOf(image, brokerId(identity.brokerId));
  const isRetired = retiredDirectories.includes(identity.directoryId as DirectoryId);
  if (mayReturn !== true || !isRetired) return;
  const remembered = await keyValue.get(KEY);
  if (remembered === undefined || decodeUtf8(remembered) === key) return;
  await (await fileSystem.open(`${path}/${MARK_FILE}`, "create")).close();
  await fileSystem.syncDirectory(path);
  throw new DirectoryGivenUp();
}

/** Empties a directory that was given up. `store` is its open key-value store, and so its lock. */
export async function emptyIfGivenUp(
  fileSystem: FileSystem,
  path: string,
  store: KeyValueStore,
): Promise<void> {
  const names = await fileSystem.list(path);
  if (!names.includes(MARK_FILE)) return;
  for (const name of names) {
    if (OWN_FOLDERS.includes(name)) await fileSystem.removeDirectory(`${path}/${name}`);
    else if (name === META_FILE) await fileSystem.remove(`${path}/${name}`);
  }
  const deletions: KeyValueChange[] = [];
  for await (const [key] of store.entries({ from: "", to: "\uffff" })) {
    deletions.push({ type: "delete", key });
  }
  await store.write(deletions, { sync: true });
  await fileSystem.syncDirectory(path);
  await fileSystem.remove(`${path}/${MARK_FILE}`);
  // A mark that came back after a power cut would empty the new directory.
  await fileSystem.syncDirectory(path);
}
