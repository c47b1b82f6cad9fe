import { KeyDraft, type StateChanges } from "./key-draft.ts";
import { KeySchedule } from "./key-schedule.ts";
import { PendingDrafts } from "./pending-drafts.ts";
import { type KeyUse, StoredKey, type KeptState, valueOf } from "./stored-key.ts";

/** A key that is only read is stored again after this share of `idleMs`. */
const SLACK_SHARE = 1 / 4;
/** About what a change takes beside its key, name and value. */
const CHANGE_BYTES = 64;
/** About what a state takes in memory beside those. */
const STATE_BYTES = 128;

/** One state as the topic of the states has it. */
export interface StateRecord {
  readonly key: string;
  readonly name: string;
  readonly state: KeptState | null;
  /** Only with `idleMs`. */
  readonly use: KeyUse | undefined;
}

/** How a table tells which keys are idle. */
export interface IdleRule {
  readonly idleMs: number;
  /** Since when the use of keys has been stored. All keys count as used at that time. */
  readonly sinceMs: number;
}

/** The expiry of a key without a record: its draft, and the time up to which its states go. */
export interface DueKey {
  readonly draft: KeyDraft;
  /** Undefined for an idle key, whose draft has deleted all states. */
  readonly atMs: number | undefined;
}

/**
 * The states of one partition. A record's changes take four steps. Its attempt makes them in a
 * *draft*. They are *pending* once that has succeeded, so that the key's next record sees them. They
 * are *applied* when all earlier records are done too, in the step in which the partition's offset
 * passes the record. And they are *taken* by the transaction that commits that offset.
 */
export class StateTable {
  /** The size of the changes that are applied and not taken. */
  changedBytes = 0;
  /** About what all applied states take in memory. */
  sizeBytes = 0;
  readonly idle: IdleRule | undefined;
  readonly schedule: KeySchedule;
  readonly #keys = new Map<string, StoredKey>();
  readonly #pending = new PendingDrafts();
  /** The drafts of attempts that are awaited. A record's takes the place of an expiry's. */
  readonly #running = new Map<string, KeyDraft>();
  /** The keys with changes that are not taken, also those that have no states any more. */
  #changed = new Map<string, StoredKey>();

  constructor(idle?: IdleRule) {
    this.idle = idle;
    this.schedule = new KeySchedule(idle?.idleMs);
  }

  /** Takes a record of the topic of the states. */
  load({ key, name, state, use }: StateRecord): void {
    const stored = this.#keys.getOrInsertComputed(key, newKey);
    this.#store(key, stored, name, state);
    if (state !== null && typeof state !== "string") {
      stored.timeMs = Math.max(stored.timeMs, state.atMs - state.durationMs);
    }
    if (state !== null && this.idle !== undefined) {
      const { sinceMs } = this.idle;
      const isKnown = use !== undefined && use.handledMs >= sinceMs;
      if (isKnown) stored.timeMs = Math.max(stored.timeMs, use.timeMs);
      stored.use = isKnown ? use : { timeMs: sinceMs, handledMs: sinceMs, slackMs: 0 };
      stored.storedUse = stored.use;
    }
    this.#place(key, stored);
  }

  /** Begins an attempt for a record. */
  draft(key: string, nowMs: number): KeyDraft {
    if (this.#running.size > 0) this.#running.delete(key);
    return new KeyDraft(key, nowMs, this.#keys.get(key), this.#pending.get(key));
  }

  /** Begins an attempt for an expiry. Undefined if the key is not due, or a record has it. */
  draftIfDue(key: string, dueByMs: number, nowMs: number): DueKey | undefined {
    const stored = this.#keys.get(key);
    if (stored === undefined || this.#pending.get(key) || this.#running.has(key)) return undefined;
    if ((this.schedule.dueMsOf(stored) ?? Infinity) > dueByMs) return undefined;
    const draft = new KeyDraft(key, nowMs, stored);
    const atMs = stored.firstDeadline?.atMs;
    if (atMs === undefined) draft.deleteAll();
    return { draft, atMs };
  }

  /** Notes that an attempt is awaited, so that no expiry begins for its key. */
  noteRunning(draft: KeyDraft): void {
    this.#running.set(draft.key, draft);
  }

  /** Ends an awaited expiry. Returns false if a record has taken its key meanwhile. */
  endRunning(draft: KeyDraft): boolean {
    return this.#running.get(draft.key) === draft && this.#running.delete(draft.key);
  }

  setPending(draft: KeyDraft): void {
    if (this.#running.size > 0) this.#running.delete(draft.key);
    this.#pending.add(draft);
  }

  /** Forgets the changes of records that will be handled again. */
  dropPending(): void {
    this.#pending.clear();
  }

  apply(draft: KeyDraft): void {
    const { key, changes } = draft;
    this.#pending.remove(draft);
    // A key that has lost its last state since the draft began has left the table.
    let stored = draft.stored?.anyName === undefined ? this.#keys.get(key) : draft.stored;
    if (stored === undefined && changes === undefined) return;
    if (stored === undefined) this.#keys.set(key, (stored = this.#changed.get(key) ?? newKey()));
    let outcome: Outcome = "read";
    for (const [name, state] of changes ?? NO_CHANGES) {
      if (state === null && stored.get(name) === undefined) continue;
      this.#change(key, stored, name, state);
      if (outcome !== "set") outcome = state === null ? "deleted" : "set";
    }
    stored.timeMs = draft.timeMs;
    if (this.idle !== undefined) this.#noteUse(draft, stored, outcome, this.idle);
    this.#place(key, stored);
  }

  /** Gives the keys of `schedule.take` their places again. */
  putBack(keys: readonly string[]): void {
    for (const key of keys) {
      const stored = this.#keys.get(key);
      if (stored !== undefined) this.schedule.place(key, stored);
    }
    this.schedule.endTake();
  }

  /** The last change of each state since the previous call. */
  takeChanges(): readonly StateRecord[] {
    const records: StateRecord[] = [];
    for (const [key, stored] of this.#changed) {
      for (const name of stored.takeChangedNames()) {
        records.push({ key, name, state: stored.get(name) ?? null, use: stored.storedUse });
      }
    }
    this.#changed = new Map();
    this.changedBytes = 0;
    return records;
  }

  #place(key: string, stored: StoredKey): void {
    if (stored.anyName !== undefined) {
      this.schedule.place(key, stored);
      return;
    }
    this.schedule.remove(stored);
    this.#keys.delete(key);
  }

  /** Returns by how much the state's value has grown. */
  #store(key: string, stored: StoredKey, name: string, state: KeptState | null): number {
    const before = stored.get(name) ?? null;
    stored.set(name, state);
    const addedCount = Number(before === null) - Number(state === null);
    const grownBytes = sizeOf(state) - sizeOf(before);
    this.sizeBytes += grownBytes + addedCount * (STATE_BYTES + key.length + name.length);
    return grownBytes;
  }

  #change(key: string, stored: StoredKey, name: string, state: KeptState | null): void {
    const grownBytes = this.#store(key, stored, name, state);
    if (!stored.hasChanges) this.#changed.set(key, stored);
    const isFirst = stored.noteChange(name);
    this.changedBytes += isFirst
      ? CHANGE_BYTES + key.length + name.length + sizeOf(state)
      : grownBytes;
  }

  /**
   * Stores a key's use with one of its states, so that it does not look idle after a restart. A
   * deleted state may have been the one that had it. A key that is only read gets a slack, which
   * spares a write for each of its records.
   */
  #noteUse(draft: KeyDraft, stored: StoredKey, outcome: Outcome, { idleMs }: IdleRule): void {
    const { key, timeMs, handledMs } = draft;
    const use = { timeMs, handledMs, slackMs: 0 };
    stored.use = use;
    if (outcome === "read" && covers(stored.storedUse, use)) return;
    const slackMs = Math.ceil(SLACK_SHARE * idleMs);
    stored.storedUse = outcome === "read" ? { timeMs, handledMs, slackMs } : use;
    const name = outcome === "set" ? undefined : stored.anyName;
    if (name !== undefined) this.#change(key, stored, name, stored.get(name) ?? null);
  }
}

/** What a draft has done to its key: it has set a state, only deleted some, or changed nothing. */
type Outcome = "set" | "deleted" | "read";

const NO_CHANGES: StateChanges = new Map();

const newKey = (): StoredKey => new StoredKey();

const sizeOf = (state: KeptState | null): number => (state === null ? 0 : valueOf(state).length);

function covers(stored: KeyUse | undefined, use: KeyUse): boolean {
  if (stored === undefined) return false;
  const { timeMs, handledMs, slackMs } = stored;
  return use.timeMs <= timeMs + slackMs && use.handledMs <= handledMs + slackMs;
}
