import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import { type ConsumedRecord, bytesInPlace } from "../core/consumed-record.ts";
import { builtInClassOf, isPromiseLike } from "../core/serdes/json-form.ts";
import { viewKeyOf } from "./core/view-header.ts";
import type { TopicBatch } from "../replay/topic-batch.ts";
import type { Scope } from "../runtime/scope.ts";
import type { MaterializeOptions } from "./materialize-options.ts";
import { SharedStateWatch } from "./shared-state-watch.ts";
import type { ViewSnapshots } from "./view-snapshots.ts";

/** The result of a fold so far. */
class Folded<State> {
  readonly states = new Map<string, State>();
  /** Offset of the next record, by partition. */
  readonly positions = new Map<number, number>();
  /**
   * By partition: how far compaction had come when the fold began. Missing a tombstone above it
   * forces a rebuild.
   */
  readonly compactedToAtStart = new Map<number, number>();
}

/** A batch that is being folded, with what its records have done so far. */
interface Folding<State, Key, Value> {
  readonly batch: TopicBatch<Key, Value>;
  readonly changes: Map<string, State | undefined>;
  /** The keys that had no state before the batch. */
  readonly newKeys: string[];
  /** Whether the fold gets copies of the states that the application can see. */
  readonly copies: boolean;
  count: number;
  /** The offset after the records that are folded. */
  position: number | undefined;
  /** Why the fold was given a state that the application can see. */
  exposure: string | undefined;
}

/** What the states need from their view. */
export interface StatesOwner {
  readonly scope: Scope;
  onChanged(keys: Iterable<string>): void;
  /** Ends the view, whose states are no longer of use. */
  fail(error: unknown): void;
}

/** The states of a view. No code outside the fold sees them between two records of a batch. */
export class ViewStates<State, Key, Value> {
  folded = new Folded<State>();
  /** What the application sees. During a rebuild it is the previous result. */
  published = new Folded<State>();
  foldedCount = 0;
  resumedKeys = 0;
  readonly #options: MaterializeOptions<State, Key, Value>;
  readonly #snapshots: ViewSnapshots<State>;
  readonly #owner: StatesOwner;
  readonly #sharing = new SharedStateWatch();
  /** Whether the fold returns promises; undefined until that is known. */
  #isAsync: boolean | undefined;

  constructor(
    options: MaterializeOptions<State, Key, Value>,
    snapshots: ViewSnapshots<State>,
    owner: StatesOwner,
  ) {
    this.#options = options;
    this.#snapshots = snapshots;
    this.#owner = owner;
    if (builtInClassOf(options.fold) === "AsyncFunction") this.#isAsync = true;
  }

  get isPublished(): boolean {
    return this.folded === this.published;
  }

  beginRebuild(): void {
    this.folded = new Folded();
    this.resumedKeys = 0;
  }

  /** Ends a build or a rebuild. */
  publish(): void {
    const { folded, published: before } = this;
    if (folded === before) return;
    this.published = folded;
    this.#owner.onChanged([...before.states.keys()].filter((key) => !folded.states.has(key)));
    this.#owner.onChanged(folded.states.keys());
  }

  /**
   * Folds a batch and stores the results in one step. If the fold throws, a live view ends. Any
   * other view keeps the records before the failed one, and its next refresh continues there.
   * Returns a promise only if the fold, or a copy for it, has to wait.
   */
  apply(batch: TopicBatch<Key, Value>): Promise<void> | undefined {
    const folding: Folding<State, Key, Value> = {
      batch,
      changes: new Map(),
      newKeys: [],
      copies: this.#options.follow === true && this.isPublished && this.#isAsync !== false,
      count: 0,
      position: this.folded.positions.get(batch.feed.partition),
      exposure: undefined,
    };
    const waiting = this.#foldOn(folding);
    return waiting && this.#foldAfter(waiting, folding);
  }

  /** Folds records until one has to wait, and returns its promise. Stores a finished batch. */
  #foldOn(folding: Folding<State, Key, Value>): Promise<void> | undefined {
    const { reader, end } = folding.batch;
    try {
      for (let record; (record = reader.next()) !== undefined;) {
        const waiting = this.#foldRecord(folding, record);
        if (waiting !== undefined) return waiting;
      }
    } catch (error) {
      this.#fail(folding, error);
    }
    this.#store(folding, end);
    return undefined;
  }

  async #foldAfter(first: Promise<void>, folding: Folding<State, Key, Value>): Promise<void> {
    for (let waiting: Promise<void> | undefined = first; waiting; waiting = this.#foldOn(folding)) {
      await waiting.catch((error: unknown) => this.#fail(folding, error));
    }
  }

  #foldRecord(
    folding: Folding<State, Key, Value>,
    record: ConsumedRecord<Key, Value>,
  ): Promise<void> | undefined {
    const key = this.#keyOf(record);
    if (key === null) return passRecord(folding, record);
    const { changes } = folding;
    if (changes.has(key)) return this.#fold(folding, record, key, changes.get(key));
    const before = this.folded.states.get(key);
    if (before === undefined) folding.newKeys.push(key);
    if (this.isPublished && typeof before === "object" && before !== null) {
      // A fold that waits and works in place would otherwise show its unfinished work.
      if (folding.copies && folding.exposure === undefined) {
        return this.#foldCopy(folding, record, key, before);
      }
      folding.exposure ??= "it must be declared async";
    }
    return this.#fold(folding, record, key, before);
  }

  async #foldCopy(
    folding: Folding<State, Key, Value>,
    record: ConsumedRecord<Key, Value>,
    key: string,
    before: State,
  ): Promise<void> {
    const copy = await this.#snapshots.copy(before);
    if (copy.loss === undefined) return await this.#fold(folding, record, key, copy.state);
    folding.exposure = `it needs a serde in the option state that can copy ${copy.loss}`;
    await this.#fold(folding, record, key, before);
  }

  #fold(
    folding: Folding<State, Key, Value>,
    record: ConsumedRecord<Key, Value>,
    key: string,
    before: State | undefined,
  ): Promise<void> | undefined {
    const { follow = false } = this.#options;
    const next = this.#options.fold(before, record);
    // In a view that does not follow, a promise is a state like any other.
    if (follow && isPromiseLike(next)) {
      return this.#awaitState(folding, record, { key, before, next });
    }
    if (next !== undefined) this.#isAsync ??= false;
    if (before === undefined) this.#sharing.noteNewKey(next);
    folding.changes.set(key, next);
    // A fold may look up other keys in its view. Without `follow` nothing else runs during a batch.
    if (!follow && this.isPublished) setState(this.folded.states, key, next);
    return passRecord(folding, record);
  }

  async #awaitState(
    folding: Folding<State, Key, Value>,
    record: ConsumedRecord<Key, Value>,
    { key, before, next }: { key: string; before: State | undefined; next: PromiseLike<unknown> },
  ): Promise<void> {
    const state = await this.#awaitFold(next, folding.exposure);
    if (before === undefined) this.#sharing.noteNewKey(state);
    folding.changes.set(key, state);
    passRecord(folding, record);
  }

  #fail(folding: Folding<State, Key, Value>, error: unknown): never {
    // The view drops these states, and resumes from the snapshot that they were to replace.
    if (this.#snapshots.isReplacing) throw error;
    // At once, because a fold that works in place has left half of the batch in the states.
    if (this.#options.follow === true) this.#owner.fail(error);
    else if (folding.position !== undefined) this.#store(folding, folding.position);
    throw error;
  }

  #awaitFold(next: PromiseLike<unknown>, exposure: string | undefined): Promise<State | undefined> {
    this.#isAsync = true;
    const result = Promise.resolve(next) as Promise<State | undefined>;
    if (exposure === undefined) return this.#owner.scope.race(result);
    result.catch(() => {});
    const message = `the fold of ${this.#options.topic} has returned a promise, so ${exposure}`;
    throw new CodedError("INVALID_CONFIG", message);
  }

  #store({ batch, changes, newKeys, count }: Folding<State, Key, Value>, end: number): void {
    this.#checkSharing();
    const { states, positions } = this.folded;
    for (const key of newKeys) if (changes.get(key) === undefined) changes.delete(key);
    for (const [key, state] of changes) setState(states, key, state);
    positions.set(batch.feed.partition, end);
    this.foldedCount += count;
    this.#snapshots.note(changes.keys(), count);
    if (this.isPublished) this.#owner.onChanged(changes.keys());
  }

  #checkSharing(): void {
    if (!this.#sharing.isSharedAndChanged) return;
    const { topic } = this.#options;
    const message =
      `the fold of ${topic} changes one object in place that is the state of several keys: ` +
      "make a new state for each key, as in (state = { items: [] }, record) => ...";
    const error = new CodedError("INVALID_CONFIG", message, { details: { topic } });
    this.#owner.fail(error);
    throw error;
  }

  #keyOf(record: ConsumedRecord<Key, Value>): string | null {
    const { keyOf } = this.#options;
    if (keyOf !== undefined) return keyOf(record);
    const bytes = bytesInPlace(record, "key");
    if (bytes !== null) return viewKeyOf(bytes, decodeUtf8Strict(bytes));
    const where = `${record.topic}/${record.partition} at ${record.position}`;
    throw new CodedError(
      "INVALID_REQUEST",
      `the record of ${where} has no key: pass a keyOf function`,
      {
        details: { topic: record.topic, partition: record.partition, offset: record.position },
      },
    );
  }
}

function passRecord(
  folding: Pick<Folding<unknown, unknown, unknown>, "count" | "position">,
  { position }: { readonly position: number },
): undefined {
  folding.count++;
  folding.position = position + 1;
  return undefined;
}

function setState<State>(states: Map<string, State>, key: string, state: State | undefined): void {
  if (state === undefined) states.delete(key);
  else states.set(key, state);
}
