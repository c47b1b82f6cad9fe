import { DueQueue } from "@stratalog/base";
import type { StoredKey } from "./stored-key.ts";

/** The keys of one partition in the order in which they are due, on the cluster's clock. */
export class KeySchedule {
  readonly #idleMs: number | undefined;
  readonly #deadlines = new DueQueue<string>();
  /** The keys without a deadline. One that has a deadline is never idle, or it would lose that. */
  readonly #idle = new DueQueue<string>();
  /** The first deadline among the keys that are taken. */
  #takenMs: number | undefined;

  constructor(idleMs: number | undefined) {
    this.#idleMs = idleMs;
  }

  /** When the next state with a deadline is due, even if its expiry is already running. */
  get nextDeadlineMs(): number | undefined {
    const firstMs = this.#deadlines.first?.dueMs;
    return firstMs === undefined ? this.#takenMs : Math.min(firstMs, this.#takenMs ?? firstMs);
  }

  /** When the next key is due, by a deadline or by `idleMs`. */
  get nextDueMs(): number {
    return Math.min(this.nextDeadlineMs ?? Infinity, this.#idle.first?.dueMs ?? Infinity);
  }

  /** Undefined for a key whose states stay. */
  dueMsOf({ firstDeadline, use }: StoredKey): number | undefined {
    if (firstDeadline !== undefined) return firstDeadline.dueMs;
    if (use === undefined || this.#idleMs === undefined) return undefined;
    return use.handledMs + use.slackMs + this.#idleMs + 1;
  }

  /** Gives a key its place after a change, or after `take`. */
  place(key: string, stored: StoredKey): void {
    this.remove(stored);
    const dueMs = this.dueMsOf(stored);
    if (dueMs === undefined) return;
    const queue = stored.firstDeadline === undefined ? this.#idle : this.#deadlines;
    stored.entry = queue.add(dueMs, key);
  }

  remove(stored: StoredKey): void {
    if (stored.entry === undefined) return;
    this.#deadlines.remove(stored.entry);
    this.#idle.remove(stored.entry);
    stored.entry = undefined;
  }

  /** Removes the first keys that are due. The caller places those that remain, and calls `endTake`. */
  take(dueByMs: number, countMax: number): readonly string[] {
    this.#takenMs = this.nextDeadlineMs;
    const keys: string[] = [];
    for (const queue of [this.#deadlines, this.#idle]) {
      for (let next = queue.first; next !== undefined; next = queue.first) {
        if (next.dueMs > dueByMs || keys.length === countMax) break;
        queue.remove(next);
        keys.push(next.value);
      }
    }
    return keys;
  }

  endTake(): void {
    this.#takenMs = undefined;
  }
}
