import { DueQueue } from "@stratalog/base";
import type { NamedDeadline, StoredKey, KeptState } from "./stored-key.ts";

/** New states of one key, by name. Null deletes a state. */
export type StateChanges = Map<string, KeptState | null>;

/**
 * A state that `onExpiry` always sets again would expire for hours if its key's first record were
 * dated 1970. After this many such expiries in a row, it counts from the key's next record.
 */
const REPEATS_MAX = 1_000;

/**
 * The states of one key as one attempt sees and changes them. The table stays as it is, so a failed
 * attempt changes nothing.
 */
export class KeyDraft {
  readonly key: string;
  /** When the attempt began, on the cluster's clock. */
  readonly handledMs: number;
  /** Those of the key's earlier records that are still pending, and its own. */
  changes: StateChanges | undefined;
  /** The time from which a new deadline counts. It never goes back. */
  timeMs: number;
  /** Undefined if the key had no applied states when the attempt began. */
  readonly stored: StoredKey | undefined;
  /** The latest time at which the key may have been used. */
  #usedMs: number;
  /** The deadlines that `expire` has yet to look at. */
  #ahead: DueQueue<NamedDeadline> | undefined;

  constructor(key: string, handledMs: number, stored?: StoredKey, pending?: KeyDraft) {
    this.key = key;
    this.handledMs = handledMs;
    this.changes = pending?.changes && new Map(pending.changes);
    this.timeMs = pending?.timeMs ?? stored?.timeMs ?? 0;
    this.stored = stored;
    const use = pending === undefined ? stored?.use : undefined;
    this.#usedMs = use === undefined ? 0 : use.timeMs + use.slackMs;
  }

  get(name: string): KeptState | undefined {
    const changed = this.changes?.get(name);
    return changed === undefined ? this.stored?.get(name) : (changed ?? undefined);
  }

  /** In ascending order. */
  names(): readonly string[] {
    const names = new Set([...(this.stored?.names() ?? []), ...(this.changes?.keys() ?? [])]);
    return [...names].filter((name) => this.changes?.get(name) !== null).toSorted();
  }

  set(name: string, value: string, durationMs?: number): void {
    this.changes ??= new Map();
    if (durationMs === undefined) {
      this.changes.set(name, value);
      return;
    }
    const [atMs, dueMs] = [this.timeMs + durationMs, this.handledMs + durationMs];
    const state = { value, atMs, dueMs, durationMs };
    this.changes.set(name, state);
    this.#ahead?.add(atMs, [name, state]);
  }

  delete(name: string): void {
    (this.changes ??= new Map()).set(name, null);
  }

  deleteAll(): void {
    for (const name of this.names()) this.delete(name);
  }

  /** False if no deadline is at or before this time. It is cheap enough for each record. */
  mayBeOverdueAt(timeMs: number): boolean {
    const first = this.stored?.firstDeadline;
    if (first !== undefined && first.atMs <= timeMs) return true;
    return this.changes !== undefined && this.#changedUpTo(timeMs).length > 0;
  }

  /**
   * Deletes and yields the states whose deadlines are at or before `timeMs`, in their order. The
   * caller may change states in between. Those that are due after `dueByMs` stay.
   */
  *expire(timeMs: number, dueByMs = Infinity): Generator<NamedDeadline, void, void> {
    const overdue = [...(this.stored?.deadlinesUpTo(timeMs) ?? []), ...this.#changedUpTo(timeMs)];
    const ahead = new DueQueue<NamedDeadline>();
    this.#ahead = ahead;
    for (const each of overdue.toSorted(byName)) ahead.add(each[1].atMs, each);
    let repeatCount = 0;
    for (let next = ahead.first; next !== undefined && next.dueMs <= timeMs; next = ahead.first) {
      ahead.remove(next);
      const [name, state] = next.value;
      if (this.get(name) !== state || state.dueMs > dueByMs) continue;
      if (next.sequence >= overdue.length) repeatCount++;
      this.timeMs = Math.max(this.timeMs, repeatCount < REPEATS_MAX ? state.atMs : timeMs);
      this.delete(name);
      yield next.value;
    }
    this.#ahead = undefined;
  }

  /** Moves on to the time of a record, once its overdue states have expired. */
  arriveAt(timeMs: number, idleMs: number | undefined): void {
    const isIdle = idleMs !== undefined && timeMs - Math.max(this.timeMs, this.#usedMs) > idleMs;
    if (isIdle && !this.#hasDeadline()) this.deleteAll();
    this.timeMs = Math.max(this.timeMs, timeMs);
  }

  #hasDeadline(): boolean {
    if (this.changes === undefined) return this.stored?.firstDeadline !== undefined;
    return this.names().some((name) => typeof this.get(name) !== "string");
  }

  #changedUpTo(timeMs: number): readonly NamedDeadline[] {
    const found: NamedDeadline[] = [];
    for (const [name, state] of this.changes ?? []) {
      if (state === null || typeof state === "string" || state.atMs > timeMs) continue;
      found.push([name, state]);
    }
    return found;
  }
}

function byName([a]: NamedDeadline, [b]: NamedDeadline): number {
  return a < b ? -1 : Number(a > b);
}
