import type { Backup } from "@stratalog/archive";
import { CodedError } from "@stratalog/base";
import type { MetadataImage } from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import { metadataBackups, readNewestMetadata } from "@stratalog/replicas";
import { clusterLine, timeOf } from "./cluster-line.ts";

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
  const clusters = await metadataBackups(store);
  if (clusters.size === 0) {
    const message = `${store.url} has no backup of a cluster: give the brokers' remote.storage.url`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const [only] = clusters.size === 1 ? clusters.values() : [];
  const backups = clusterId === undefined ? only : clusters.get(clusterId);
  if (backups === undefined) {
    const problem = clusterId === undefined ? "several clusters" : `no cluster ${clusterId}`;
    const lines = await Promise.all([...clusters].map(([id, all]) => clusterLine(store, id, all)));
    const message = `${store.url} has ${problem}; choose with --cluster-id:\n${lines.join("\n")}`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const early = backups.filter(({ takenMs }) => takenMs <= metadataAtMs);
  if (early.length === 0) {
    const message = `the oldest backup of the metadata is of ${timeOf(backups[0])}: give a later time`;
    throw new CodedError("INVALID_REQUEST", message);
  }
  const { damaged, intact } = await readNewestMetadata(store, early);
  if (intact === undefined) {
    const message = `no backup of the metadata can be read: ${damaged[0]} and all before it are damaged`;
    throw new CodedError("STORAGE_DAMAGED", message);
  }
  return { ...intact, damaged };
}
