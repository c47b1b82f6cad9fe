import { type BrokerId, isLoopback } from "@stratalog/base";
import { stayingBrokers } from "./broker-state.ts";
import type { BrokerRegistration, MetadataImage } from "./image.ts";
import type { PlacedGroup } from "./placed-group.ts";
import { brokersOf } from "./replica-set.ts";

/** The Raft groups that one failure would leave without a majority. */
interface Dependents {
  readonly groupCount: number;
  /** The first `NAMES_MAX` of those groups. */
  readonly names: readonly string[];
}

/** A machine whose loss would leave Raft groups without a majority. */
export interface VitalMachine extends Dependents {
  readonly machine: string;
}

/** A rack whose loss would leave Raft groups without a majority. */
export interface VitalRack extends Dependents {
  readonly rack: string;
}

const NAMES_MAX = 5;

/** The machine that a host stands for. Names are not resolved: every broker must get the same. */
export function machineAt(host: string): string {
  const name = host.toLowerCase();
  return isLoopback(name) ? "localhost" : name;
}

/** The machine of a broker: the one that it is configured with, else that of its peer address. */
export function machineOf({ machine, peerAddress }: BrokerRegistration): string {
  return machine ?? machineAt(peerAddress.host);
}

/** Which brokers of a cluster share a machine. */
export class Machines {
  /**
   * Whether a choice of brokers can be better or worse: there are several machines, and one of them
   * has several brokers.
   */
  readonly areShared: boolean;
  readonly #image: MetadataImage;
  readonly #machines = new Map<BrokerId, string>();

  constructor(image: MetadataImage) {
    this.#image = image;
    for (const [id, broker] of image.brokers) this.#machines.set(id, machineOf(broker));
    const count = new Set(this.#machines.values()).size;
    this.areShared = count > 1 && count < this.#machines.size;
  }

  /** How many other brokers of a list are on the machine of this one; 0 unless `areShared`. */
  mates(broker: BrokerId, brokers: readonly BrokerId[]): number {
    const machine = this.#machines.get(broker);
    if (!this.areShared || machine === undefined) return 0;
    let count = 0;
    for (const other of brokers) {
      if (other !== broker && this.#machines.get(other) === machine) count++;
    }
    return count;
  }

  /** A machine that has several of these brokers although another has none of them. */
  needlesslyShared(brokers: readonly BrokerId[]): string | undefined {
    const crowded = brokers.find((id) => this.mates(id, brokers) > 0);
    const hasFreeMachine = stayingBrokers(this.#image).some(
      ({ brokerId }) => !brokers.includes(brokerId) && this.mates(brokerId, brokers) === 0,
    );
    return crowded !== undefined && hasFreeMachine ? this.#machines.get(crowded) : undefined;
  }

  /** The machines that groups depend on, by name. */
  risks(groups: Iterable<PlacedGroup>): readonly VitalMachine[] {
    return vitalPlaces(this.#machines, groups).map(([machine, rest]) => ({ machine, ...rest }));
  }
}

/** The racks that groups depend on, by name. */
export function vitalRacks(
  { brokers }: MetadataImage,
  groups: Iterable<PlacedGroup>,
): readonly VitalRack[] {
  const racks = new Map(Array.from(brokers, ([id, { rack }]) => [id, rack]));
  return vitalPlaces(racks, groups).map(([rack, rest]) => ({ rack, ...rest }));
}

/**
 * The places that hold at least half of a group's replicas. A cluster in one place is not meant to
 * survive its loss, and a group of fewer than three replicas does not even survive that of a
 * broker, so both are left out.
 */
function vitalPlaces(
  places: ReadonlyMap<BrokerId, string | undefined>,
  groups: Iterable<PlacedGroup>,
): readonly (readonly [string, Dependents])[] {
  const placeCount = new Set(places.values()).size;
  if (placeCount === 1 || placeCount === places.size) return [];
  const dependents = new Map<string, { groupCount: number; names: string[] }>();
  for (const { name, set } of groups) {
    const used = brokersOf(set.replicas).map((id) => places.get(id));
    if (used.length < 3) continue;
    for (const place of new Set(used)) {
      const replicaCount = used.filter((each) => each === place).length;
      if (place === undefined || 2 * replicaCount < used.length) continue;
      const found = dependents.getOrInsert(place, { groupCount: 0, names: [] });
      if (found.groupCount++ < NAMES_MAX) found.names.push(name);
    }
  }
  return [...dependents].toSorted(([a], [b]) => (a < b ? -1 : 1));
}
