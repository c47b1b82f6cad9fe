import { type Backup, listBackups, readBackup, topFolders } from "@stratalog/archive";
import { CodedError, shape } from "@stratalog/base";
import {
  emptyImage,
  type MetadataImage,
  metadataRecordShape,
  replayMetadata,
} from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";

const contentShape = shape.exact({ records: shape.list(metadataRecordShape) });

/** Which backup of the metadata is meant. */
export interface BackupChoice {
  /** Needed when the store has several. */
  readonly clusterId?: string | undefined;
  /** The newest backup up to this time; by default the newest of all. */
  readonly metadataAtMs?: number | undefined;
}

/** Finds and reads the backup. Rejects with INVALID_REQUEST, which lists what there is. */
export async function backedUpMetadata(
  store: ObjectStore,
  { clusterId, metadataAtMs = Infinity }: BackupChoice,
): Promise<{ readonly backup: Backup; readonly image: MetadataImage }> {
  const clusters = new Map<string, readonly Backup[]>();
  for await (const folder of topFolders(store)) {
    const backups = await listBackups(store, folder, "metadata");
    if (backups.length > 0) clusters.set(folder, backups);
  }
  if (clusters.size === 0) {
    const message = `${store.url} has no backup of a cluster: give the brokers' remote.storage.url`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const [only] = clusters.size === 1 ? clusters.values() : [];
  const backups = clusterId === undefined ? only : clusters.get(clusterId);
  if (backups === undefined) {
    const problem = clusterId === undefined ? "several clusters" : `no cluster ${clusterId}`;
    const lines = await Promise.all([...clusters].map(([id, all]) => describe(store, id, all)));
    const message = `${store.url} has ${problem}; choose with --cluster-id:\n${lines.join("\n")}`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const backup = backups.findLast(({ takenMs }) => takenMs <= metadataAtMs);
  if (backup === undefined) {
    const message = `the oldest backup of the metadata is of ${timeOf(backups[0])}: give a later time`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  return { backup, image: await imageOf(store, backup) };
}

async function imageOf(store: ObjectStore, { name }: Backup): Promise<MetadataImage> {
  const { records } = await readBackup(store, name, contentShape);
  return records.reduce(replayMetadata, emptyImage());
}

async function describe(store: ObjectStore, id: string, backups: readonly Backup[]) {
  const newest = backups.at(-1);
  // One cluster's damaged backup must not hide the others.
  const image = newest && (await imageOf(store, newest).catch(() => undefined));
  const [former] = image?.archive?.earlier ?? [];
  const origin =
    former && `, ${former.isTakenOver ? "took over from" : "a rehearsal of"} ${former.clusterId}`;
  return `  ${id}  metadata of ${timeOf(newest)}${origin ?? ""}`;
}

function timeOf(backup: Backup | undefined): string {
  return new Date(backup?.takenMs ?? 0).toISOString();
}
