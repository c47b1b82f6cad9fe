import type { BrokerId } from "@stratalog/base";
import type { PlacedGroup } from "../placed-group.ts";
import { brokersOf, targetReplicas } from "../replica-set.ts";
import type { ClusterHealth, DiskCondition } from "./cluster-health.ts";

/** A disk is filling up when its replicas take more than this share of its capacity. */
export const FILLING_USE = 0.7;
/** A smaller difference in use is not worth a move. */
export const USE_MARGIN = 0.05;

interface DiskLoad extends DiskCondition {
  bytes: number;
  peakBytes: number;
}

/**
 * The use of each disk, which is the share of its capacity that replicas take, once the changes
 * under way are complete. Brokers on one file system have one disk.
 *
 * A disk gives replicas away by its present use, and takes them by its peak use, so a disk that
 * retention has just emptied gets nothing that it would have to give back.
 */
export class DiskLoads {
  /** The use above which a disk has more than its share. Moves do not change it. */
  readonly unevenUse: number;
  readonly #health: ClusterHealth;
  readonly #disks = new Map<BrokerId, DiskLoad>();

  constructor(health: ClusterHealth, brokers: readonly BrokerId[], groups: readonly PlacedGroup[]) {
    this.#health = health;
    const byId = new Map<string, DiskLoad>();
    for (const broker of brokers) {
      const { disk } = health.brokerOf(broker);
      if (disk === undefined) continue;
      const load = byId.getOrInsertComputed(disk.id, () => ({ ...disk, bytes: 0, peakBytes: 0 }));
      this.#disks.set(broker, load);
    }
    // With a single disk there is nothing to choose, so counts alone decide.
    if (byId.size < 2) this.#disks.clear();
    let allBytes = 0;
    for (const { group, set } of this.#disks.size === 0 ? [] : groups) {
      const [bytes, peakBytes] = [health.sizeBytesOf(group), health.peakBytesOf(group)];
      allBytes += peakBytes * targetReplicas(set).length;
      for (const disk of this.#disksOf(brokersOf(targetReplicas(set)))) {
        disk.bytes += bytes;
        disk.peakBytes += peakBytes;
      }
    }
    const capacityBytes = [...byId.values()].reduce((sum, disk) => sum + disk.lowCapacityBytes, 0);
    this.unevenUse = Math.min(FILLING_USE, allBytes / Math.max(1, capacityBytes) + USE_MARGIN);
  }

  /** The present use of a broker's disk; 0 when unknown. */
  useOf(broker: BrokerId): number {
    const disk = this.#disks.get(broker);
    return disk === undefined ? 0 : disk.bytes / disk.capacityBytes;
  }

  /** The part of `useOf` that a replica of the group accounts for. */
  shareOf(broker: BrokerId, { group }: PlacedGroup): number {
    const disk = this.#disks.get(broker);
    return disk === undefined ? 0 : this.#health.sizeBytesOf(group) / disk.capacityBytes;
  }

  /** The peak use with another replica. An unknown disk among known ones counts as full. */
  peakUseWith(broker: BrokerId, { group }: PlacedGroup): number {
    const disk = this.#disks.get(broker);
    if (disk === undefined) return this.#disks.size === 0 ? 0 : 1;
    return (disk.peakBytes + this.#health.peakBytesOf(group)) / disk.lowCapacityBytes;
  }

  /** How far another replica would overload a disk; 0 if it stays well below `unevenUse`. */
  excessWith(broker: BrokerId, placed: PlacedGroup): number {
    return Math.max(0, this.peakUseWith(broker, placed) - (this.unevenUse - USE_MARGIN / 2));
  }

  areShared(a: BrokerId, b: BrokerId): boolean {
    return this.#disks.has(a) && this.#disks.get(a) === this.#disks.get(b);
  }

  /**
   * Counts a planned change. It may never begin, so it must not justify another one: it neither
   * lowers a peak use nor raises a present use.
   */
  apply({ group, set }: PlacedGroup, brokers: readonly BrokerId[]): void {
    const left = this.#disksOf(brokersOf(targetReplicas(set)));
    for (const disk of this.#disksOf(brokers)) {
      if (left.includes(disk)) left.splice(left.indexOf(disk), 1);
      else disk.peakBytes += this.#health.peakBytesOf(group);
    }
    for (const disk of left) disk.bytes -= this.#health.sizeBytesOf(group);
  }

  #disksOf(brokers: readonly BrokerId[]): DiskLoad[] {
    return brokers.flatMap((id) => this.#disks.get(id) ?? []);
  }
}
