// What shows that a cluster has been restored already: in a data directory, and in the store.
import { listBackups, topFolders } from "@stratalog/archive";
import type { ObjectStore } from "@stratalog/object-store";
import { BrokerDirectory } from "../directory/broker-directory.ts";
import type { LocalDirectory } from "../recover/recover-cluster.ts";
import { loadRecoveryNote } from "../recover/recovery-note.ts";
import { directoryOptions } from "../recover/stopped-directory.ts";
import { backedUpMetadata } from "./backed-up-metadata.ts";

/** What a data directory holds. A broker that never found its cluster leaves it "empty". */
export type DirectoryContent =
  | { readonly type: "empty" | "interrupted-restore" }
  | { readonly type: "cluster"; readonly clusterId: string };

/** Rejects like `BrokerDirectory.open`, and creates nothing. */
export async function directoryContent({
  environment,
  path,
}: LocalDirectory): Promise<DirectoryContent> {
  if (!(await BrokerDirectory.exists(environment.fileSystem, path))) return { type: "empty" };
  const directory = await BrokerDirectory.openExisting(directoryOptions(environment, path));
  try {
    const note = await loadRecoveryNote(directory.keyValue);
    if (note?.isDone === false && note.surveys[0]?.restore !== undefined)
      return { type: "interrupted-restore" };
    const { clusterId } = directory.identity;
    return clusterId === undefined ? { type: "empty" } : { type: "cluster", clusterId };
  } finally {
    await directory.close();
  }
}

/**
 * The clusters in a store that continue `sourceId`: they have taken its archive over, or were
 * restored from it and ran at one of these peer addresses. Test restores elsewhere do not count.
 */
export async function successorsOf(
  store: ObjectStore,
  sourceId: string,
  peers: readonly { readonly host: string; readonly port: number }[],
): Promise<readonly string[]> {
  const successors: string[] = [];
  for await (const clusterId of topFolders(store)) {
    if (clusterId === sourceId || (await listBackups(store, clusterId, "metadata")).length === 0)
      continue;
    const { archive, brokers } = (await backedUpMetadata(store, { clusterId })).image;
    const source = archive?.earlier.find((one) => one.clusterId === sourceId);
    const ranHere = [...brokers.values()].some(({ peerAddress }) =>
      peers.some(({ host, port }) => host === peerAddress.host && port === peerAddress.port),
    );
    if (source !== undefined && (source.isTakenOver || ranHere)) successors.push(clusterId);
  }
  return successors;
}
