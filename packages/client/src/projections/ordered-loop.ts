import { CodedError } from "@stratalog/base";
import type { RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isTemporary } from "../connection/retry-until.ts";
import { type ConsumerStatus, feedError } from "../groups/consumer-status.ts";
import { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import { Scope } from "../runtime/scope.ts";
import { ComparedPositions } from "./core/compared-positions.ts";
import { CHECK_INTERVAL_MS } from "./core/partition-state.ts";
import type { RetryState } from "./core/retry-state.ts";
import { takesSomeKeys } from "./core/some-keys.ts";
import { GroupMirror } from "./group-mirror.ts";
import { type MergedBatch, MergedRecords } from "./merged-records.ts";
import {
  findPartitions,
  hasTopicChanged,
  isAwaited,
  type OrderedPartition,
} from "./ordered-partitions.ts";
import type { ProjectOptions } from "./project-options.ts";
import type { ProjectionLoop } from "./projection-loop.ts";
import { StoreTransactions } from "./store-transactions.ts";

/** Each state has a method, which runs until it returns the next state. */
type State =
  /** The partitions are unknown, because the projection starts or a topic has changed. */
  | "looking-up"
  /** The partitions are known, and their stored positions are not. */
  | "loading-positions"
  /** The instance reads the topics and applies their records, until it finds a position moved. */
  | "leading"
  /**
   * Another instance may be active. This one only polls the stored positions, until they stop
   * changing.
   */
  | "standing-by";

/** "moved": the store had other offsets than this instance expected, so nothing was applied. */
type Outcome = "applied" | "moved" | "failed";

/** An instance takes over once the stored positions have not changed for this long. */
const STANDBY_MS = 1_000;

/**
 * Applies all partitions in time order. Instances join no group, and only the store decides between
 * them. On a quiet topic all of them lead, and the first to get the lock for a record goes on.
 */
export class OrderedLoop<Key, Value> implements ProjectionLoop {
  readonly started = Promise.withResolvers<void>();
  readonly reading: Scope;
  readonly #applying: Scope;
  readonly #cluster: Cluster;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #transactions: StoreTransactions<Key, Value>;
  readonly #retries: RetryState;
  readonly #mirror: GroupMirror;
  #partitions: readonly OrderedPartition[] = [];
  #lookUpError: CodedError | undefined;
  /** When a leader next compares all positions with the store, and sends all to the group. */
  #fullCheckAtMs = 0;

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    this.reading = new Scope("projection", cluster.environment.timers, scope);
    this.#applying = new Scope("projection", cluster.environment.timers, scope);
    this.#cluster = cluster;
    this.#options = options;
    this.#transactions = new StoreTransactions(cluster, scope, options);
    this.#retries = this.#transactions.newRetries();
    this.#mirror = new GroupMirror(cluster, options.group, scope.signal);
  }

  get running(): RunningCode {
    return this.#transactions.running;
  }

  get retried(): Error | undefined {
    return this.#transactions.startRetries.error ?? this.#retries.error;
  }

  /** One partition that is out of reach holds all others back. */
  get connection(): ConsumerStatus {
    const errors = this.#partitions.map(({ feed }) => feed && feedError(this.#cluster, feed));
    const error = this.#lookUpError ?? errors.find(Boolean);
    if (this.#partitions.length === 0) return { state: "connecting", error };
    return { state: error === undefined ? "running" : "disconnected", error };
  }

  /** Once `reading` is closed, the next wait or transaction throws. */
  async run(): Promise<void> {
    await this.#cluster.contact(this.reading.signal);
    await this.#transactions.notes.load("all", this.reading);
    await this.#transactions.storeStarts(this.reading, () => this.started.resolve());
    let state: State = "looking-up";
    for (;;) state = await this.#enter(state);
  }

  abort(): void {
    this.#applying.close();
  }

  async leave(): Promise<void> {
    await this.#mirror.sending;
  }

  #enter(state: State): Promise<State> {
    switch (state) {
      case "looking-up":
        return this.#lookUp();
      case "loading-positions":
        return this.#loadPositions();
      case "leading":
        return this.#lead();
      case "standing-by":
        return this.#standBy();
    }
  }

  async #lookUp(): Promise<State> {
    const { topics } = this.#options;
    const { signal } = this.reading;
    try {
      await this.#cluster.refresh([...new Set(topics)], signal);
      if (topics.some((topic) => isAwaited(this.#cluster, topic))) this.started.resolve();
      const isStart = this.#partitions.length === 0;
      this.#partitions = await findPartitions(this.#cluster, this.#options, { signal, isStart });
      await this.#loadNotes();
      this.#lookUpError = undefined;
      return "loading-positions";
    } catch (error) {
      this.#lookUpError = CodedError.from(error);
      if (!isTemporary(error)) throw error;
      await this.reading.sleep(STANDBY_MS);
      return "looking-up";
    }
  }

  async #loadPositions(): Promise<State> {
    if ((await this.#transact(this.#partitions)) === "failed") return "loading-positions";
    for (const { lostPosition, stored } of this.#partitions) lostPosition?.onFirstRead(stored);
    this.#onFullCheck();
    return "leading";
  }

  async #lead(): Promise<State> {
    const scope = new Scope("projection", this.#cluster.environment.timers, this.reading);
    try {
      const merged = new MergedRecords(this.#cluster, scope, this.#options, this.#partitions);
      for (const { key, feed } of this.#partitions) {
        if (feed !== undefined) feed.compactedTo = this.#transactions.notes.compactedToOf(key);
      }
      // The start is over once the group has the stored offsets, so that `waitForGroup` sees those.
      this.#updateGroup();
      await scope.waitFor(this.#mirror.sending, CHECK_INTERVAL_MS);
      scope.check();
      this.started.resolve();
      await this.#applyUntilOvertaken(merged);
    } finally {
      scope.close();
      for (const partition of this.#partitions) partition.feed = undefined;
    }
    return "standing-by";
  }

  async #standBy(): Promise<State> {
    await this.reading.sleep(STANDBY_MS);
    if (hasTopicChanged(this.#cluster, this.#partitions)) return "looking-up";
    if ((await this.#transact(this.#partitions)) !== "applied") return "standing-by";
    await this.#loadNotes();
    return (await this.#transact(this.#partitions)) === "applied" ? "leading" : "standing-by";
  }

  #loadNotes(): Promise<void> {
    const keys = this.#partitions.map(({ key }) => key);
    return this.#transactions.notes.load(keys, this.reading);
  }

  /** Returns when something else has moved a position, or a topic has changed. */
  async #applyUntilOvertaken(merged: MergedRecords<Key, Value>): Promise<void> {
    const compared = new ComparedPositions(this.#partitions);
    const needsAllKeys = !takesSomeKeys(this.#options.store);
    const yielder = new EventLoopYielder(this.#cluster.environment, async () => {});
    while (!hasTopicChanged(this.#cluster, this.#partitions)) {
      const changed = merged.queue.changed();
      const batch = merged.next(this.#retries.max);
      // A refusal is judged only when all records before it are applied.
      const refused = batch === undefined ? merged.refusedFeeds() : [];
      const isFullCheck = refused.length > 0 || this.#nowMs() >= this.#fullCheckAtMs;
      if (batch === undefined && !isFullCheck) {
        // Waking up now and then lets the merge log a long wait.
        await this.reading.waitFor(changed, STANDBY_MS);
        merged.queue.wake();
        continue;
      }
      const moving = new Set(batch?.ends.keys());
      const partitions = isFullCheck || needsAllKeys ? this.#partitions : compared.choose(moving);
      const outcome = await this.#transact(partitions, batch);
      if (outcome === "failed") continue;
      if (outcome === "moved") {
        // Standing by begins with all positions known, or it would take a round longer.
        if (partitions.length < this.#partitions.length) await this.#transact(this.#partitions);
        return;
      }
      compared.onApplied(moving);
      if (batch !== undefined) merged.onApplied(batch);
      if (isFullCheck) this.#onFullCheck();
      for (const feed of refused) merged.skipDeleted(feed);
      this.#updateGroup();
      if (yielder.isDue) await yielder.yield();
    }
  }

  /**
   * Reads the stored positions of `partitions`, and applies the batch if they are as expected. After
   * a failure it waits for the backoff.
   */
  async #transact(
    partitions: readonly OrderedPartition[],
    batch?: MergedBatch<Key, Value>,
  ): Promise<Outcome> {
    this.reading.check();
    const endOf = (each: OrderedPartition): number => batch?.ends.get(each) ?? each.stored;
    const step = {
      moves: partitions.map((each) => {
        const { key, origin, stored: from, feed } = each;
        return { key, origin, from, end: endOf(each), feed };
      }),
      records: batch?.records ?? [],
      end: this.#partitions.reduce((sum, each) => sum + endOf(each), 0),
      signal: this.#applying.signal,
    };
    const outcome = await this.#transactions.attempt(step, this.#retries);
    if (outcome.kind === "failed") {
      if (!step.signal.aborted) this.started.resolve();
      await this.reading.sleep(outcome.delayMs);
    } else {
      for (const [at, each] of partitions.entries()) each.stored = outcome.offsets[at] ?? 0;
    }
    return outcome.kind;
  }

  #onFullCheck(): void {
    this.#fullCheckAtMs = this.#nowMs() + CHECK_INTERVAL_MS;
    this.#mirror.forgetSent();
  }

  #updateGroup(): void {
    this.#mirror.update(
      this.#partitions.map(({ key, stored, skippedTo }) => {
        const offset = stored === 0 ? skippedTo : stored;
        return { ...key, offset, ...this.#transactions.notes.metadataOf(key) };
      }),
    );
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
