import { type BrokerId, brokerId } from "@stratalog/base";
import { brokerStateOf, type MetadataImage } from "@stratalog/metadata";
import type { PeerAddress, PeerHello } from "@stratalog/raft-host";
import type { Seed } from "./seed.ts";

/** Length of a tick, the unit of time in this file: the interval between calls of `tick`. */
export const ADDRESS_TICK_MS = 1_000;
/** Ticks for which one address is tried; longer than a handshake may take by default. */
const TICKS_PER_ADDRESS = 3;
/** Ticks for which a removed broker is still dialled, so that it can ask for the metadata. */
const REMOVED_TICKS = 10;

interface Entry {
  /** The address in use now. */
  dialled: PeerAddress;
  /** The address at which the broker was last connected. */
  proven?: PeerAddress;
  configured?: PeerAddress;
  registered?: PeerAddress;
  /** From the last hello that was accepted. */
  announced?: PeerAddress;
  /** Identifies the start of the broker that sent that hello. */
  incarnation?: string;
  downTickCount: number;
  isRemoved: boolean;
}

/**
 * Where to dial each broker. A broker has up to three addresses: configured in `seeds`, registered
 * in the metadata, and announced in its hello (the handshake). Any of them may be the only one that
 * works: the registered one may be unreachable from here, and a broker that has moved cannot
 * register until others dial its announced one. An address is kept while it works; otherwise they
 * are tried one after another.
 */
export class AddressBook {
  readonly #self: BrokerId;
  readonly #isUp: (broker: BrokerId) => boolean;
  readonly #entries = new Map<BrokerId, Entry>();

  constructor(self: BrokerId, seeds: readonly Seed[], isUp: (broker: BrokerId) => boolean) {
    this.#self = self;
    this.#isUp = isUp;
    for (const { brokerId: id, ...address } of seeds) {
      if (id !== self) this.#entry(brokerId(id), address).configured = address;
    }
  }

  addresses(): ReadonlyMap<BrokerId, PeerAddress> {
    return new Map(Array.from(this.#entries, ([id, { dialled }]) => [id, dialled]));
  }

  /** Whether a broker is a seed or registered, and was not removed. */
  isMember(broker: BrokerId): boolean {
    return this.#entries.get(broker)?.isRemoved === false;
  }

  /** Takes the registered addresses. */
  follow(image: MetadataImage): void {
    for (const [id, { peerAddress }] of image.brokers) {
      if (id === this.#self) continue;
      const entry = this.#entry(id, peerAddress);
      const hasMoved = entry.registered !== undefined && !isSame(entry.registered, peerAddress);
      entry.registered = peerAddress;
      if (hasMoved && !this.#isUp(id)) dial(entry, peerAddress);
    }
    for (const [id, entry] of this.#entries) {
      entry.isRemoved = brokerStateOf(image, id).status === "removed";
    }
  }

  /** Takes the address of an accepted hello. Returns whether `addresses` has changed. */
  hear({ brokerId: id, address, incarnation }: PeerHello): boolean {
    const entry = this.#entries.get(id);
    if (entry === undefined || address === undefined) return false;
    // While a broker is connected, a hello of another start comes from a copy of its directory.
    if (incarnation === entry.incarnation || this.#isUp(id)) return false;
    const before = entry.announced ?? entry.registered ?? address;
    entry.announced = address;
    entry.incarnation = incarnation;
    // A broker that has moved is dialled at its new address, any other where it was last reached.
    return dial(entry, isSame(before, address) ? (entry.proven ?? entry.dialled) : address);
  }

  /**
   * Goes on to the next address of unconnected brokers. Returns whether `addresses` has changed.
   */
  tick(): boolean {
    let hasChanged = false;
    for (const [id, entry] of this.#entries) {
      if (this.#isUp(id)) {
        entry.proven = entry.dialled;
        entry.downTickCount = 0;
        continue;
      }
      entry.downTickCount += 1;
      if (entry.isRemoved && entry.downTickCount >= REMOVED_TICKS) {
        hasChanged = this.#entries.delete(id);
      } else if (entry.downTickCount % TICKS_PER_ADDRESS === 0) {
        const next = nextAddress(entry);
        hasChanged ||= !isSame(next, entry.dialled);
        entry.dialled = next;
      }
    }
    return hasChanged;
  }

  #entry(id: BrokerId, dialled: PeerAddress): Entry {
    return this.#entries.getOrInsert(id, { dialled, downTickCount: 0, isRemoved: false });
  }
}

/** Switches to an address and restarts its count of ticks. Returns whether the address changed. */
function dial(entry: Entry, address: PeerAddress): boolean {
  const isOther = !isSame(entry.dialled, address);
  entry.dialled = address;
  entry.downTickCount = 0;
  return isOther;
}

function nextAddress({ dialled, configured, registered, announced }: Entry): PeerAddress {
  const known = [announced, registered, configured]
    .filter((address) => address !== undefined)
    .filter((address, at, all) => all.findIndex((other) => isSame(other, address)) === at);
  const position = known.findIndex((address) => isSame(address, dialled));
  return known[(position + 1) % known.length] ?? dialled;
}

function isSame(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.port === b.port;
}
