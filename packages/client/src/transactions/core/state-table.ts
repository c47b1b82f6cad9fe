import { StoredKey } from "./stored-key.ts";

/** A key that is only read gets a new timestamp after this share of `idleMs`. */
const REFRESH_SHARE = 1 / 4;
/** Each record adds at most one key, so the search for idle ones must look at more than one. */
const SWEEP_KEYS = 4;
/** About what a change takes beside its key, name and value. */
const CHANGE_BYTES = 64;

/** New values of one key's states, by name. Null deletes a state. */
export type StateChanges = Map<string, string | null>;

/** One state as the topic of the states has it. */
export interface StateRecord {
  readonly key: string;
  readonly name: string;
  readonly value: string | null;
  readonly timeMs: number;
}

/** How a table tells which keys are idle. */
export interface IdleRule {
  readonly idleMs: number;
  /** The number of input topics. */
  readonly inputCount: number;
}

/**
 * The states of one partition. A record's changes take three steps. They are *pending* once its
 * handler has succeeded, so that the key's next record sees them. They are *applied* when all earlier
 * records are done too, in the step in which the partition's offset passes the record. And they are
 * *taken* by the transaction that commits that offset.
 */
export class StateTable {
  /** The size of the changes that are applied and not taken. */
  changedBytes = 0;
  readonly #keys = new Map<string, StoredKey>();
  readonly #pending = new Map<string, StateChanges>();
  #changed = new Map<string, StateChanges>();
  readonly #idleMs: number | undefined;
  /** The newest timestamp of each input. Time is that of the records, so an outage expires nothing. */
  readonly #inputTimesMs: number[];
  #newestMs = 0;
  #sweep: Iterator<[string, StoredKey]> | undefined;

  constructor(idle?: IdleRule) {
    this.#idleMs = idle?.idleMs;
    this.#inputTimesMs = Array.from({ length: idle?.inputCount ?? 0 }, () => 0);
  }

  /** Takes a record of the topic of the states. */
  load({ key, name, value, timeMs }: StateRecord): void {
    this.#newestMs = Math.max(this.#newestMs, timeMs);
    this.#store(key, name, value, timeMs);
  }

  /** The applied value of a state. */
  get(key: string, name: string): string | undefined {
    return this.#keys.get(key)?.get(name);
  }

  /** The names of a key's states once `changes` are applied, in ascending order. */
  names(key: string, changes: StateChanges | undefined): readonly string[] {
    const names = new Set([...(this.#keys.get(key)?.names() ?? []), ...(changes?.keys() ?? [])]);
    return [...names].filter((name) => changes?.get(name) !== null).toSorted();
  }

  /** All pending changes of a key. The next attempt begins with a copy of them. */
  pendingOf(key: string): StateChanges | undefined {
    return this.#pending.get(key);
  }

  setPending(key: string, changes: StateChanges): void {
    this.#pending.set(key, changes);
  }

  /** Forgets the changes of records that will be handled again. */
  dropPending(): void {
    this.#pending.clear();
  }

  /** Applies a record's changes. `noteTime` must have its timestamp by then. */
  apply(key: string, changes: StateChanges | undefined): void {
    let hasDeleted = false;
    if (changes !== undefined) {
      if (this.#pending.get(key) === changes) this.#pending.delete(key);
      for (const [name, value] of changes) {
        hasDeleted ||= value === null;
        this.#change(key, name, value);
      }
    }
    if (this.#idleMs === undefined) return;
    this.#refresh(key, hasDeleted ? -1 : REFRESH_SHARE * this.#idleMs);
    this.#removeIdle((1 + REFRESH_SHARE) * this.#idleMs);
  }

  /** Notes the timestamp of a record of the input with this index. */
  noteTime(input: number, timeMs: number): void {
    if (timeMs <= (this.#inputTimesMs[input] ?? Infinity)) return;
    this.#inputTimesMs[input] = timeMs;
    this.#newestMs = Math.max(this.#newestMs, timeMs);
  }

  /** The last change of each state since the previous call. */
  takeChanges(): readonly StateRecord[] {
    const records: StateRecord[] = [];
    for (const [key, changes] of this.#changed) {
      const timeMs = this.#keys.get(key)?.timeMs ?? this.#newestMs;
      for (const [name, value] of changes) records.push({ key, name, value, timeMs });
    }
    this.#changed = new Map();
    this.changedBytes = 0;
    return records;
  }

  #store(key: string, name: string, value: string | null, timeMs: number): void {
    let stored = this.#keys.get(key);
    if (stored === undefined) this.#keys.set(key, (stored = new StoredKey()));
    stored.set(name, value);
    if (value !== null) stored.timeMs = Math.max(stored.timeMs, timeMs);
    else if (stored.isEmpty) this.#keys.delete(key);
  }

  #change(key: string, name: string, value: string | null): void {
    if (value === null && this.get(key, name) === undefined) return;
    this.#store(key, name, value, this.#newestMs);
    let changes = this.#changed.get(key);
    if (changes === undefined) this.#changed.set(key, (changes = new Map()));
    const before = changes.get(name);
    this.changedBytes +=
      (value?.length ?? 0) +
      (before === undefined ? CHANGE_BYTES + key.length + name.length : -(before?.length ?? 0));
    changes.set(name, value);
  }

  /** Writes one state again, so that a key which is in use does not look idle after a restart. */
  #refresh(key: string, afterMs: number): void {
    const stored = this.#keys.get(key);
    if (stored === undefined || this.#newestMs - stored.timeMs <= afterMs) return;
    const [name = ""] = stored.names();
    this.#change(key, name, stored.get(name) ?? null);
  }

  /** The slowest input decides, because it may still have records for the key. */
  #removeIdle(afterMs: number): void {
    const beforeMs = Math.min(...this.#inputTimesMs) - afterMs;
    for (let count = 0; count < SWEEP_KEYS; count++) {
      const next = (this.#sweep ??= this.#keys.entries()).next();
      if (next.done === true) {
        this.#sweep = undefined;
        return;
      }
      const [key, stored] = next.value;
      if (stored.timeMs >= beforeMs || this.#pending.has(key)) continue;
      for (const name of stored.names()) this.#change(key, name, null);
    }
  }
}
