import { CodedError, decodeUtf8Strict } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { builtInClassOf, isPromiseLike } from "../core/serdes/json-form.ts";
import { viewKeyOf } from "./core/view-header.ts";
import type { TopicBatch } from "../replay/topic-reader.ts";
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

/** What the records of one batch have done. */
interface FoldedBatch<State> {
  readonly changes: Map<string, State | undefined>;
  /** The keys that had no state before the batch. */
  readonly newKeys: readonly string[];
  readonly count: number;
}

/** What the states need from their view. */
export interface StatesOwner {
  readonly scope: Scope;
  onChanged(keys: Iterable<string>): void;
  /** Ends a live view. */
  fail(error: unknown): void;
}

/** The states of a view. No code outside the fold sees them between two records of a batch. */
export class ViewStates<State, Key, Value> {
  readonly sharing = new SharedStateWatch();
  folded = new Folded<State>();
  /** What the application sees. During a rebuild it is the previous result. */
  published = new Folded<State>();
  foldedCount = 0;
  resumedKeys = 0;
  readonly #options: MaterializeOptions<State, Key, Value>;
  readonly #snapshots: ViewSnapshots<State>;
  readonly #owner: StatesOwner;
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
   */
  async apply({ feed, reader, end }: TopicBatch<Key, Value>): Promise<void> {
    const { follow = false } = this.#options;
    const { states, positions } = this.folded;
    const changes = new Map<string, State | undefined>();
    const newKeys: string[] = [];
    let position = positions.get(feed.partition);
    let count = 0;
    /** Why the fold was given a state that the application can see. */
    let exposure: string | undefined;
    const copies = follow && this.isPublished && this.#isAsync !== false;
    // A fold may look up other keys in its view. Without `follow` nothing else runs during a batch.
    const showsEachRecord = !follow && this.isPublished;
    try {
      for (let record; (record = reader.next()) !== undefined; count++) {
        const key = this.#keyOf(record);
        if (key !== null) {
          const isFirst = !changes.has(key);
          let before = isFirst ? states.get(key) : changes.get(key);
          if (isFirst && before === undefined) newKeys.push(key);
          if (isFirst && this.isPublished && typeof before === "object" && before !== null) {
            // A fold that waits and works in place would otherwise show its unfinished work.
            const copy = copies && exposure === undefined && (await this.#snapshots.copy(before));
            if (copy === false) exposure ??= "it must be declared async";
            else if (copy.loss === undefined) before = copy.state;
            else exposure = `it needs a serde in the option state that can copy ${copy.loss}`;
          }
          let next = this.#options.fold(before, record);
          // In a view that does not follow, a promise is a state like any other.
          if (follow && isPromiseLike(next)) next = await this.#awaitFold(next, exposure);
          else if (next !== undefined) this.#isAsync ??= false;
          if (before === undefined) this.sharing.noteNewKey(next);
          changes.set(key, next);
          if (showsEachRecord) setState(states, key, next);
        }
        position = record.position + 1;
      }
    } catch (error) {
      // At once, because a fold that works in place has left half of the batch in the states.
      if (follow) this.#owner.fail(error);
      else if (position !== undefined)
        this.#store({ changes, newKeys, count }, feed.partition, position);
      throw error;
    }
    this.#store({ changes, newKeys, count }, feed.partition, end);
  }

  #awaitFold(next: PromiseLike<unknown>, exposure: string | undefined): Promise<State | undefined> {
    this.#isAsync = true;
    const result = Promise.resolve(next) as Promise<State | undefined>;
    if (exposure === undefined) return this.#owner.scope.race(result);
    result.catch(() => {});
    const message = `the fold of ${this.#options.topic} has returned a promise, so ${exposure}`;
    throw new CodedError("INVALID_CONFIG", message);
  }

  #store({ changes, newKeys, count }: FoldedBatch<State>, partition: number, end: number) {
    const { states, positions } = this.folded;
    for (const key of newKeys) if (changes.get(key) === undefined) changes.delete(key);
    for (const [key, state] of changes) setState(states, key, state);
    positions.set(partition, end);
    this.foldedCount += count;
    this.#snapshots.note(changes.keys(), count);
    if (this.isPublished) this.#owner.onChanged(changes.keys());
  }

  #keyOf(record: ConsumedRecord<Key, Value>): string | null {
    const { keyOf } = this.#options;
    if (keyOf !== undefined) return keyOf(record);
    const bytes = record.keyBytes;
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

function setState<State>(states: Map<string, State>, key: string, state: State | undefined): void {
  if (state === undefined) states.delete(key);
  else states.set(key, state);
}
