import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, type OffsetSpec } from "../connection/list-offsets.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import type { PartitionPosition } from "./core/positions.ts";
import { EarlySeeks, type SoughtOffsets } from "./early-seeks.ts";
import type { PartitionReader } from "./partition-reader.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { StartOffset } from "./start-offsets.ts";

/** What the controls need of their consumer. */
interface ControlDependencies {
  readonly settings: ConsumerSettings;
  readonly scope: Scope;
  readonly table: PartitionTable;
  /** The current loop or run. */
  readonly reader: () => PartitionReader;
  /** Whether the consumer has applied an assignment, which may be an empty one. */
  readonly hasStarted: () => boolean;
}

/**
 * The application's pauses and seeks. Those from before the first assignment apply to that
 * assignment only, because much later they would undo the progress of another member.
 */
export class ReadingControls {
  readonly #cluster: Cluster;
  readonly #deps: ControlDependencies;
  readonly #earlySeeks: EarlySeeks;
  /** By partition, whether the last early call that named it has paused it. */
  readonly #earlyPauses = new Map<string, boolean>();
  #wasAssigned = false;
  /**
   * Set while `pause()` holds, so that partitions arrive paused. It has the names of those that the
   * application knows to be paused: it had them at the time, or has listed them since.
   */
  #knownPauses: Set<string> | undefined;

  constructor(cluster: Cluster, deps: ControlDependencies) {
    this.#cluster = cluster;
    this.#deps = deps;
    this.#earlySeeks = new EarlySeeks(cluster, deps.settings, deps.scope.signal);
  }

  /** Whether the application has paused everything that the consumer could deliver. */
  get isPaused(): boolean {
    const { table } = this.#deps;
    const positions = table.positions();
    if (positions.length === 0) return this.#knownPauses !== undefined;
    return positions.every((each) => table.isPausedByUser(each));
  }

  pause(partitions: readonly TopicPartition[] | undefined): void {
    const { table, reader } = this.#deps;
    if (partitions === undefined) {
      this.#knownPauses = new Set();
      this.#earlyPauses.clear();
    } else if (this.#isEarly) {
      this.#checkEarly("pause", partitions);
      for (const each of partitions) this.#earlyPauses.set(partitionName(each), true);
      return;
    }
    for (const each of partitions ?? table.partitions()) {
      reader().pause?.(partitionName(each));
      table.pause(each);
      this.#knownPauses?.add(partitionName(each));
    }
  }

  resume(partitions: readonly TopicPartition[] | undefined): void {
    const { table, reader } = this.#deps;
    if (partitions === undefined) {
      this.#knownPauses = undefined;
      this.#earlyPauses.clear();
    } else if (this.#awaitsPartitions && partitions.length > 0) {
      for (const each of partitions) this.#earlyPauses.set(partitionName(each), false);
      return;
    }
    const wanted = partitions === undefined ? table.partitions() : this.#endPauseFor(partitions);
    const resumed = wanted.filter((each) => table.get(each));
    for (const each of resumed) table.resume(each);
    // This comes last, because it calls handlers, which may pause again.
    for (const each of resumed) {
      if (!table.isPausedByUser(each)) reader().resume?.(partitionName(each));
    }
  }

  seek(partition: TopicPartition, offset: number): void {
    if (!this.#isEarly) return this.#seekNow(partition, offset);
    this.#checkEarly("seek", [partition]);
    void this.#earlySeeks.add(offset, [partition]);
  }

  async seekTo(at: OffsetSpec, given: readonly TopicPartition[] | undefined): Promise<void> {
    const { table, scope } = this.#deps;
    if (this.#isEarly) {
      if (given !== undefined) this.#checkEarly("seekTo", given);
      return await this.#earlySeeks.add(at, given);
    }
    const partitions = given ?? table.partitions();
    if (table.positions().length === 0 && partitions.length === 0) {
      this.#warn("seekTo has no effect, because the consumer has no partitions at the moment");
    }
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
    const found = await listOffsets(this.#cluster, queries, scope.signal);
    for (const each of found) this.#seekNow(each, each.offset);
  }

  #seekNow(partition: TopicPartition, offset: number): void {
    this.moveTo(partition, offset);
    const position = this.#deps.table.get(partition);
    if (position === undefined) return;
    position.lastSeek.next = { offset };
    position.lastSeek = position.lastSeek.next;
  }

  /** Continues an assigned partition at another offset. */
  moveTo(partition: TopicPartition, offset: number): void {
    this.#deps.reader().drop?.(partitionName(partition));
    this.#deps.table.seek(partition, offset);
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
    const { table } = this.#deps;
    while (isWanted()) {
      const { version } = this.#earlySeeks;
      const starts = await findStarts(await this.#earlySeeks.offsetsOf(partitions));
      if (this.#earlySeeks.version !== version || !isWanted()) continue;
      const added = starts.flatMap((each) => (table.get(each) ? [] : table.add(each)));
      for (const each of added) {
        const isPaused = this.#earlyPauses.get(partitionName(each));
        if (isPaused ?? this.#knownPauses !== undefined) table.pause(each);
        if (isPaused === true) this.#knownPauses?.add(partitionName(each));
        // The listeners of "assigned" may seek, so no record is delivered until they have finished.
        table.pause(each, "assigning");
      }
      return added;
    }
    return [];
  }

  /** Forgets the early calls. Until the listeners have succeeded, a new attempt needs them. */
  onAssigned(): void {
    if (this.#wasAssigned) return;
    this.#wasAssigned = true;
    const assigned = new Set(this.#deps.table.partitions().map(partitionName));
    const paused = [...this.#earlyPauses].flatMap(([name, isPaused]) => (isPaused ? [name] : []));
    for (const [call, names] of Object.entries({ pause: paused, seek: this.#earlySeeks.names })) {
      const others = names.filter((name) => !assigned.has(name));
      if (others.length === 0) continue;
      this.#warn(
        `${call} has no effect on ${others.join(", ")}, which the consumer's first assignment ` +
          `does not include: call ${call} in consumer.on("assigned") instead`,
      );
    }
    if (paused.length < this.#earlyPauses.size) this.#knownPauses = undefined;
    this.#earlyPauses.clear();
    this.#earlySeeks.clear();
  }

  /** Whether seeks wait for the first assignment. */
  get hasEarlySeeks(): boolean {
    return !this.#earlySeeks.isEmpty;
  }

  /** A member on standby is not early: its seek was not meant for a takeover hours later. */
  get #isEarly(): boolean {
    return this.#awaitsPartitions && !this.#deps.hasStarted();
  }

  get #awaitsPartitions(): boolean {
    const { table, scope } = this.#deps;
    return !this.#wasAssigned && !scope.isClosed && table.positions().length === 0;
  }

  /**
   * Ends a `pause()` for a program that resumes partitions by name, and returns those to resume.
   * Its list may be older than a rebalance, and it would then never resume the new partitions.
   */
  #endPauseFor(listed: readonly TopicPartition[]): readonly TopicPartition[] {
    const known = this.#knownPauses;
    if (known === undefined) return listed;
    const assigned = this.#deps.table.partitions();
    const isNew = (each: TopicPartition): boolean => !known.has(partitionName(each));
    // An empty list resumes nothing, unless it may be the whole assignment of some earlier time.
    if (listed.length === 0 && !assigned.every(isNew)) return listed;
    this.#knownPauses = undefined;
    return listed.some(isNew) ? listed : [...listed, ...assigned.filter(isNew)];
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
      if (mayRead(this.#deps.settings, each)) continue;
      throw new RangeError(`${partitionName(each)} is not assigned to this consumer`);
    }
  }

  #warn(text: string): void {
    const { group = "" } = this.#deps.settings;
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
