import { CodedError, type Timers } from "@stratalog/base";
import { isRestoring } from "@stratalog/metadata";
import type { FetchResult, PartitionBounds, PartitionService } from "@stratalog/partition";
import { countBatches, lastEndOffsetOf } from "@stratalog/record-batch";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import type { PartitionFinder } from "../topics/partition-finder.ts";
import type { RackReader } from "./rack-reader.ts";
import { readUpTo } from "./read-up-to.ts";

/** A partition whose topic is named, or known by its id alone. */
export interface PolledPlace {
  /** Empty: `topicId` names the topic. */
  readonly topic: string;
  /** Empty: any topic with the name `topic` is accepted. */
  readonly topicId: string;
  readonly partition: number;
}

/** A partition to poll. */
export interface PolledPartition extends PolledPlace {
  readonly offset: number;
  /** Soft limit: a larger first batch is returned whole. */
  readonly maxBytes: number;
  readonly leaderEpoch?: number;
}

interface PolledRead extends FetchResult {
  /**
   * Present when the offset before `nextOffset` was passed without a batch, because it is aborted
   * or compacted: the leader epoch in which it was written.
   */
  readonly holeEpoch?: number;
}

type Answer = { readonly result: Omit<PolledRead, "hasMore"> } | { readonly error: CodedError };

/** Batches of one partition, possibly none, or its error. An element may hold several batches. */
export type PolledResult = PolledPartition & Answer;

/** Limits of one poll, over all partitions. */
export interface PollLimits {
  /** The poll waits until this much can be returned, a partition fills its limit, or one fails. */
  readonly minBytes: number;
  /** Soft limit: the poll's first batch is returned at any size. */
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  /** Also reads the records of open and aborted transactions. */
  readonly isUncommitted?: boolean;
  /** Present when the client can continue at a follower in its rack. */
  readonly rackReader?: RackReader | undefined;
  /** Makes the poll return at once with what it has read. */
  readonly signal: AbortSignal;
}

/** What a session depends on. */
export interface PollSessionOptions {
  readonly finder: PartitionFinder;
  readonly access: Access;
  readonly quotas: Quotas;
  readonly principal: Principal;
  readonly timers: Timers;
  readonly metrics: ServiceMetrics;
}

type Outcome = { readonly result: PolledRead } | { readonly error: CodedError };

/** The session's state for one partition. */
interface Entry {
  partition: PolledPartition;
  /** It stays undefined while the topic is being restored, so that each poll looks again. */
  replica: PartitionService | undefined;
  /** The name under which `replica` was found. A client may give only the topic's id. */
  topic?: string;
  stopListening: () => void;
  /** The bounds that the client has last received. */
  reported: PartitionBounds | undefined;
}

const NO_BATCHES: readonly Uint8Array[] = [];

/**
 * The partitions that a client polls together. A partition is read again only when it may have
 * something new, so a poll of a thousand quiet partitions costs nothing. One poll runs at a time.
 */
export class PollSession {
  readonly #options: PollSessionOptions;
  readonly #entries = new Map<string, Entry>();
  /** Entries that may have something new, in the order in which they will be read. */
  readonly #due = new Set<Entry>();
  /** What was read since the last answer. */
  readonly #outcomes = new Map<Entry, Outcome>();
  readonly #stopListening: () => void;
  readonly #stopWatchingDeletions: () => void;
  #readBytes = 0;
  #isUncommitted = false;
  #rackReader: RackReader | undefined;
  #wake: () => void = () => {};

  constructor(options: PollSessionOptions) {
    this.#options = options;
    this.#stopListening = options.access.onChange(() => this.#findAgain());
    this.#stopWatchingDeletions = options.finder.onDeletion((topic) => this.#findAgain(topic));
  }

  get partitionCount(): number {
    return this.#entries.size;
  }

  /** Adds a partition, or moves it to another offset. */
  set(partition: PolledPartition): void {
    const key = keyOf(partition);
    const entry = this.#entries.getOrInsertComputed(key, () => ({
      partition,
      replica: undefined,
      stopListening: () => {},
      reported: undefined,
    }));
    entry.partition = partition;
    this.#due.add(entry);
  }

  remove(place: PolledPlace): void {
    const key = keyOf(place);
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#due.delete(entry);
    entry.stopListening();
  }

  /**
   * Waits for batches and returns the partitions that have some, that passed a hole, that
   * failed, or whose end or stable offset moved. With `all` the other partitions are returned too.
   */
  async poll(limits: PollLimits, answer: "all" | "changed"): Promise<readonly PolledResult[]> {
    // Kafka's Java consumer closes with a poll of no partitions, and waits for the answer.
    if (this.#entries.size === 0) return [];
    this.#setIsolation(limits.isUncommitted ?? false);
    this.#rackReader = limits.rackReader;
    let isOver = limits.maxWaitMs <= 0 || limits.signal.aborted;
    const end = (): void => {
      isOver = true;
      this.#wake();
    };
    const timer = this.#options.timers.after(limits.maxWaitMs, end);
    limits.signal.addEventListener("abort", end, { once: true });
    try {
      for (;;) {
        const isEnough = await this.#readDue(limits);
        if (isEnough || isOver) return this.#takeResults(answer);
        if (this.#due.size === 0) await this.#nextChange();
      }
    } finally {
      timer.cancel();
      limits.signal.removeEventListener("abort", end);
    }
  }

  /** Releases every partition. */
  close(): void {
    this.#stopListening();
    this.#stopWatchingDeletions();
    for (const entry of this.#entries.values()) entry.stopListening();
    for (const entry of this.#outcomes.keys()) this.#dropOutcome(entry);
    this.#entries.clear();
    this.#due.clear();
    this.#wake();
  }

  #setIsolation(isUncommitted: boolean): void {
    if (isUncommitted === this.#isUncommitted) return;
    this.#isUncommitted = isUncommitted;
    for (const entry of this.#entries.values()) this.#due.add(entry);
  }

  #nextChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = () => {
        this.#wake = () => {};
        resolve();
      };
    });
  }

  /** Reads what is due. Returns whether the poll can be answered. */
  async #readDue({ minBytes, maxBytes }: PollLimits): Promise<boolean> {
    let isEnough = false;
    // A copy: entries that become due during these reads wait for the next call.
    const due = [...this.#due];
    for (const entry of due) {
      if (this.#readBytes > 0 && this.#readBytes >= maxBytes) return true;
      // The session may have been closed during the previous read.
      if (!this.#due.delete(entry)) continue;
      this.#dropOutcome(entry);
      const outcome = await this.#read(entry, maxBytes - this.#readBytes);
      if ("error" in outcome) {
        isEnough = true;
      } else {
        const { bytes, hasMore, holeEpoch, release, readReplica } = outcome.result;
        if (this.#readBytes > 0 && this.#readBytes + bytes > maxBytes) {
          // Only the poll's first batch may exceed `maxBytes`, so this read waits for the next
          // poll.
          release?.();
          this.#due.add(entry);
          return true;
        }
        this.#readBytes += bytes;
        // The read stopped at a byte limit, so waiting adds nothing to it. A client with a backlog
        // could otherwise wait for `minBytes` in every poll.
        if (bytes > 0 && hasMore) isEnough = true;
        // Only an answer moves the client past a hole, or to another broker.
        if (bytes === 0 && (holeEpoch !== undefined || readReplica !== undefined)) isEnough = true;
      }
      this.#outcomes.set(entry, outcome);
    }
    return isEnough || this.#readBytes >= minBytes;
  }

  async #read(entry: Entry, roomBytes: number): Promise<Outcome> {
    const { offset, maxBytes, leaderEpoch } = entry.partition;
    try {
      const replica = this.#replicaOf(entry);
      // Some of Kafka's clients give up after a few errors, so a restore gives them empty answers.
      if (entry.replica === undefined) return { result: nothingAt(offset, replica) };
      const read = readUpTo(replica, {
        offset,
        maxBytes: Math.min(maxBytes, roomBytes),
        isUncommitted: this.#isUncommitted,
        mayJoin: true,
        rack: this.#rackReader?.rackFor(keyOf(entry.partition), offset, replica),
        ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
      });
      const result = read instanceof Promise ? await read : read;
      if (!endsInHole(result, offset)) return { result };
      return { result: { ...result, holeEpoch: replica.epochOf(result.nextOffset - 1) } };
    } catch (error) {
      // The next poll looks the replica up again: it may have moved, or its topic may have been
      // deleted and created again.
      forgetReplica(entry);
      return { error: CodedError.from(error) };
    }
  }

  #replicaOf(entry: Entry): PartitionService {
    if (entry.replica !== undefined) return entry.replica;
    const { finder, principal } = this.#options;
    const { topic, topicId, partition } = entry.partition;
    const name = topic === "" ? finder.nameOf(topicId, principal) : topic;
    const replica = finder.find({ topic: name, topicId, partition }, "fetch", principal);
    if (isRestoring(finder.settingsOf(name))) return replica;
    entry.replica = replica;
    entry.topic = name;
    entry.stopListening = replica.onAvailable(() => {
      this.#due.add(entry);
      this.#wake();
    });
    return replica;
  }

  /**
   * Finds the replicas of one topic again, or all. Finding checks the rights and that the topic
   * exists, so it is repeated when either changes.
   */
  #findAgain(topic?: string): void {
    for (const entry of this.#entries.values()) {
      if (topic !== undefined && entry.topic !== topic) continue;
      forgetReplica(entry);
      this.#due.add(entry);
    }
    this.#wake();
  }

  /** Forgets what was read for an entry. */
  #dropOutcome(entry: Entry): void {
    const outcome = this.#outcomes.get(entry);
    if (outcome === undefined) return;
    this.#outcomes.delete(entry);
    if ("error" in outcome) return;
    this.#readBytes -= outcome.result.bytes;
    outcome.result.release?.();
  }

  /**
   * For a partition that was not read in this poll: its start and end, from which clients compute
   * their lag.
   */
  #boundsOf(entry: Entry): Answer {
    try {
      return { result: nothingAt(entry.partition.offset, this.#replicaOf(entry)) };
    } catch (error) {
      return { error: CodedError.from(error) };
    }
  }

  #noteRackRead({ partition, replica }: Entry, { bytes, readReplica }: PolledRead): void {
    if (replica?.isLeader === false) this.#options.metrics.fetchedFromFollower(bytes);
    if (readReplica === undefined) return;
    this.#rackReader?.noteRedirect(keyOf(partition), partition.offset);
  }

  /** Builds the poll's answer from the outcomes, and clears them for the next poll. */
  #takeResults(answer: "all" | "changed"): readonly PolledResult[] {
    const results: PolledResult[] = [];
    const { metrics, quotas, principal } = this.#options;
    for (const [entry, outcome] of this.#outcomes) {
      if (entry.replica === undefined) this.#due.add(entry);
      if ("error" in outcome) {
        metrics.fetchFailed(outcome.error.code);
      } else {
        const { batches, bytes, bounds } = outcome.result;
        const isNews = hasAdvanced(outcome.result) || haveEndsMoved(entry.reported, bounds);
        if (answer === "changed" && !isNews) continue;
        entry.reported = bounds;
        if (bytes > 0) metrics.fetched(countBatches(batches), bytes);
        if (this.#rackReader !== undefined) this.#noteRackRead(entry, outcome.result);
      }
      results.push({ ...entry.partition, ...outcome });
      // The entry stays due: until the client sets another offset, the next poll repeats this
      // answer.
      if ("error" in outcome || hasAdvanced(outcome.result)) this.#due.add(entry);
    }
    if (answer === "all") {
      for (const entry of this.#entries.values()) {
        if (!this.#outcomes.has(entry))
          results.push({ ...entry.partition, ...this.#boundsOf(entry) });
      }
    }
    quotas.charge(principal, "fetch", this.#readBytes);
    this.#outcomes.clear();
    this.#readBytes = 0;
    return results;
  }
}

function nothingAt(nextOffset: number, { bounds }: PartitionService): PolledRead {
  return { abortedCount: 0, batches: NO_BATCHES, bytes: 0, nextOffset, hasMore: false, bounds };
}

function endsInHole({ batches, nextOffset }: FetchResult, fromOffset: number): boolean {
  return nextOffset > (lastEndOffsetOf(batches) ?? fromOffset);
}

function hasAdvanced({ bytes, holeEpoch, readReplica }: PolledRead): boolean {
  return bytes > 0 || holeEpoch !== undefined || readReplica !== undefined;
}

function haveEndsMoved(before: PartitionBounds | undefined, now: PartitionBounds): boolean {
  return before?.highWatermark !== now.highWatermark || before.stableOffset !== now.stableOffset;
}

function forgetReplica(entry: Entry): void {
  entry.stopListening();
  entry.stopListening = () => {};
  entry.replica = undefined;
}

function keyOf({ topic, topicId, partition }: PolledPlace): string {
  return `${topic}/${topicId}/${partition}`;
}
