import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { checkTime, listOffsets, type OffsetSpec } from "../connection/list-offsets.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { PartitionPosition } from "./core/positions.ts";
import { EarlySeeks, type SoughtOffsets } from "./early-seeks.ts";
import type { PartitionReader } from "./partition-reader.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { StartOffset } from "./start-offsets.ts";

/** The parts of a consumer that the controls use. */
interface ControlParts {
  readonly settings: ConsumerSettings;
  readonly scope: Scope;
  readonly table: PartitionTable;
  /** The current loop or run. */
  readonly reader: () => PartitionReader;
}

/**
 * The application's pauses and seeks. Those from before the first assignment apply to that
 * assignment only, because much later they would undo the progress of another member.
 */
export class ReadingControls {
  readonly #cluster: Cluster;
  readonly #parts: ControlParts;
  readonly #earlySeeks: EarlySeeks;
  /** By partition, whether the last early call that named it has paused it. */
  readonly #earlyPauses = new Map<string, boolean>();
  #wasAssigned = false;
  /** Whether `pause()` holds, so that partitions arrive paused. */
  #pausesAll = false;

  constructor(cluster: Cluster, parts: ControlParts) {
    this.#cluster = cluster;
    this.#parts = parts;
    this.#earlySeeks = new EarlySeeks(cluster, parts.settings, parts.scope.signal);
    parts.scope.onClose(() => this.warnOfUnstoredSeeks());
  }

  /** Whether the application has paused everything that the consumer could deliver. */
  get isPaused(): boolean {
    const { table } = this.#parts;
    const positions = table.positions();
    if (positions.length === 0) return this.#pausesAll;
    return positions.every((each) => table.isPausedByUser(each));
  }

  pause(partitions: readonly TopicPartition[] | undefined): void {
    const { table, reader } = this.#parts;
    if (partitions === undefined) {
      this.#pausesAll = true;
      this.#earlyPauses.clear();
    } else if (this.#isEarly) {
      this.#checkEarly("pause", partitions);
      for (const each of partitions) this.#earlyPauses.set(partitionName(each), true);
      return;
    }
    for (const each of partitions ?? table.partitions()) {
      reader().pause(partitionName(each));
      table.pause(each);
    }
  }

  resume(partitions: readonly TopicPartition[] | undefined): void {
    const { table, reader } = this.#parts;
    if (partitions === undefined) {
      this.#pausesAll = false;
      this.#earlyPauses.clear();
    } else if (this.#isEarly && partitions.length > 0) {
      for (const each of partitions) this.#earlyPauses.set(partitionName(each), false);
      return;
    }
    const resumed = (partitions ?? table.partitions()).filter((each) => table.get(each));
    for (const each of resumed) table.resume(each);
    this.#endPauseIfEmpty();
    // This comes last, because it calls handlers, which may pause again.
    for (const each of resumed) {
      if (!table.isPausedByUser(each)) reader().resume(partitionName(each));
    }
  }

  seek(partition: TopicPartition, offset: number): void {
    if (!this.#isEarly) return this.moveTo(partition, offset);
    this.#checkEarly("seek", [partition]);
    void this.#earlySeeks.add(offset, [partition]);
  }

  async seekTo(at: OffsetSpec, given: readonly TopicPartition[] | undefined): Promise<void> {
    const { table, scope } = this.#parts;
    if (this.#isEarly) {
      if (typeof at === "object") checkTime(at.timestampMs);
      if (given !== undefined) this.#checkEarly("seekTo", given);
      return await this.#earlySeeks.add(at, given);
    }
    const partitions = given ?? table.partitions();
    if (table.positions().length === 0 && partitions.length === 0) {
      this.#warn("seekTo has no effect, because the consumer has no partitions at the moment");
    }
    const questions = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
    const found = await listOffsets(this.#cluster, questions, scope.signal);
    for (const each of found) this.moveTo(each, each.offset);
  }

  /** Continues an assigned partition at another offset. */
  moveTo(partition: TopicPartition, offset: number): void {
    this.#parts.reader().drop(partitionName(partition));
    this.#parts.table.seek(partition, offset);
  }

  /**
   * Adds partitions to the table, with the pauses and seeks that the application has asked for in
   * advance. Adds none if `isWanted` is false once their offsets are known.
   */
  async addPartitions(
    partitions: readonly TopicPartition[],
    findStarts: (sought: SoughtOffsets) => Promise<readonly StartOffset[]>,
    isWanted = (): boolean => true,
  ): Promise<readonly PartitionPosition[]> {
    const { table } = this.#parts;
    while (isWanted()) {
      const { version } = this.#earlySeeks;
      const starts = await findStarts(await this.#earlySeeks.offsetsOf(partitions));
      if (this.#earlySeeks.version !== version || !isWanted()) continue;
      const added = starts.flatMap((each) => (table.get(each) ? [] : table.add(each)));
      for (const each of added) {
        if (this.#earlyPauses.get(partitionName(each)) ?? this.#pausesAll) table.pause(each);
        // The listeners of "assigned" may seek, so no record is delivered until they have finished.
        table.pause(each, "assigning");
      }
      if (this.#earlyPauses.size > 0) this.#endPauseIfEmpty();
      return added;
    }
    return [];
  }

  /** Forgets the early calls. Until the listeners have succeeded, a new attempt needs them. */
  onAssigned(): void {
    if (this.#wasAssigned) return;
    this.#wasAssigned = true;
    const assigned = new Set(this.#parts.table.partitions().map(partitionName));
    const paused = [...this.#earlyPauses].flatMap(([name, isPaused]) => (isPaused ? [name] : []));
    for (const [call, names] of Object.entries({ pause: paused, seek: this.#earlySeeks.names })) {
      const others = names.filter((name) => !assigned.has(name));
      if (others.length === 0) continue;
      this.#warn(
        `${call} has no effect on ${others.join(", ")}, which the consumer's first assignment ` +
          `does not include: call ${call} in consumer.on("assigned") instead`,
      );
    }
    this.#earlyPauses.clear();
    this.#earlySeeks.clear();
  }

  /** Warns that a commit or a close does not store the seeks that still wait for partitions. */
  warnOfUnstoredSeeks(): void {
    if (this.#earlySeeks.isEmpty || this.#parts.table.positions().length > 0) return;
    this.#warn(
      "a seek is neither applied nor committed until the consumer is read and gets partitions: " +
        "to move a group without reading, use admin.resetOffsets",
    );
  }

  get #isEarly(): boolean {
    const { table, scope } = this.#parts;
    return !this.#wasAssigned && !scope.isClosed && table.positions().length === 0;
  }

  /** A program that resumes all its partitions by name must also get those that arrive later. */
  #endPauseIfEmpty(): void {
    const { table } = this.#parts;
    this.#pausesAll &&= table.positions().some((each) => table.isPausedByUser(each));
  }

  /** Throws RangeError for a partition that the consumer can never get. */
  #checkEarly(call: string, partitions: readonly TopicPartition[]): void {
    if (partitions.length === 0) {
      this.#warn(
        `${call} has no effect with an empty list, and consumer.assignment is still empty: ` +
          "leave the list out to include the partitions that will arrive",
      );
    }
    for (const each of partitions) {
      if (mayRead(this.#parts.settings, each)) continue;
      throw new RangeError(`${partitionName(each)} is not assigned to this consumer`);
    }
  }

  #warn(text: string): void {
    const { group = "" } = this.#parts.settings;
    warnOnce(this.#cluster.environment.logger, { group }, text);
  }
}

function mayRead(settings: ConsumerSettings, wanted: TopicPartition): boolean {
  const { assign, topics, topicPrefixes } = settings;
  const { topic, partition } = wanted;
  if (assign !== undefined) {
    return assign.some((each) => partitionName(each) === partitionName(wanted));
  }
  if (typeof topic !== "string" || !Number.isInteger(partition) || partition < 0) return false;
  return topics.includes(topic) || topicPrefixes.some((prefix) => topic.startsWith(prefix));
}
