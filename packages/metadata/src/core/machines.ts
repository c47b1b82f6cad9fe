import type { BrokerId } from "@stratalog/base";
import { stayingBrokers } from "./broker-state.ts";
import type { BrokerRegistration, MetadataImage } from "./image.ts";
import type { PlacedGroup } from "./placed-group.ts";
import { brokersOf } from "./replica-set.ts";

/** A machine whose loss would leave Raft groups without a majority. */
export interface VitalMachine {
  readonly machine: string;
  readonly groupCount: number;
  /** The first `NAMES_MAX` of those groups. */
  readonly names: readonly string[];
}

const NAMES_MAX = 5;
const LOOPBACK = /^(?:localhost|::1|127(?:\.\d{1,3}){3})$/;

/** The machine that a host stands for. Names are not resolved: every broker must get the same. */
export function machineAt(host: string): string {
  const name = host.toLowerCase();
  return LOOPBACK.test(name) ? "localhost" : name;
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

  /**
   * The machines that groups depend on, by name. A group of fewer than three replicas is left out,
   * because it does not survive the loss of a broker either.
   */
  risks(groups: readonly PlacedGroup[]): readonly VitalMachine[] {
    const dependents = new Map<string, string[]>();
    for (const { name, set } of groups) {
      const brokers = brokersOf(set.replicas);
      if (brokers.length < 3) continue;
      const vital = brokers.filter((id) => 2 * (1 + this.mates(id, brokers)) >= brokers.length);
      for (const machine of new Set(vital.flatMap((id) => this.#machines.get(id) ?? []))) {
        const names = dependents.get(machine) ?? [];
        names.push(name);
        dependents.set(machine, names);
      }
    }
    return Array.from(dependents, ([machine, names]) => ({
      machine,
      groupCount: names.length,
      names: names.slice(0, NAMES_MAX),
    })).toSorted((a, b) => (a.machine < b.machine ? -1 : 1));
  }
}
