import { type Backup, listBackups, readNewestIntact, topFolders } from "@stratalog/archive";
import { CodedError, shape } from "@stratalog/base";
import {
  emptyImage,
  type MetadataImage,
  metadataRecordShape,
  replayMetadata,
} from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";

const contentShape = shape.exact({ records: shape.list(metadataRecordShape) });

/** The backups of the metadata in a store, by cluster id. */
export async function metadataBackups(
  store: ObjectStore,
  foldersMax?: number,
): Promise<ReadonlyMap<string, readonly Backup[]>> {
  const clusters = new Map<string, readonly Backup[]>();
  for await (const folder of topFolders(store, foldersMax)) {
    const backups = await listBackups(store, folder, "metadata");
    if (backups.length > 0) clusters.set(folder, backups);
  }
  return clusters;
}

/** Reads the newest intact one of these backups, and names the newer ones that are damaged. */
export async function readNewestMetadata(
  store: ObjectStore,
  backups: readonly Backup[],
): Promise<{
  readonly damaged: readonly string[];
  readonly intact?: { readonly backup: Backup; readonly image: MetadataImage };
}> {
  const { damaged, intact } = await readNewestIntact(store, backups, contentShape);
  if (intact === undefined) return { damaged };
  const image = intact.content.records.reduce(replayMetadata, emptyImage());
  return { damaged, intact: { backup: intact.backup, image } };
}

/** The newest intact metadata. Undefined if the backups are damaged or of a later release. */
export async function readableMetadata(
  store: ObjectStore,
  backups: readonly Backup[],
): Promise<MetadataImage | undefined> {
  try {
    return (await readNewestMetadata(store, backups)).intact?.image;
  } catch (error) {
    if (CodedError.is(error) && error.code === "UNSUPPORTED_VERSION") return undefined;
    throw error;
  }
}
