import { CodedError, encodeUtf8 } from "@stratalog/base";
import { roundTrips, serializeWith, type Warn } from "../../core/schema-writer.ts";
import { atField } from "../../core/standard-schema.ts";
import { firstDifference } from "../../core/value-shape.ts";
import type { Serde } from "../../core/serde.ts";
import { decodeViewHeader, encodeViewHeader } from "../../core/view-header.ts";
import type { SnapshotStore } from "./snapshot-store.ts";

/**
 * Saves and loads the snapshots of one view. A snapshot has a state for each key, and a position
 * (the next offset) for each partition. A save writes only the changed keys, together with the
 * positions.
 */
export class ViewSnapshots<State> {
  readonly #store: SnapshotStore;
  readonly #name: string;
  readonly #foldVersion: number;
  readonly #serde: Serde<State>;
  readonly #warn: Warn;
  readonly #isKept: boolean;
  readonly #changed = new Set<string>();
  #changeCount = 0;

  constructor(options: {
    readonly store: SnapshotStore;
    readonly name: string;
    readonly foldVersion: number;
    readonly serde: Serde<State>;
    readonly warn: Warn;
    /** False when the view has no store, so that nothing is saved. */
    readonly isKept: boolean;
  }) {
    this.#store = options.store;
    this.#name = options.name;
    this.#foldVersion = options.foldVersion;
    this.#serde = options.serde;
    this.#warn = options.warn;
    this.#isKept = options.isKept;
  }

  /** Records folded or skipped since the last save. */
  get changeCount(): number {
    return this.#changeCount;
  }

  /**
   * Notes the key of a folded record; null for a skipped record. Skipped records also count as
   * changes, or the saved position could fall behind what retention keeps.
   */
  note(key: string | null): void {
    if (!this.#isKept) return;
    this.#changeCount += 1;
    if (key !== null) this.#changed.add(key);
  }

  /**
   * Loads the states and returns the snapshot's positions. A snapshot of another topic, or of
   * another version of the fold function, is deleted.
   */
  async load(topicId: string, into: Map<string, State>): Promise<ReadonlyMap<number, number>> {
    const stored = await this.#store.load(this.#name);
    if (stored === undefined) return new Map();
    const header = decodeViewHeader(stored.header, this.#name);
    if (header.topicId !== topicId || header.foldVersion !== this.#foldVersion) {
      await this.#store.clear(this.#name);
      return new Map();
    }
    for await (const [key, bytes] of stored.states) into.set(key, this.#serde.deserialize(bytes));
    return header.positions;
  }

  /** Deletes the snapshot, and forgets the changes since. */
  async clear(): Promise<void> {
    await this.#store.clear(this.#name);
    this.#changed.clear();
    this.#changeCount = 0;
  }

  async save(
    topicId: string,
    positions: ReadonlyMap<number, number>,
    states: ReadonlyMap<string, State>,
  ): Promise<void> {
    const put: (readonly [string, Uint8Array])[] = [];
    const gone: string[] = [];
    for (const key of this.#changed) {
      const state = states.get(key);
      if (state === undefined) gone.push(key);
      else put.push([key, this.#serialize(key, state)]);
    }
    const header = encodeViewHeader({ topicId, foldVersion: this.#foldVersion, positions });
    await this.#store.save(this.#name, { header, put, delete: gone });
    // Cleared only now, so that a failed save keeps the changes. The view folds no record during a
    // save, so none is missed.
    this.#changed.clear();
    this.#changeCount = 0;
  }

  #serialize(key: string, state: State): Uint8Array {
    const bytes = serializeWith(this.#serde, state, () => this.#warn(this.#changedState("")));
    if (typeof bytes === "string") return this.#checked(state, encodeUtf8(bytes));
    if (bytes !== null) return bytes;
    throw new CodedError(
      "SERDE_FAILED",
      `the state of ${key} was serialized as null, so it cannot be saved`,
    );
  }

  /** A state is not a schema's input, so even one transform would change it at every restart. */
  #checked(state: State, bytes: Uint8Array): Uint8Array {
    if (!roundTrips(this.#serde)) return bytes;
    const path = firstDifference(this.#serde.deserialize(bytes), state);
    if (path === undefined) return bytes;
    throw new CodedError("SERDE_FAILED", this.#changedState(path.join(".")));
  }

  #changedState(field: string): string {
    return (
      `a state of the view ${this.#name} would not be loaded as it was saved${atField(field)}: ` +
      "the schema of the option state must accept a state's JSON, and return the same state"
    );
  }
}
