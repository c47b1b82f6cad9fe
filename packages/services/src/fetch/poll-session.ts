import { CodedError, type Timers } from "@stratalog/base";
import type { FetchResult, PartitionService } from "@stratalog/partition";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import type { PartitionFinder } from "../topics/partition-finder.ts";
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

type Answer = { readonly result: Omit<FetchResult, "hasMore"> } | { readonly error: CodedError };

/** Batches of one partition, possibly none, or its error. */
export type PolledResult = PolledPartition & Answer;

/** Limits of one poll, over all partitions. */
export interface PollLimits {
  /** The poll waits until this much can be returned, a partition fills its limit, or one fails. */
  readonly minBytes: number;
  /** Soft limit: the poll's first batch is returned at any size. */
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  /** Makes the poll return at once with what it has read. */
  readonly signal: AbortSignal;
}

/** Parts that a session uses. */
export interface PollSessionOptions {
  readonly finder: PartitionFinder;
  readonly access: Access;
  readonly quotas: Quotas;
  readonly principal: Principal;
  readonly timers: Timers;
  readonly metrics: ServiceMetrics;
}

type Outcome = { readonly result: FetchResult } | { readonly error: CodedError };

/** The session's state for one partition. */
interface Entry {
  partition: PolledPartition;
  replica: PartitionService | undefined;
  stopListening: () => void;
  /** The last high watermark that the client has received. */
  reportedHighWatermark: number;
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
  #readBytes = 0;
  #wake: () => void = () => {};

  constructor(options: PollSessionOptions) {
    this.#options = options;
    this.#stopListening = options.access.onChange(() => this.#findAllAgain());
  }

  get partitionCount(): number {
    return this.#entries.size;
  }

  /** Adds a partition, or moves it to another offset. */
  set(partition: PolledPartition): void {
    const key = keyOf(partition);
    let entry = this.#entries.get(key);
    if (entry === undefined) {
      entry = { partition, replica: undefined, stopListening: () => {}, reportedHighWatermark: -1 };
      this.#entries.set(key, entry);
    }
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
   * Waits for batches and returns the partitions that have some, that failed, or whose end moved.
   * With `all` the other partitions are returned too.
   */
  async poll(limits: PollLimits, answer: "all" | "changed"): Promise<readonly PolledResult[]> {
    // Kafka's Java consumer closes with a poll of no partitions, and waits for the answer.
    if (this.#entries.size === 0) return [];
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
    for (const entry of this.#entries.values()) entry.stopListening();
    for (const entry of this.#outcomes.keys()) this.#dropOutcome(entry);
    this.#entries.clear();
    this.#due.clear();
    this.#wake();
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
    const turns = [...this.#due];
    for (const entry of turns) {
      if (this.#readBytes > 0 && this.#readBytes >= maxBytes) return true;
      // The session may have been closed during the previous read.
      if (!this.#due.delete(entry)) continue;
      this.#dropOutcome(entry);
      const outcome = await this.#read(entry, maxBytes - this.#readBytes);
      if ("error" in outcome) {
        isEnough = true;
      } else {
        const { bytes, hasMore, release } = outcome.result;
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
      }
      this.#outcomes.set(entry, outcome);
    }
    return isEnough || this.#readBytes >= minBytes;
  }

  async #read(entry: Entry, roomBytes: number): Promise<Outcome> {
    const { offset, maxBytes, leaderEpoch } = entry.partition;
    try {
      const read = readUpTo(this.#replicaOf(entry), {
        offset,
        maxBytes: Math.min(maxBytes, roomBytes),
        ...(leaderEpoch === undefined ? {} : { leaderEpoch }),
      });
      return { result: read instanceof Promise ? await read : read };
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
    entry.replica = replica;
    entry.stopListening = replica.onAvailable(() => {
      this.#due.add(entry);
      this.#wake();
    });
    return replica;
  }

  /** Rights are checked when a replica is found, so after a change of access all are found again. */
  #findAllAgain(): void {
    for (const entry of this.#entries.values()) {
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
      const { bounds } = this.#replicaOf(entry);
      const nextOffset = entry.partition.offset;
      return { result: { abortedCount: 0, batches: NO_BATCHES, bytes: 0, nextOffset, bounds } };
    } catch (error) {
      return { error: CodedError.from(error) };
    }
  }

  /** Builds the poll's answer from the outcomes, and clears them for the next poll. */
  #takeResults(answer: "all" | "changed"): readonly PolledResult[] {
    const results: PolledResult[] = [];
    const { metrics, quotas, principal } = this.#options;
    for (const [entry, outcome] of this.#outcomes) {
      if ("error" in outcome) {
        metrics.fetchFailed(outcome.error.code);
      } else {
        const { batches, bytes, bounds } = outcome.result;
        const { highWatermark } = bounds;
        if (answer === "changed" && bytes === 0 && highWatermark === entry.reportedHighWatermark) {
          continue;
        }
        entry.reportedHighWatermark = highWatermark;
        if (bytes > 0) metrics.fetched(batches.length, bytes);
      }
      results.push({ ...entry.partition, ...outcome });
      // The entry stays due: until the client sets another offset, the next poll repeats this
      // answer.
      if ("error" in outcome || outcome.result.bytes > 0) this.#due.add(entry);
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

function forgetReplica(entry: Entry): void {
  entry.stopListening();
  entry.stopListening = () => {};
  entry.replica = undefined;
}

function keyOf({ topic, topicId, partition }: PolledPlace): string {
  return `${topic}/${topicId}/${partition}`;
}
