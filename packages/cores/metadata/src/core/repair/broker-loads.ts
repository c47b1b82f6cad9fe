import type { BrokerId } from "@stratalog/base";
import { brokerStateOf, stayingBrokers } from "../broker-state.ts";
import { BROKERS_MAX } from "../commands/register-broker.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import { Machines } from "../machines.ts";
import type { PlacedGroup } from "../placed-group.ts";
import { rackOf } from "../placement.ts";
import { brokersOf, joiningReplicas, targetReplicas } from "../replica-set.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import { DiskLoads } from "./disk-loads.ts";
import { receiversOf, type ReplicaChange } from "./replica-change.ts";

/** A replica grows while it is copied, so a copy needs this multiple of its present size. */
const GROWTH_FACTOR = 1.1;

/** A shared machine weighs more than any number of shared racks. */
const MACHINE_WEIGHT = BROKERS_MAX;

/** A number for each broker, 0 at first. */
export class Tally {
  readonly #counts = new Map<BrokerId, number>();

  of(broker: BrokerId): number {
    return this.#counts.get(broker) ?? 0;
  }

  add(brokers: readonly BrokerId[], amount: number): void {
    for (const broker of brokers) this.#counts.set(broker, this.of(broker) + amount);
  }
}

/** Replicas and preferred leaders on each broker. */
interface Counts {
  readonly replicas: Tally;
  readonly leaders: Tally;
}

/**
 * What each broker will hold once all replica changes are complete: those under way, and those
 * planned through `apply`. The controller's group (the one without a topic) is left out of the
 * counts, because it is never moved to even them out.
 */
export class BrokerLoads {
  readonly image: MetadataImage;
  readonly health: ClusterHealth;
  /** Brokers that are neither being decommissioned nor lost (away for too long to wait for). */
  readonly brokers: readonly BrokerId[];
  readonly total: Counts = { replicas: new Tally(), leaders: new Tally() };
  readonly disks: DiskLoads;
  readonly #machines: Machines;
  readonly #topics = new Map<TopicImage | undefined, Counts>();
  /** Disk space that running and planned copies have yet to fill. */
  readonly #reservedBytes = new Tally();
  #emptiest: BrokerId | undefined;

  constructor(image: MetadataImage, health: ClusterHealth, groups: readonly PlacedGroup[]) {
    this.image = image;
    this.health = health;
    this.#machines = new Machines(image);
    this.brokers = stayingBrokers(image)
      .map(({ brokerId }) => brokerId)
      .filter((id) => health.brokerOf(id).state !== "lost");
    this.disks = new DiskLoads(health, this.brokers, groups);
    for (const placed of groups) {
      this.#count(placed, brokersOf(targetReplicas(placed.set)), 1);
      if (placed.set.wanted === undefined) continue;
      // A change is under way: reserve room for what its new replicas have not copied yet.
      const leftBytes = this.neededBytes(placed) - health.copiedBytesOf(placed.group);
      this.#reservedBytes.add(brokersOf(joiningReplicas(placed.set)), Math.max(0, leftBytes));
    }
  }

  /** The counts of a group's topic alone. */
  ofTopic({ topic }: PlacedGroup): Counts {
    return this.#topics.getOrInsertComputed(topic, () => ({
      replicas: new Tally(),
      leaders: new Tally(),
    }));
  }

  /** How much a broker shares its machine and its rack with the others of a list; 0: not at all. */
  crowding(broker: BrokerId, brokers: readonly BrokerId[]): number {
    const rack = rackOf(this.image, broker);
    const rackMates = brokers.filter((id) => id !== broker && rackOf(this.image, id) === rack);
    return this.#machines.mates(broker, brokers) * MACHINE_WEIGHT + rackMates.length;
  }

  /** One of `brokers` with the fewest replicas. */
  get emptiest(): BrokerId | undefined {
    const { replicas } = this.total;
    this.#emptiest ??= this.brokers.toSorted((a, b) => replicas.of(a) - replicas.of(b))[0];
    return this.#emptiest;
  }

  /** Whether a broker can begin to copy now. */
  isAvailable(broker: BrokerId): boolean {
    const { state } = this.health.brokerOf(broker);
    const isFenced = this.image.brokers.get(broker)?.isFenced ?? true;
    return !isFenced && (state === "up" || state === "steady");
  }

  /** Room that a new replica of the group needs. */
  neededBytes({ group }: PlacedGroup): number {
    return Math.ceil(this.health.sizeBytesOf(group) * GROWTH_FACTOR);
  }

  /** Room that is left on a broker after the changes so far. */
  roomBytes(broker: BrokerId): number {
    if (brokerStateOf(this.image, broker).isFull) return 0;
    return Math.max(0, this.health.brokerOf(broker).roomBytes - this.#reservedBytes.of(broker));
  }

  hasRoom(broker: BrokerId, placed: PlacedGroup): boolean {
    return this.roomBytes(broker) > this.neededBytes(placed);
  }

  /** Counts a planned change as done. Call it at most once for each group. */
  apply(change: ReplicaChange): void {
    const { placed, brokers } = change;
    this.#count(placed, brokersOf(targetReplicas(placed.set)), -1);
    this.#count(placed, brokers, 1);
    this.#emptiest = undefined;
    this.disks.apply(placed, brokers);
    this.#reservedBytes.add(receiversOf(change), this.neededBytes(placed));
  }

  #count(placed: PlacedGroup, brokers: readonly BrokerId[], amount: number): void {
    if (placed.topic === undefined) return;
    for (const { replicas, leaders } of [this.total, this.ofTopic(placed)]) {
      replicas.add(brokers, amount);
      leaders.add(brokers.slice(0, 1), amount);
    }
  }
}
