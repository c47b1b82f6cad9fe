import { PagedRows } from "./paged-rows.ts";

const KEY = { hash: 0, waiting: 1, locked: 2, ticket: 3 };
const LINE = { locked: 0, ticket: 1, hash: 2 };
/** The ticket of the key that was served last, so that keys which arrive later go before it. */
const LAST_TICKET = 2 ** 52;

/** A key's place among those that have waiting jobs. */
export interface KeyPlace {
  readonly keyHash: number;
  readonly lockedCount: number;
  /** Among keys with equally many locked jobs, the lowest ticket goes first. */
  readonly ticket: number;
}

/** How many jobs a key has. */
export interface KeyLoad {
  readonly keyHash: number;
  readonly waiting: number;
  readonly locked: number;
}

/**
 * Counts the jobs of each key, and orders the keys: the fewest locked jobs first, and then the one
 * that was served longest ago. A key without jobs is forgotten. A new key does not go to the front,
 * because a stream of new keys would then starve every backlog.
 */
export class KeyRotation {
  readonly #keys = new PagedRows(4);
  /** The keys that have waiting jobs, in their order. */
  readonly #line = new PagedRows(3);
  #ticketCount = 0;
  #lastServed: number | undefined;

  /** The first key in line, or the one that follows `after`. */
  next(after?: KeyPlace): KeyPlace | undefined {
    const line = this.#line;
    if (!line.seek(after?.lockedCount ?? 0, (after?.ticket ?? 0) + 1)) return undefined;
    const lockedCount = line.get(LINE.locked);
    const ticket = line.get(LINE.ticket);
    return { keyHash: line.get(LINE.hash), lockedCount, ticket };
  }

  /** Counts one of the key's waiting jobs as locked, and sends the key to the back. */
  serve(keyHash: number): void {
    const last = this.#lastServed;
    if (last !== undefined && last !== keyHash) this.count(last, 0, 0, ++this.#ticketCount);
    this.#lastServed = keyHash;
    this.count(keyHash, -1, 1, LAST_TICKET);
  }

  /** Adds to a key's counts. Returns whether it still has jobs. */
  count(keyHash: number, addedWaiting: number, addedLocked: number, newTicket?: number): boolean {
    const keys = this.#keys;
    const line = this.#line;
    const isKnown = keys.seek(keyHash, 0) && keys.get(KEY.hash) === keyHash;
    if (!isKnown) keys.insert([keyHash, 0, 0, ++this.#ticketCount]);
    const waiting = keys.get(KEY.waiting) + addedWaiting;
    const locked = keys.get(KEY.locked) + addedLocked;
    const ticket = newTicket ?? keys.get(KEY.ticket);
    const wasInLine = keys.get(KEY.waiting) > 0;
    const keepsPlace = wasInLine && waiting > 0 && addedLocked === 0 && newTicket === undefined;
    if (!keepsPlace) {
      if (wasInLine && line.seek(keys.get(KEY.locked), keys.get(KEY.ticket))) line.remove();
      if (waiting > 0) line.insert([locked, ticket, keyHash]);
    }
    keys.set(KEY.waiting, waiting);
    keys.set(KEY.locked, locked);
    keys.set(KEY.ticket, ticket);
    if (waiting + locked > 0) return true;
    keys.remove();
    if (keyHash === this.#lastServed) this.#lastServed = undefined;
    return false;
  }

  /** The keys that have waiting jobs and at least so many locked ones. */
  withLocked(lockedCount: number): ReadonlySet<number> {
    const line = this.#line;
    const hashes = new Set<number>();
    for (let has = line.seek(lockedCount, 0); has; has = line.next()) {
      hashes.add(line.get(LINE.hash));
    }
    return hashes;
  }

  /** The keys with the most jobs, the busiest first. */
  busiest(maxKeys: number): readonly KeyLoad[] {
    const keys = this.#keys;
    const busiest: KeyLoad[] = [];
    for (let has = keys.seek(0, 0); has; has = keys.next()) {
      const waiting = keys.get(KEY.waiting);
      const locked = keys.get(KEY.locked);
      const at = busiest.findLastIndex((key) => key.waiting + key.locked >= waiting + locked) + 1;
      if (at === maxKeys) continue;
      busiest.splice(at, 0, { keyHash: keys.get(KEY.hash), waiting, locked });
      busiest.splice(maxKeys);
    }
    return busiest;
  }
}
