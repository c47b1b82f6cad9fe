import { CodedError, type ErrorCode } from "@stratalog/base";
import { MovedPartitions } from "./core/moved-partitions.ts";
import { type PartitionPosition, Positions } from "./core/positions.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Fetcher } from "../fetch/fetcher.ts";
import type { StartOffset } from "./start-offsets.ts";

/**
 * Why a partition is paused. "user": the application asked. "run": its handlers in `Consumer.run`
 * are stuck. "assigning": the listeners of the "assigned" event have not finished.
 */
type Pauser = "user" | "run" | "assigning";

/** How far an assigned partition has been fetched and read. */
export interface AssignedRow {
  readonly feed: Feed;
  readonly position: PartitionPosition;
}

interface Row extends AssignedRow {
  /** Aborts when the partition is removed. */
  readonly ownership: AbortController;
  readonly pausedBy: Set<Pauser>;
  /** Whether a rule has chosen the start, because the reader had no offset. */
  readonly isByRule: boolean;
  /** How far compaction had come at the last commit that set the group back. */
  compactedAtStepBack?: number;
}

/**
 * The assigned partitions of a consumer. Each has a feed, which is its state in the fetcher, and a
 * position. Records before `position.delivered` have reached the application; those before
 * `position.passed` are done and may be committed.
 */
export class PartitionTable {
  readonly moves = new MovedPartitions();
  readonly #fetcher: Fetcher;
  readonly #positions = new Positions();
  readonly #rows = new Map<string, Row>();
  readonly #byFeed = new Map<Feed, PartitionPosition>();

  constructor(fetcher: Fetcher) {
    this.#fetcher = fetcher;
  }

  add(start: StartOffset): PartitionPosition {
    const { topic, partition, offset, committed, isByRule } = start;
    const feed = this.#fetcher.add(topic, partition, offset);
    feed.compactedTo = start.compactedTo;
    const position = this.#positions.add({ topic, partition }, offset, committed);
    const pausedBy = new Set<Pauser>();
    const row: Row = { feed, position, ownership: new AbortController(), pausedBy, isByRule };
    this.#rows.set(partitionName(start), row);
    this.#byFeed.set(feed, position);
    return position;
  }

  /** Stops fetching a partition and drops its batches; its position stays for the last commit. */
  stopFetching(partition: TopicPartition): void {
    const row = this.#rows.get(partitionName(partition));
    if (row !== undefined) this.#fetcher.remove(row.feed);
  }

  remove(partition: TopicPartition): void {
    const row = this.#rows.get(partitionName(partition));
    if (row === undefined) return;
    this.#fetcher.remove(row.feed);
    this.#rows.delete(partitionName(partition));
    this.#byFeed.delete(row.feed);
    this.#positions.remove(partition);
    row.ownership.abort(goneError(partition));
  }

  /** Aborts when the partition is removed; already aborted for one that is not assigned. */
  signalOf(partition: TopicPartition): AbortSignal {
    const row = this.#rows.get(partitionName(partition));
    return row?.ownership.signal ?? AbortSignal.abort(goneError(partition));
  }

  /** Aborts the signals of all partitions, when the consumer closes. */
  abortAll(reason: CodedError): void {
    for (const { ownership } of this.#rows.values()) ownership.abort(reason);
  }

  /** Position of a feed; undefined after its partition was removed. */
  positionOf(feed: Feed): PartitionPosition | undefined {
    return this.#byFeed.get(feed);
  }

  /** Whether the reader came without an offset, and has fetched nothing since. */
  hasNoPosition(feed: Feed): boolean {
    const row = this.#rows.get(partitionName(feed));
    return row?.isByRule === true && feed.position === row.position.start;
  }

  get(partition: TopicPartition): PartitionPosition | undefined {
    return this.#positions.get(partition);
  }

  /** The feed and the position of an assigned partition. */
  rowOf(partition: TopicPartition): AssignedRow | undefined {
    return this.#rows.get(partitionName(partition));
  }

  /** Throws FENCED_MEMBER_EPOCH unless the consumer has had these partitions all the time. */
  checkOwned(positions: readonly PartitionPosition[]): void {
    const lost = positions.find((each) => this.get(each) !== each);
    if (lost === undefined) return;
    this.moves.onTold(lost);
    throw goneError(lost, "FENCED_MEMBER_EPOCH");
  }

  partitions(): readonly TopicPartition[] {
    return this.#positions.all().map(({ topic, partition }) => ({ topic, partition }));
  }

  feeds(): readonly Feed[] {
    return [...this.#byFeed.keys()];
  }

  positions(): readonly PartitionPosition[] {
    return this.#positions.all();
  }

  uncommitted(): readonly PartitionPosition[] {
    return this.#positions.uncommitted();
  }

  /** Marks every delivered record as done. */
  passDelivered(): void {
    for (const position of this.#positions.all()) position.pass(position.delivered);
  }

  /** Records from the delivered offset to the partition's end; undefined while the end is unknown. */
  lagOf(partition: TopicPartition): number | undefined {
    const row = this.#rows.get(partitionName(partition));
    if (row === undefined || row.feed.highWatermark < 0) return undefined;
    return Math.max(0, row.feed.highWatermark - row.position.delivered);
  }

  /** The number of partitions of the topic, by the partition's latest push; 0 before the first. */
  partitionCountAt(partition: TopicPartition): number {
    return this.#rows.get(partitionName(partition))?.feed.partitionCount ?? 0;
  }

  /**
   * What to commit with an offset, so that the partition's next reader notices missed tombstones. A
   * commit that sets the group back is a new beginning, before which the removed ones are no gap.
   */
  compactedToAt(place: TopicPartition & { readonly offset: number }): number | undefined {
    const row = this.#rows.get(partitionName(place));
    if (row === undefined) return undefined;
    const { compactedTo, cleanOffset } = row.feed;
    if (place.offset < row.position.committed) row.compactedAtStepBack = cleanOffset;
    if (compactedTo === undefined) return undefined;
    return Math.max(compactedTo, row.compactedAtStepBack ?? 0);
  }

  /** Continues at another offset. Throws RangeError for a partition that is not assigned. */
  seek(partition: TopicPartition, offset: number): void {
    const { feed, position } = this.#row(partition);
    // A seek is a new beginning, so the tombstones that are gone by now are no gap.
    if (offset !== position.passed || feed.state === "stopped") feed.compactedTo = undefined;
    position.wasSought ||= offset !== position.passed;
    position.wasSoughtBack ||= offset < position.passed;
    position.moveTo(offset);
    this.moves.forget(partition);
    this.#fetcher.seek(feed, offset);
  }

  pause(partition: TopicPartition, by: Pauser = "user"): void {
    const { feed, position, pausedBy } = this.#row(partition);
    pausedBy.add(by);
    if (feed.state !== "paused") this.#fetcher.pause(feed, position.delivered);
  }

  /** Continues where it was paused, once no other reason remains. */
  resume(partition: TopicPartition, by: Pauser = "user"): void {
    const { feed, pausedBy } = this.#row(partition);
    pausedBy.delete(by);
    if (pausedBy.size === 0) this.#fetcher.resume(feed);
  }

  /** Whether the application wants work on the partition, and the consumer is not giving it up. */
  isActive(position: PartitionPosition): boolean {
    const row = this.#rows.get(partitionName(position));
    if (row?.position !== position || row.feed.state === "removed") return false;
    return !row.pausedBy.has("user") && !row.pausedBy.has("assigning");
  }

  isPausedByUser(partition: TopicPartition): boolean {
    return this.#rows.get(partitionName(partition))?.pausedBy.has("user") === true;
  }

  /**
   * Fetches again from the first record that is not done. "delivered" skips the partitions whose
   * delivered records are all done. "all" skips none, because `Consumer.run` may have taken batches
   * from the fetcher without delivering them.
   */
  rewind(which: "delivered" | "all"): void {
    for (const { feed, position } of this.#rows.values()) {
      if (which === "delivered" && position.delivered === position.passed) continue;
      position.moveTo(position.passed);
      this.#fetcher.rewind(feed, position.passed);
    }
  }

  /** Goes back to an offset whose record is not done after all. */
  rewindTo(partition: TopicPartition, offset: number): void {
    const { feed, position } = this.#row(partition);
    position.moveTo(offset);
    this.#fetcher.rewind(feed, offset);
  }

  /** Whether every record that can be read is done, by the latest pushes of the brokers. */
  isCaughtUp(): boolean {
    for (const { feed, position } of this.#rows.values()) {
      const end = feed.stableOffset < 0 ? feed.highWatermark : feed.stableOffset;
      if (position.passed < end) return false;
    }
    return true;
  }

  /** Fetches the records again that were fetched and not delivered. */
  refetch(partition: TopicPartition): void {
    const { feed, position } = this.#row(partition);
    this.#fetcher.rewind(feed, position.delivered);
  }

  #row(partition: TopicPartition): Row {
    const row = this.#rows.get(partitionName(partition));
    if (row !== undefined) return row;
    throw new RangeError(`${partitionName(partition)} is not assigned to this consumer`);
  }
}

/** The error for work on a partition that the consumer has lost. */
export function goneError(partition: TopicPartition, code: ErrorCode = "ABORTED"): CodedError {
  const key = partitionName(partition);
  return new CodedError(code, `${key} is no longer assigned to this consumer`);
}
