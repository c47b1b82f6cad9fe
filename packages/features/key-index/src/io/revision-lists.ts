import { CodedError, firstWhere, Semaphore } from "@stratalog/base";
import type { ListingPosition } from "../ports/partition-keys.ts";

/** The offsets in all lists of a broker, at 8 bytes each. */
const KEPT_OFFSETS_MAX = 4_000_000;
const KEPT_LISTS_MAX = 256;
const IDLE_MS = 60_000;
const OPEN_PASSES_MAX = 16;

/** The next revisions of a listing, highest first. */
export interface RevisionList {
  readonly offsets: Float64Array;
  /** Whether the partition has no lower ones. */
  readonly isLast: boolean;
}

interface Entry extends ListingPosition {
  readonly owner: object;
  readonly pass: Promise<RevisionList>;
  list?: RevisionList;
  usedMs: number;
}

/**
 * The revisions that the listings of one broker page through. A list takes a pass through a whole
 * index, so only one is made at a time, and it is kept for the next pages.
 */
export class RevisionLists {
  readonly #semaphore = new Semaphore(1);
  /** The one that was used last comes last. */
  readonly #entries = new Set<Entry>();
  #openCount = 0;

  /**
   * Returns an owner's revisions from a position on, or a promise if they need a pass. Throws
   * THROTTLED if too many passes wait.
   */
  get(
    owner: object,
    { nowMs, ...position }: ListingPosition & { readonly nowMs: number },
    makePass: () => Promise<RevisionList>,
  ): RevisionList | Promise<RevisionList> {
    const entry =
      [...this.#entries].find((one) => one.owner === owner && covers(one, position)) ??
      this.#start(owner, position, makePass);
    entry.usedMs = nowMs;
    this.#entries.delete(entry);
    this.#entries.add(entry);
    if (entry.list === undefined) return entry.pass;
    const { offsets, isLast } = entry.list;
    return { offsets: offsets.subarray(firstBelow(offsets, position.beforeOffset)), isLast };
  }

  /** Drops the lists that have not been used for a minute. */
  dropIdle(nowMs: number): void {
    for (const entry of this.#entries) {
      if (entry.list === undefined) entry.usedMs = nowMs;
      else if (nowMs - entry.usedMs > IDLE_MS) this.#entries.delete(entry);
    }
  }

  dropAllOf(owner: object): void {
    for (const entry of this.#entries) if (entry.owner === owner) this.#entries.delete(entry);
  }

  #start(owner: object, position: ListingPosition, makePass: () => Promise<RevisionList>): Entry {
    if (this.#openCount >= OPEN_PASSES_MAX) {
      throw new CodedError("THROTTLED", "this broker is preparing too many listings; retry");
    }
    this.#openCount++;
    const pass = this.#semaphore.run(makePass).finally(() => this.#openCount--);
    const entry: Entry = { ...position, owner, pass, usedMs: 0 };
    pass.then(
      (list) => this.#keep(entry, list),
      // The calls that wait for the pass report its failure.
      () => this.#entries.delete(entry),
    );
    return entry;
  }

  #keep(entry: Entry, list: RevisionList): void {
    entry.list = list;
    if (this.#entries.delete(entry)) this.#entries.add(entry);
    let [listCount, offsetCount] = [0, 0];
    for (const one of [...this.#entries].toReversed()) {
      if (one.list === undefined) continue;
      offsetCount += one.list.offsets.length;
      if (++listCount > KEPT_LISTS_MAX || offsetCount > KEPT_OFFSETS_MAX) this.#entries.delete(one);
    }
  }
}

function covers(entry: Entry, { endOffset, beforeOffset }: ListingPosition): boolean {
  const { list } = entry;
  if (entry.endOffset !== endOffset || entry.beforeOffset < beforeOffset) return false;
  if (list === undefined) return entry.beforeOffset === beforeOffset;
  return list.isLast || (list.offsets.at(-1) as number) < beforeOffset;
}

function firstBelow(descending: Float64Array, offset: number): number {
  return firstWhere(0, descending.length, (at) => (descending[at] as number) < offset);
}
