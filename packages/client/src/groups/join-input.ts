import type { TopicPartition } from "../core/topic-partition.ts";
import type { InputProgress } from "./core/join-merge.ts";
import type { AssignedRow, PartitionTable } from "./partition-table.ts";

/** One partition of a join. A rebalance may bring it later than the others. */
export class JoinInput implements InputProgress, TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The offset after the last record that the merge has got. Undefined while no run has begun. */
  addedTo: number | undefined;
  /** Whether its leader is being asked for its end. */
  isAsking = false;
  readonly #table: PartitionTable;
  #row: AssignedRow | undefined;

  constructor(table: PartitionTable, { topic, partition }: TopicPartition) {
    this.#table = table;
    this.topic = topic;
    this.partition = partition;
  }

  get passed(): number {
    return this.#assigned()?.position.passed ?? 0;
  }

  get readableTo(): number {
    const feed = this.#assigned()?.feed;
    return feed === undefined ? Infinity : Math.max(feed.stableOffset, feed.position);
  }

  get writtenTo(): number {
    // A new leader may report a lower end than the records that have arrived.
    return Math.max(this.#assigned()?.feed.highWatermark ?? 0, this.addedTo ?? 0);
  }

  #assigned(): AssignedRow | undefined {
    if (this.#row === undefined || this.#row.feed.state === "removed") {
      this.#row = this.#table.rowOf(this);
    }
    return this.#row?.feed.state === "removed" ? undefined : this.#row;
  }
}
