import { CodedError, decodeUtf8Strict, messageOf } from "@stratalog/base";
import { isPromiseLike } from "../core/serdes/json-form.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { publicResult } from "../core/public-result.ts";
import { partitionName } from "../core/topic-partition.ts";
import { viewKeyOf } from "./core/view-header.ts";
import { goalsOf, type ReadGoal, type Written } from "../core/written.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import type { Cluster } from "../connection/cluster.ts";
import { checkGoals } from "../replay/newest-topic.ts";
import type { ReplayEnd } from "../replay/replay-options.ts";
import { isInterruption } from "../runtime/loop-end.ts";
import { abortedError, Scope } from "../runtime/scope.ts";
import { SharedRuns } from "../runtime/shared-runs.ts";
import {
  checkView,
  type MaterializeOptions,
  REFRESH_OPTIONS,
  type RefreshOptions,
  WAIT_FOR_OPTIONS,
} from "./materialize-options.ts";
import { ViewReader } from "./view-reader.ts";

/** What a listener for "change" receives. */
export interface ViewChange<State> {
  /** The key whose records were applied. */
  readonly key: string;
  /** The key's new state, or undefined if the key was removed. */
  readonly state: State | undefined;
}

/**
 * The current state of each key of a topic, computed from its records and held in memory. Created
 * by {@link Stratalog.materialize}. With `follow` it is a live view, which applies new records until
 * you close it. Otherwise it changes only when you call `refresh` or `waitFor`, and does not need to
 * be closed.
 */
export class MaterializedView<State, Key = Uint8Array, Value = Uint8Array> {
  readonly #cluster: Cluster;
  readonly #options: MaterializeOptions<State, Key, Value>;
  readonly #isLive: boolean;
  readonly #scope: Scope;
  readonly #reader: ViewReader<State, Key, Value>;
  readonly #refreshes = new SharedRuns<void>();
  readonly #listeners = new Set<(change: ViewChange<State>) => unknown>();
  /** By partition: the states include every record below this offset. */
  readonly #reached = new Map<number, number>();
  readonly #waiters = new Set<{ readonly goals: readonly ReadGoal[]; resolve(): void }>();
  #failure: { readonly error: unknown } | undefined;
  #following: Promise<void> | undefined;

  /** @internal Use `Stratalog.materialize`. */
  constructor(cluster: Cluster, options: MaterializeOptions<State, Key, Value>) {
    const { timers } = cluster.environment;
    checkView(options);
    this.#cluster = cluster;
    this.#isLive = options.follow === true;
    this.#options = { ...options, follow: this.#isLive };
    this.#scope = this.#isLive
      ? new Scope("view", timers, cluster.scope)
      : cluster.scope.droppableChild("view");
    this.#reader = new ViewReader(cluster, this.#options, {
      scope: this.#scope,
      onChanged: (keys) => this.#announce(keys),
      onReached: (partition, end) => this.#reach(partition, end),
      fail: (error) => this.#fail(error),
    });
  }

  /** Returns the state of a key, or undefined if it has none. A string key is compared as UTF-8. */
  get(key: string | Uint8Array): State | undefined {
    const text = typeof key === "string" ? key : viewKeyOf(key, decodeUtf8Strict(key));
    return this.#published.states.get(text);
  }

  /** The number of keys that have a state. */
  get size(): number {
    return this.#published.states.size;
  }

  /** Iterates over all keys and their states, in no particular order. */
  entries(): IterableIterator<[key: string, state: State]> {
    return this.#published.states.entries();
  }

  /** The same as `entries()`. */
  [Symbol.iterator](): IterableIterator<[key: string, state: State]> {
    return this.entries();
  }

  /** The offset of the next record to apply, by partition number. */
  get offsets(): Readonly<Record<number, bigint>> {
    const offsets = [...this.#published.positions].map(
      ([at, offset]) => [at, BigInt(offset)] as const,
    );
    return publicResult(Object.fromEntries(offsets));
  }

  /** How many records this view has applied, not counting those that its snapshot covered. */
  get foldedCount(): number {
    return this.#reader.states.foldedCount;
  }

  /** How many keys were loaded from a snapshot. */
  get resumedKeys(): number {
    return this.#reader.states.resumedKeys;
  }

  /**
   * Resolves when the view or its client is closed, or the signal of a live view aborts. Rejects if
   * a live view fails, for example because `fold` has thrown. Reading its states then throws too.
   */
  get closed(): Promise<void> {
    return this.#following ?? this.#scope.closed;
  }

  /**
   * Registers a listener, and returns a function that removes it. After a whole batch is applied,
   * the listener is called once for each of its keys. The view does not wait for a listener's
   * promise, and only logs its errors.
   */
  on(event: "change", listener: (change: ViewChange<State>) => unknown): () => void {
    if (event !== "change" || typeof listener !== "function") {
      throw new TypeError('a view has one event: call on("change", listener)');
    }
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Resolves when the view includes a write. A live view waits for it, until `signal` aborts. Any
   * other view refreshes itself if it has to. Rejects with INVALID_REQUEST if the write went to a
   * topic or partition that the view does not read, or is from before the topic was restored or
   * created again.
   */
  async waitFor(
    written: Written,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    const { signal } = takeOptions(WAIT_FOR_OPTIONS, options);
    const { topic, partitions } = this.#options;
    const goals = goalsOf(written);
    for (const goal of goals) {
      if (goal.topic === topic && partitions?.includes(goal.partition) !== false) continue;
      const message = `the write went to ${partitionName(goal)}, which this view of ${topic} does not read`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    await this.#whileOpen(signal, async () => {
      await this.#reader.checkOrigins(goals, signal);
      if (this.#includes(goals)) return;
      const unknown = goals.filter(({ partition }) => !this.#reached.has(partition));
      await checkGoals(this.#cluster, unknown, signal);
      await (this.#isLive ? this.#waitUntil(goals, signal) : this.refresh({ signal }));
      if (this.#includes(goals)) return;
      throw new CodedError("OFFSET_OUT_OF_RANGE", `the write lies beyond the end of ${topic}`);
    });
  }

  /**
   * Applies new records, up to the current end of the topic or up to `to`. By default, the view
   * then includes every record that was acknowledged before the call. Calls that arrive during a
   * refresh share the next one. A live view waits until it has come that far.
   *
   * Rejects with OFFSET_OUT_OF_RANGE if retention has deleted records that the view still needs, or
   * if the view or compaction is already past `to`. If compaction has removed tombstones that the
   * view has not seen, the view is rebuilt from the start.
   */
  async refresh(options: RefreshOptions = {}): Promise<void> {
    const taken = takeOptions(REFRESH_OPTIONS, options);
    const { to = "end", signal = this.#options.signal } = taken;
    const work = (shared: AbortSignal): Promise<void> =>
      this.#isLive ? this.#waitForEnd(to, shared) : this.#reader.catchUp(to, shared);
    await this.#whileOpen(signal, () => this.#refreshes.run(to, signal, work));
  }

  /**
   * Stops reading, and saves a last snapshot of a live view. Pending waits reject with CLOSED. The
   * states stay readable.
   */
  async close(): Promise<void> {
    this.#scope.close();
    await this.closed.catch(() => {});
    await this.#refreshes.idle();
  }

  /** Closes the view at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal Builds the view from its snapshot and the stored records, and starts to follow. */
  async load(): Promise<void> {
    const { to = "end", signal } = this.#options;
    const scope = this.#scope;
    if (this.#isLive && signal !== undefined) scope.onClose(onAbort(signal, () => scope.close()));
    try {
      await this.#whileOpen(signal, () => this.#reader.start(to, signal));
    } catch (error) {
      scope.close();
      throw error;
    }
    if (!this.#isLive) return;
    this.#following = this.#follow();
    this.#following.catch((error: unknown) => this.#log("has stopped", error));
  }

  async #follow(): Promise<void> {
    await this.#reader.follow().catch((error: unknown) => this.#fail(error));
    this.#throwFailure();
    // A closing client does not wait for its views, so their store may be closed already.
    if (this.#reader.states.isPublished && !this.#cluster.scope.isClosed) await this.#reader.save();
  }

  get #published() {
    this.#throwFailure();
    return this.#reader.states.published;
  }

  #fail(error: unknown): void {
    const isClosing = this.#scope.isClosed || this.#cluster.scope.isClosed;
    if (!(isClosing && isInterruption(error))) this.#failure ??= { error };
    this.#scope.close();
  }

  #throwFailure(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /** Runs a call. If the view ends meanwhile, the call rejects with the reason for that. */
  async #whileOpen(signal: AbortSignal | undefined, work: () => Promise<void>): Promise<void> {
    try {
      this.#scope.check(signal);
      await work();
    } catch (error) {
      this.#throwFailure();
      const own = this.#options.signal;
      const isClosed = CodedError.is(error) && error.code === "CLOSED";
      throw isClosed && this.#isLive && own?.aborted === true ? abortedError(own) : error;
    }
  }

  async #waitForEnd(to: ReplayEnd, signal: AbortSignal): Promise<void> {
    if (typeof to === "object") {
      const message =
        "refresh: a live view cannot stop at a position; use waitFor, or leave to out";
      throw new CodedError("INVALID_REQUEST", message);
    }
    const bounds = await this.#reader.bounds({ to }, signal);
    await this.#waitUntil(
      bounds.map((each) => ({ ...each, end: each.wantedEnd })),
      signal,
    );
  }

  async #waitUntil(goals: readonly ReadGoal[], signal: AbortSignal | undefined): Promise<void> {
    if (this.#includes(goals)) return;
    const waiter = { goals, ...Promise.withResolvers<void>() };
    this.#waiters.add(waiter);
    await this.#scope.race(waiter.promise, signal).finally(() => this.#waiters.delete(waiter));
  }

  #includes(goals: readonly ReadGoal[]): boolean {
    return goals.every(({ partition, end }) => (this.#reached.get(partition) ?? 0) >= end);
  }

  #reach(partition: number, end: number): void {
    this.#reached.set(partition, end);
    for (const waiter of this.#waiters) if (this.#includes(waiter.goals)) waiter.resolve();
  }

  #announce(keys: Iterable<string>): void {
    if (this.#listeners.size === 0) return;
    const log = (error: unknown): void => this.#log("has a listener that failed", error);
    // A copy, because a listener may register listeners.
    const listeners = [...this.#listeners];
    for (const key of keys) {
      const change = { key, state: this.get(key) };
      for (const listener of listeners) {
        try {
          const result = this.#listeners.has(listener) && listener(change);
          if (isPromiseLike(result)) result.then(undefined, log);
        } catch (error) {
          log(error);
        }
      }
    }
  }

  #log(what: string, error: unknown): void {
    const { topic } = this.#options;
    const message = `the view of ${topic} ${what}: ${messageOf(error)}`;
    this.#cluster.environment.logger.error({ topic, err: error }, message);
  }
}
