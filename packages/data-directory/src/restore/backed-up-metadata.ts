import { type Backup, listBackups, readNewestIntact, topFolders } from "@stratalog/archive";
import { CodedError, shape, type Shaped } from "@stratalog/base";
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

/**
 * Finds and reads the backup, and names the damaged ones that it has passed over. Rejects with
 * INVALID_REQUEST, which lists what there is, or STORAGE_DAMAGED.
 */
export async function backedUpMetadata(
  store: ObjectStore,
  { clusterId, metadataAtMs = Infinity }: BackupChoice,
): Promise<{
  readonly backup: Backup;
  readonly image: MetadataImage;
  readonly damaged: readonly string[];
}> {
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
  const early = backups.filter(({ takenMs }) => takenMs <= metadataAtMs);
  if (early.length === 0) {
    const message = `the oldest backup of the metadata is of ${timeOf(backups[0])}: give a later time`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const { damaged, intact } = await readNewestIntact(store, early, contentShape);
  if (intact === undefined) {
    const message = `no backup of the metadata can be read: ${damaged[0]} and all before it are damaged`;
    throw new CodedError("STORAGE_DAMAGED", message);
  }
  return { backup: intact.backup, image: imageOf(intact.content), damaged };
}

function imageOf({ records }: Shaped<typeof contentShape>): MetadataImage {
  return records.reduce(replayMetadata, emptyImage());
}

async function describe(store: ObjectStore, id: string, backups: readonly Backup[]) {
  // One cluster's unreadable backup must not hide the others.
  const { intact } =
    (await readNewestIntact(store, backups, contentShape).catch(() => undefined)) ?? {};
  const newest = intact?.backup ?? backups.at(-1);
  const image = intact && imageOf(intact.content);
  const [former] = image?.archive?.earlier ?? [];
  const origin =
    former && `, ${former.isTakenOver ? "took over from" : "a rehearsal of"} ${former.clusterId}`;
  return `  ${id}  metadata of ${timeOf(newest)}${origin ?? ""}`;
}

function timeOf(backup: Backup | undefined): string {
  return new Date(backup?.takenMs ?? 0).toISOString();
}
