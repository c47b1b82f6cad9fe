import { type DueEntry, DueQueue } from "@stratalog/base";

/** A state with a deadline. */
export interface TimedState {
  readonly value: string;
  /** The deadline in the time of the records. */
  readonly atMs: number;
  /** The deadline on the cluster's clock. It is later, by as much as the record was handled late. */
  readonly dueMs: number;
  readonly durationMs: number;
}

/**
 * A state as a table keeps it. A value is its bytes as a Latin-1 string, which takes far less
 * memory than a buffer, and which no handler can change.
 */
export type KeptState = string | TimedState;

/** A state with a deadline, and its name. */
export type NamedDeadline = readonly [name: string, state: TimedState];

/** When a key last had a record, for `idleMs`. */
export interface KeyUse {
  /** The time of that record. */
  readonly timeMs: number;
  /** When it was handled, on the cluster's clock. */
  readonly handledMs: number;
  /** How much later both may really be, because records that only read are not all stored. */
  readonly slackMs: number;
}

export const valueOf = (state: KeptState): string =>
  typeof state === "string" ? state : state.value;

/** The stored states of one key. Most keys have one state, and need no map. */
export class StoredKey {
  /** The latest time of its records. */
  timeMs = 0;
  /** Only with `idleMs`. */
  use: KeyUse | undefined;
  /** The use that the topic of the states has, or gets with the next commit. */
  storedUse: KeyUse | undefined;
  /** Its place among the keys that wait for a deadline. */
  entry: DueEntry<string> | undefined;
  #name: string | undefined;
  #state: KeptState = "";
  #others: OtherStates | undefined;
  /** The names whose changes no transaction has taken. */
  #changed: string | Set<string> | undefined;

  get hasChanges(): boolean {
    return this.#changed !== undefined;
  }

  /** The name of any of its states. Undefined if it has none. */
  get anyName(): string | undefined {
    return this.#name ?? this.#others?.states.keys().next().value;
  }

  /** The state whose deadline comes first in the time of the records. */
  get firstDeadline(): TimedState | undefined {
    const own = typeof this.#state === "string" ? undefined : this.#state;
    const other = this.#others?.deadlines?.first?.value[1];
    return own === undefined || (other !== undefined && other.atMs < own.atMs) ? other : own;
  }

  get(name: string): KeptState | undefined {
    return name === this.#name ? this.#state : this.#others?.states.get(name);
  }

  /** Null deletes the state. */
  set(name: string, state: KeptState | null): void {
    if (name === this.#name || (this.#name === undefined && this.get(name) === undefined)) {
      this.#name = state === null ? undefined : name;
      this.#state = state ?? "";
    } else (this.#others ??= new OtherStates()).set(name, state);
  }

  /** Returns whether this is the state's first change since `takeChangedNames`. */
  noteChange(name: string): boolean {
    const changed = this.#changed;
    if (changed === name || (typeof changed === "object" && changed.has(name))) return false;
    if (changed === undefined) this.#changed = name;
    else this.#changed = typeof changed === "string" ? new Set([changed, name]) : changed.add(name);
    return true;
  }

  takeChangedNames(): readonly string[] {
    const changed = this.#changed ?? [];
    this.#changed = undefined;
    return typeof changed === "string" ? [changed] : [...changed];
  }

  names(): string[] {
    const others = [...(this.#others?.states.keys() ?? [])];
    return this.#name === undefined ? others : [this.#name, ...others];
  }

  /** The states whose deadlines are at or before a time, in no order. */
  deadlinesUpTo(timeMs: number): NamedDeadline[] {
    const found = this.#others?.deadlines?.valuesDueBy(timeMs) ?? [];
    const [name, state] = [this.#name, this.#state];
    const isDue = name !== undefined && typeof state !== "string" && state.atMs <= timeMs;
    return isDue ? [[name, state], ...found] : found;
  }
}

/** The further states of a key. Their deadlines are sorted, because a key may have thousands. */
class OtherStates {
  readonly states = new Map<string, KeptState>();
  deadlines: DueQueue<NamedDeadline> | undefined;
  #entries: Map<string, DueEntry<NamedDeadline>> | undefined;

  set(name: string, state: KeptState | null): void {
    const entry = this.#entries?.get(name);
    if (entry !== undefined) this.deadlines?.remove(entry);
    this.#entries?.delete(name);
    if (state === null) this.states.delete(name);
    else this.states.set(name, state);
    if (state === null || typeof state === "string") return;
    this.deadlines ??= new DueQueue();
    (this.#entries ??= new Map()).set(name, this.deadlines.add(state.atMs, [name, state]));
  }
}
