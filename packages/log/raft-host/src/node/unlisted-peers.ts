import type { BrokerId } from "@stratalog/base";
import type { PeerAddress, PeerHello } from "../ports/peer-link.ts";

interface UnlistedPeer {
  readonly address: PeerAddress;
  readonly directoryId: string;
}

/**
 * Connected brokers that `TcpPeerLink.setPeers` has not listed: they want to join the cluster, or
 * the metadata that lists them has not arrived yet. Their calls can only be answered over a
 * connection that this broker dials, so each hello (the peer handshake) contains an address. A
 * broker is unlisted while it is connected, until `setPeers` lists it.
 *
 * Invariants: at most `countMax` of them; one data directory per broker id, so that two brokers
 * with the same id do not disconnect each other without end.
 */
export class UnlistedPeers {
  readonly #countMax: number;
  readonly #unlisted = new Map<BrokerId, UnlistedPeer>();

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /**
   * Accepts the sender of a hello with its current address; returns why not when it is refused. A
   * broker without an address is accepted but never dialled.
   */
  admit({ brokerId: id, directoryId, address }: PeerHello): string | undefined {
    const known = this.#unlisted.get(id);
    if (known !== undefined && known.directoryId !== directoryId) {
      return `broker ${id} is connected with data directory ${known.directoryId}, not ${directoryId}`;
    }
    if (address === undefined) return undefined;
    if (known === undefined && this.#unlisted.size >= this.#countMax) {
      return `${this.#countMax} brokers that are not registered are connected; try again later`;
    }
    this.#unlisted.set(id, { address, directoryId });
    return undefined;
  }

  /** Returns false when the broker was not in this list. */
  forget(broker: BrokerId): boolean {
    return this.#unlisted.delete(broker);
  }

  /** Where to dial each broker. */
  addresses(): ReadonlyMap<BrokerId, PeerAddress> {
    return new Map([...this.#unlisted].map(([id, { address }]) => [id, address]));
  }
}
