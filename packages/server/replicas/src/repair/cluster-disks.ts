import type { BrokerId } from "@stratalog/base";
import { type DiskCondition, FILLING_USE, USE_MARGIN } from "@stratalog/metadata";
import type { BrokerReport, DiskReport } from "./broker-report.ts";
import { CYCLE_MS, Peaks } from "./peaks.ts";

/** A shorter loss of capacity is ignored: deleted files take a while to become free space. */
const SETTLE_MS = 30_000;
/** New partitions avoid a disk whose use is this far above the cluster's, even if it has room. */
const HEAVY_MARGIN = 0.15;

interface Disk extends DiskCondition {
  readonly replicaBytes: number;
  readonly knownSinceMs: number;
}

/** The disks of the cluster, from the last measurement that each broker has reported. */
export class ClusterDisks {
  readonly #capacityBytes = new Peaks<string>(SETTLE_MS);
  /** What replicas cannot use of each disk. Unlike the capacity, it survives a resize. */
  readonly #foreignBytes = new Peaks<string>(CYCLE_MS);
  #reports: ReadonlyMap<BrokerId, DiskReport> = new Map();
  #disks: ReadonlyMap<string, Disk> = new Map();
  #meanUse = 0;

  get areSeveral(): boolean {
    return this.#disks.size > 1;
  }

  update(
    brokers: readonly BrokerId[],
    reports: ReadonlyMap<BrokerId, Pick<BrokerReport, "disk">>,
    nowMs: number,
  ): void {
    const latest = new Map<BrokerId, DiskReport>();
    const byDisk = new Map<string, readonly DiskReport[]>();
    for (const broker of brokers) {
      const report = reports.get(broker)?.disk ?? this.#reports.get(broker);
      if (report === undefined) continue;
      latest.set(broker, report);
      // The free space in an old report is out of date, so current reports come first.
      const mates = byDisk.get(report.id) ?? [];
      byDisk.set(report.id, reports.has(broker) ? [report, ...mates] : [...mates, report]);
    }
    this.#reports = latest;
    const disks = Array.from(byDisk, ([id, mates]) => this.#combine(id, mates, nowMs));
    this.#disks = new Map(disks.map((disk) => [disk.id, disk]));
    this.#meanUse = sumOf(disks, "replicaBytes") / Math.max(1, sumOf(disks, "capacityBytes"));
  }

  of(broker: BrokerId): Disk | undefined {
    const report = this.#reports.get(broker);
    return report && this.#disks.get(report.id);
  }

  /** The share of a disk's capacity that replicas take. */
  useOf(broker: BrokerId): number | undefined {
    const disk = this.of(broker);
    return disk && disk.replicaBytes / disk.capacityBytes;
  }

  /** Whether new partitions should avoid a broker. The answer is stored, so it must not flap. */
  isHeavy(broker: BrokerId, wasHeavy: boolean): boolean {
    const measured = this.useOf(broker);
    if (measured === undefined) return wasHeavy;
    const use = measured + (wasHeavy ? USE_MARGIN / 2 : 0);
    return use > this.#meanUse + (use > FILLING_USE ? USE_MARGIN : HEAVY_MARGIN);
  }

  #combine(id: string, mates: readonly DiskReport[], nowMs: number): Disk {
    const { totalBytes = 0, freeBytes = 0 } = mates[0] ?? {};
    this.#capacityBytes.note(id, Math.max(1, freeBytes + sumOf(mates, "heldBytes")), nowMs);
    const capacityBytes = this.#capacityBytes.of(id);
    const knownSinceMs = this.#disks.get(id)?.knownSinceMs ?? nowMs;
    const isSettled = nowMs - knownSinceMs >= SETTLE_MS;
    if (isSettled) this.#foreignBytes.note(id, totalBytes - capacityBytes, nowMs);
    const lowBytes = Math.min(capacityBytes, totalBytes - this.#foreignBytes.of(id));
    const replicaBytes = sumOf(mates, "replicaBytes");
    return {
      id,
      capacityBytes,
      lowCapacityBytes: Math.max(1, lowBytes),
      replicaBytes,
      knownSinceMs,
    };
  }
}

function sumOf<Key extends string>(items: readonly Record<Key, number>[], key: Key): number {
  return items.reduce((sum, item) => sum + item[key], 0);
}
