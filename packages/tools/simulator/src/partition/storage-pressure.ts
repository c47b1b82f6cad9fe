import type { Random } from "@stratalog/base";
import type { PartitionCluster } from "./partition-cluster.ts";

/** Longest pause between two changes of the disks. */
const PAUSE_MS = 500;
/** Most space that a filled disk has left. */
const FREE_BYTES_MAX = 40_000;

/** Slows down the disks of brokers for a while and, in some runs, fills them. */
export class StoragePressure {
  readonly #cluster: PartitionCluster;
  readonly #random: Random;
  readonly #hasFullDisks: boolean;
  #isOver = false;

  constructor(cluster: PartitionCluster, hasFullDisks: boolean) {
    this.#cluster = cluster;
    this.#random = cluster.kernel.random.fork("pressure");
    this.#hasFullDisks = hasFullDisks;
  }

  start(): void {
    this.#cluster.kernel.schedule(this.#random.fraction() * PAUSE_MS, () => {
      if (this.#isOver) return;
      for (const member of this.#cluster.members) {
        member.isBusy = this.#random.below(6) === 0;
        if (!this.#hasFullDisks) continue;
        if (this.#random.below(8) === 0) {
          const freeBytes = this.#random.below(FREE_BYTES_MAX);
          this.#cluster.kernel.note(`free ${member.id} ${freeBytes}`);
          member.disk.limitFreeBytes(freeBytes);
        } else if (this.#random.below(3) === 0) {
          member.disk.limitFreeBytes(Number.POSITIVE_INFINITY);
        }
      }
      this.start();
    });
  }

  /** Ends all pressure: every disk is fast and has space. */
  stop(): void {
    this.#isOver = true;
    for (const member of this.#cluster.members) {
      member.isBusy = false;
      member.disk.limitFreeBytes(Number.POSITIVE_INFINITY);
    }
  }
}
