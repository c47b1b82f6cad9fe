import { partitionOfKey } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import { badLine } from "./bad-line.ts";
import type { InputRecord } from "./input-record.ts";

/** The flags that place records. At most one is set. */
export interface PlacementOptions {
  readonly partition?: number;
  readonly keepPartitions?: boolean;
  readonly repartition?: boolean;
}

/** The topic that gets the records. */
interface PlacementTarget {
  readonly partitionCount: number;
  /** Whether compaction or deduplication needs all records of a key in one partition. */
  readonly isKeyBound: boolean;
}

/** What a placement asks and tells. */
export interface PlacementPorts {
  target(): Promise<PlacementTarget>;
  /** Undefined when the cluster shows no such topic. */
  otherPartitionCount(topic: string): Promise<number | undefined>;
  /** The highest partition that the input names; undefined when it can be read only once. */
  highestInInput(): Promise<number | undefined>;
  note(text: string): void;
}

/** How the partitions of a record's first topic compare with those of the new one. */
type Layout = "same" | "other" | "unknown";

/**
 * Chooses the partitions of records. A copy keeps its partition, because clients hash keys in
 * different ways: a key that moved would never be replaced or deleted by its producer. In a topic
 * with another number of partitions the old one means nothing, and the key decides.
 */
export class RecordPlacement {
  readonly #topic: string;
  readonly #options: PlacementOptions;
  readonly #ports: PlacementPorts;
  /** By the name of the topic that records come from. */
  readonly #layouts = new Map<string | undefined, Layout>();
  #partitionCount = 0;
  #isKeyBound = false;
  #highestInInput: Promise<number | undefined> | undefined;
  /** Of the records from an unknown layout: their highest partition, and those not at their key's. */
  #highestSeen = -1;
  #offKeyCount = 0;

  constructor(topic: string, options: PlacementOptions, ports: PlacementPorts) {
    this.#topic = topic;
    this.#options = options;
    this.#ports = ports;
  }

  /** Returns a promise when something must be looked up before `partitionOf` this record. */
  prepare({ origin }: InputRecord): Promise<void> | undefined {
    const { partition, repartition } = this.#options;
    if (origin === undefined || partition !== undefined || repartition === true) return undefined;
    return this.#layouts.has(origin.topic) ? undefined : this.#compare(origin.topic);
  }

  /** Undefined leaves the choice to the producer. Errors: INVALID_REQUEST with the line's number. */
  partitionOf({ key, origin }: InputRecord, line: number): number | undefined {
    const layout = origin && this.#layouts.get(origin.topic);
    if (origin === undefined || layout === undefined) return this.#options.partition;
    if (layout === "other") return undefined;
    const { partition } = origin;
    const count = this.#partitionCount;
    if (partition >= count && this.#options.keepPartitions === true) {
      throw badLine(line, `belongs to partition ${partition}, and ${this.#size}`);
    }
    if (partition >= count && this.#highestSeen < count) {
      this.#ports.note(
        `line ${line} belongs to partition ${partition}, and ${this.#size}: such records ` +
          "move to the partitions of their keys",
      );
    }
    if (partition >= count || layout === "unknown") {
      this.#highestSeen = Math.max(this.#highestSeen, partition);
    }
    if (partition >= count) return undefined;
    if (layout === "unknown" && key !== null && partitionOfKey(key, count) !== partition) {
      if (this.#isKeyBound) throw badLine(line, this.#offKeyText(partition));
      this.#offKeyCount++;
    }
    return partition;
  }

  /** Warns if the whole input suggests that partitions should not have been kept. */
  end(): void {
    if (this.#offKeyCount === 0 || this.#highestSeen + 1 === this.#partitionCount) return;
    this.#ports.note(
      `${formatCounted(this.#offKeyCount, "record")} kept a partition other than that of ` +
        `the key. The input goes up to partition ${this.#highestSeen}, and ${this.#size}: if ` +
        "it comes from a topic with a different number of partitions, send it to an empty " +
        "topic with --repartition",
    );
  }

  get #size(): string {
    return `${this.#topic} has ${formatCounted(this.#partitionCount, "partition")}`;
  }

  #offKeyText(partition: number): string {
    return (
      `names partition ${partition}, but the SDK sends its key to another one of ${this.#topic}, ` +
      "where compaction and deduplication would not find this record. Pass --repartition to place " +
      "records by their keys, or --keep-partitions if their producers choose partitions in another way"
    );
  }

  async #compare(source: string | undefined): Promise<void> {
    if (this.#partitionCount === 0) {
      const target = await this.#ports.target();
      this.#partitionCount = target.partitionCount;
      this.#isKeyBound = target.isKeyBound;
    }
    const layout = this.#options.keepPartitions === true ? "same" : await this.#layoutOf(source);
    this.#layouts.set(source, layout);
  }

  async #layoutOf(source: string | undefined): Promise<Layout> {
    const moves = (why: string): Layout => {
      const hint = "records move to the partitions of their keys; --keep-partitions keeps theirs";
      this.#ports.note(`${this.#size} and ${why}, so ${hint}`);
      return "other";
    };
    // A topic of the same name may be a new one, so its size proves nothing.
    if (source !== undefined && source !== this.#topic) {
      const count = await this.#ports.otherPartitionCount(source);
      if (count === this.#partitionCount) return "same";
      if (count !== undefined) return moves(`${source} has ${count}`);
    }
    const highest = (await (this.#highestInInput ??= this.#ports.highestInInput())) ?? -1;
    if (highest + 1 === this.#partitionCount) return "same";
    return highest < this.#partitionCount
      ? "unknown"
      : moves(`the input goes up to partition ${highest}`);
  }
}
