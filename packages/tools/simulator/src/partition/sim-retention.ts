import type { Random } from "@stratalog/base";
import type { PartitionCluster } from "./partition-cluster.ts";

/** Longest pause between two deletions. */
const PAUSE_MS = 500;

/** Deletes old records, sometimes all of them, as a topic's retention does. */
export class SimRetention {
  readonly #cluster: PartitionCluster;
  readonly #random: Random;
  #isOver = false;

  constructor(cluster: PartitionCluster) {
    this.#cluster = cluster;
    this.#random = cluster.kernel.random.fork("retention");
  }

  start(): void {
    this.#cluster.kernel.schedule(this.#random.fraction() * PAUSE_MS, () => {
      if (this.#isOver) return;
      this.#forget();
      this.start();
    });
  }

  stop(): void {
    this.#isOver = true;
  }

  #forget(): void {
    const { leader, members, kernel } = this.#cluster;
    const replica = leader?.process?.replica;
    if (replica === undefined) return;
    const { logStartOffset, highWatermark } = replica;
    const isAll = this.#random.below(6) === 0;
    const goneCount = this.#random.below(Math.max(1, highWatermark - logStartOffset));
    const offset = isAll ? highWatermark : logStartOffset + goneCount;
    if (replica.proposeLogStart(offset)) kernel.note(`log start ${offset}`);
    // Imitates the gossip of log starts: each running follower may learn the start that the leader
    // has applied, not the one just proposed.
    for (const member of members) {
      if (member === leader || member.node.state !== "running" || member.isStopping) continue;
      if (this.#random.below(2) === 0) member.process?.replica?.forgetBelow(logStartOffset);
    }
  }
}
