import { assert, makeRoom } from "@stratalog/base";
import {
  type BatchIdentity,
  checkSequence,
  type KnownBatches,
  knownBatches,
  lastSequenceOf,
  type ProducerBatch,
  type ProducerHistory,
  type SequenceVerdict,
  withBatch,
} from "./producer-history.ts";
import { ProposedBatches } from "./proposed-batches.ts";

/** A producer's committed history and the last time this replica saw a batch of it. */
export interface ProducerEntry {
  readonly history: ProducerHistory;
  readonly seenWallMs: number;
}

/**
 * The producers of one partition in two layers: committed batches, equal on every replica, and
 * above them the batches that this leader has proposed and that are not yet committed. Losing
 * leadership drops the upper layer, so nothing committed is rolled back.
 *
 * Invariants: a producer's proposed batches follow its committed ones. The committed layer has at
 * most `producersMax` producers besides the pinned ones. Those have an open transaction, and are
 * neither evicted nor expired.
 */
export class ProducerTable {
  readonly #producersMax: number;
  readonly #pinned: ReadonlyMap<number, unknown>;
  /** In the order of last use: the first producer is the next to be evicted. */
  readonly #committed = new Map<number, ProducerEntry>();
  readonly #proposed = new Map<number, ProposedBatches>();
  /** For each producer without a history, its earliest refused batch. In the order of eviction. */
  readonly #refused = new Map<number, BatchIdentity>();

  constructor(producersMax: number, pinned: ReadonlyMap<number, unknown> = new Map()) {
    assert(producersMax > 0, () => `producersMax ${producersMax}`);
    this.#producersMax = producersMax;
    this.#pinned = pinned;
  }

  get size(): number {
    return this.#committed.size;
  }

  /** Whether a batch is its producer's next one, a duplicate, or to be refused. Changes nothing. */
  check(identity: BatchIdentity): SequenceVerdict {
    const known = this.#known(identity.producerId);
    const missing = known === undefined ? this.#refusedBefore(identity) : undefined;
    if (missing === undefined) return checkSequence(known, identity);
    return { kind: "out-of-order", expectedSequence: missing.firstSequence };
  }

  /**
   * Remembers a refused batch of an unknown producer, so that `check` refuses its later batches
   * too. An unknown producer may begin with any sequence. So a later batch in flight would
   * otherwise be stored first, and the retry of the refused batch would be out of order.
   */
  refuse(identity: BatchIdentity): void {
    const { producerId } = identity;
    if (this.#known(producerId) !== undefined || this.#refusedBefore(identity) !== undefined)
      return;
    if (!this.#refused.has(producerId)) makeRoom(this.#refused, this.#producersMax);
    this.#refused.set(producerId, identity);
  }

  /** The refused batch that has to be stored before this one, if any. */
  #refusedBefore({ producerId, epoch, firstSequence }: BatchIdentity): BatchIdentity | undefined {
    const refused = this.#refused.get(producerId);
    return refused?.epoch === epoch && refused.firstSequence < firstSequence ? refused : undefined;
  }

  /** A producer's batches in both layers. A newly proposed epoch hides the committed batches. */
  #known(producerId: number): KnownBatches | undefined {
    const history = this.#committed.get(producerId)?.history;
    const proposed = this.#proposed.get(producerId);
    if (history === undefined) return proposed;
    const committed = knownBatches(history);
    if (proposed === undefined) return committed;
    if (history.epoch !== proposed.epoch) return proposed;
    return {
      epoch: proposed.epoch,
      newest: proposed.newest,
      find: (first, last) => proposed.find(first, last) ?? committed.find(first, last),
    };
  }

  /** Adds a batch that was just proposed. */
  propose(identity: BatchIdentity, baseOffset: number): void {
    const { producerId, epoch } = identity;
    let proposed = this.#proposed.get(producerId);
    assert(proposed === undefined || proposed.epoch <= epoch, "a fenced producer's batch passed");
    if (proposed?.epoch !== epoch) {
      proposed = new ProposedBatches(epoch);
      this.#proposed.set(producerId, proposed);
    }
    // Unlike the committed history, this list has no limit: a retry of any batch in flight must be
    // recognised as a duplicate.
    proposed.push(toBatch(identity, baseOffset));
  }

  /** Moves a batch to the committed layer. */
  commit(identity: BatchIdentity, baseOffset: number, seenWallMs: number): void {
    const { producerId, epoch } = identity;
    const entry = this.#committed.get(producerId);
    const history = withBatch(entry?.history, epoch, toBatch(identity, baseOffset));
    this.#committed.delete(producerId);
    this.#committed.set(producerId, { history, seenWallMs });
    this.#forgetProposed(producerId, epoch, baseOffset);
    this.#refused.delete(producerId);
    if (this.#committed.size > this.#producersMax) this.#evict();
  }

  #evict(): void {
    for (const producerId of this.#committed.keys()) {
      if (this.#committed.size <= this.#producersMax + this.#pinned.size) return;
      if (!this.#pinned.has(producerId)) this.#committed.delete(producerId);
    }
  }

  /** Leadership ended: the log will show which of the proposed batches are stored. */
  dropProposed(): void {
    this.#proposed.clear();
  }

  /**
   * Removes up to `countMax` producers that were last seen before a time, the oldest first. It
   * does not look at the newer ones, because the order of last use is also the order of the times.
   */
  expire(notSeenSinceWallMs: number, countMax = Infinity): number {
    let count = 0;
    for (const [producerId, entry] of this.#committed) {
      if (entry.seenWallMs >= notSeenSinceWallMs || count >= countMax) break;
      if (this.#pinned.has(producerId)) continue;
      this.#committed.delete(producerId);
      count++;
    }
    return count;
  }

  /** The committed layer, least recently used first. */
  entries(): IterableIterator<[producerId: number, entry: ProducerEntry]> {
    return this.#committed.entries();
  }

  /** Base offsets of all batches in the committed layer. */
  offsets(): readonly number[] {
    const batches = [...this.#committed.values()].flatMap(({ history }) => history.batches);
    return batches.map(({ baseOffset }) => baseOffset);
  }

  /** The committed layer, limited to batches below an offset. */
  entriesBelow(offset: number): readonly (readonly [producerId: number, entry: ProducerEntry])[] {
    const entries: [number, ProducerEntry][] = [];
    for (const [producerId, { history, seenWallMs }] of this.#committed) {
      const batches = history.batches.filter(({ baseOffset }) => baseOffset < offset);
      if (batches.length === 0) continue;
      entries.push([producerId, { history: { epoch: history.epoch, batches }, seenWallMs }]);
    }
    return entries;
  }

  /**
   * Replaces the committed layer with that of a snapshot. Its times come from another clock, so
   * only their differences count: the newest producer is just seen, and the others keep their
   * distance to it. No producer is therefore taken for older than it is.
   */
  restore(
    entries: Iterable<readonly [producerId: number, entry: ProducerEntry]>,
    nowWallMs: number,
  ): void {
    this.#committed.clear();
    this.#refused.clear();
    this.#proposed.clear();
    const all = [...entries];
    const newestMs = all.reduce((newest, [, { seenWallMs }]) => Math.max(newest, seenWallMs), 0);
    for (const [producerId, { history, seenWallMs }] of all) {
      // Snapshots accept no negative times.
      const shiftedMs = Math.max(0, nowWallMs - (newestMs - seenWallMs));
      this.#committed.set(producerId, { history, seenWallMs: shiftedMs });
    }
  }

  #forgetProposed(producerId: number, epoch: number, baseOffset: number): void {
    const proposed = this.#proposed.get(producerId);
    if (proposed === undefined || proposed.epoch > epoch) return;
    proposed.dropThrough(baseOffset);
    if (proposed.isEmpty) this.#proposed.delete(producerId);
  }
}

function toBatch(identity: BatchIdentity, baseOffset: number): ProducerBatch {
  return {
    firstSequence: identity.firstSequence,
    lastSequence: lastSequenceOf(identity),
    baseOffset,
    logAppendTimeMs: identity.logAppendTimeMs,
  };
}
