import type { BrokerId, DirectoryId } from "@stratalog/base";
import {
  awaitsDirectory,
  brokerStateOf,
  type MetadataImage,
  refuseDirectory,
} from "@stratalog/metadata";
import type { PeerHello } from "@stratalog/raft-host";

/** A data directory under a broker id. */
type Directory = Pick<PeerHello, "brokerId" | "directoryId">;

/**
 * The `firstEpoch` that a directory sends in its hello (the peer handshake): the lowest replica
 * epoch that it may hold. Undefined unless it is registered in place of an earlier directory.
 */
export function firstEpochOf(
  image: MetadataImage,
  { brokerId, directoryId }: Directory,
): number | undefined {
  const { firstEpoch } = brokerStateOf(image, brokerId);
  const isRegistered =
    image.brokers.get(brokerId)?.directoryId === directoryId && !awaitsDirectory(image, brokerId);
  return isRegistered && firstEpoch > 0 ? firstEpoch : undefined;
}

/** Why a directory can never take part again: it was retired, or its id stays taken. */
export function refuseForGood(
  image: MetadataImage,
  { brokerId, directoryId }: Directory,
): string | undefined {
  const { status, mayReturn, retiredDirectories } = brokerStateOf(image, brokerId);
  const directory = directoryId as DirectoryId;
  const isOver =
    (status === "removed" && mayReturn !== true) || retiredDirectories.includes(directory);
  return isOver ? refuseDirectory(image, brokerId, directory) : undefined;
}

/**
 * Admits one data directory for each broker id. This broker's metadata may predate the replacement
 * of a directory, and the broker with the new directory may be its only source of newer metadata.
 * So a hello with a higher `firstEpoch` overrides the metadata.
 */
export class DirectoryCheck {
  /** For each registered broker, the hello with the highest `firstEpoch`: its newest directory. */
  readonly #successors = new Map<BrokerId, PeerHello>();

  /** Why a hello is refused; undefined when it is accepted. */
  check(image: MetadataImage, hello: PeerHello): string | undefined {
    const { brokerId: id, directoryId, firstEpoch = 0 } = hello;
    // A removed broker is no member any more, but may fetch the metadata that tells it so.
    if (!image.brokers.has(id)) return undefined;
    if (firstEpoch > (this.#successors.get(id)?.firstEpoch ?? 0)) this.#successors.set(id, hello);
    const successor = this.#successors.get(id);
    // The metadata decides, unless a hello has shown a replacement that the metadata lacks.
    if ((successor?.firstEpoch ?? 0) <= brokerStateOf(image, id).firstEpoch) {
      return refuseDirectory(image, id, directoryId as DirectoryId);
    }
    if (directoryId === successor?.directoryId) return undefined;
    return `data directory ${directoryId} of broker ${id} was replaced and cannot rejoin the cluster`;
  }
}
