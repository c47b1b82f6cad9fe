import { CodedError, deferred } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { isTemporary } from "../connection/retry-until.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { Feed } from "../fetch/feed.ts";
import { type ConsumerStatus, feedError } from "../groups/consumer-status.ts";
import { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import { wholeTopic } from "../replay/newest-topic.ts";
import { Scope } from "../runtime/scope.ts";
import { CHECK_INTERVAL_MS, UNKNOWN } from "./core/partition-state.ts";
import type { RetryState } from "./core/retry-state.ts";
import { GroupMirror } from "./group-mirror.ts";
import { type MergedBatch, MergedRecords } from "./merged-records.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import type { ProjectionLoop } from "./projection-loop.ts";
import { warnIfBehindGroup } from "./projection-warnings.ts";
import { StoreTransactions } from "./store-transactions.ts";

interface Position {
  readonly key: PositionKey;
  readonly origin: string;
  /** Of the topic, when it was looked up. */
  readonly partitionCount: number;
  /** The group's offset at that time. */
  readonly committed: number;
  /** The offset that the store had last. */
  stored: number;
  /** Set while this instance leads. */
  feed?: Feed | undefined;
}

/** An instance takes over once the stored positions have stood still for this long. */
const STANDBY_MS = 1_000;

/**
 * Applies all partitions in time order. Instances join no group, and only the store decides between
 * them: a transaction applies its records only if every position is as expected. An instance that
 * finds one moved stands by. On a quiet topic all of them read, and the first to get the lock
 * leads.
 */
export class OrderedLoop<Key, Value> implements ProjectionLoop {
  readonly started = deferred<void>();
  readonly reading: Scope;
  readonly #applying: Scope;
  readonly #cluster: Cluster;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #transactions: StoreTransactions<Key, Value>;
  readonly #retries: RetryState;
  readonly #mirror: GroupMirror;
  /** By name, so that instances with another order of `topics` lock them in the same order. */
  #positions: readonly Position[] = [];
  #lookUpError: CodedError | undefined;

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    this.reading = new Scope("projection", cluster.environment.timers, scope);
    this.#applying = new Scope("projection", cluster.environment.timers, scope);
    this.#cluster = cluster;
    this.#options = options;
    this.#transactions = new StoreTransactions(cluster, scope, options);
    this.#retries = this.#transactions.newRetries();
    this.#mirror = new GroupMirror(cluster, options.group, scope.signal);
  }

  get retried(): Error | undefined {
    return this.#retries.error;
  }

  /** One partition that is out of reach holds all others back. */
  get connection(): ConsumerStatus {
    const errors = this.#positions.map(({ feed }) => feed && feedError(this.#cluster, feed));
    const error = this.#lookUpError ?? errors.find(Boolean);
    if (this.#positions.length === 0) return { state: "connecting", error };
    return { state: error === undefined ? "running" : "disconnected", error };
  }

  async run(): Promise<void> {
    const { logger, timers } = this.#cluster.environment;
    await this.#cluster.contact(this.reading.signal);
    for (;;) {
      const isFirst = this.#positions.length === 0;
      if (isFirst || this.#isOutdated()) {
        while (!(await this.#lookUp())) await this.reading.sleep(STANDBY_MS);
        while ((await this.#attempt()) === "failed");
      }
      for (const { key, committed, stored } of isFirst ? this.#positions : []) {
        warnIfBehindGroup(logger, key, committed, stored);
      }
      const leading = new Scope("projection", timers, this.reading);
      await this.#lead(leading).finally(() => leading.close());
      for (const position of this.#positions) position.feed = undefined;
      do await this.reading.sleep(STANDBY_MS);
      while (!this.#isOutdated() && (await this.#attempt()) !== "applied");
    }
  }

  abort(): void {
    this.#applying.close();
  }

  async leave(): Promise<void> {
    await this.#mirror.sending;
  }

  /** Finds the partitions. Returns false while a topic is missing or the brokers are down. */
  async #lookUp(): Promise<boolean> {
    const [cluster, { group }, { signal }] = [this.#cluster, this.#options, this.reading];
    const topics = [...new Set(this.#options.topics)].toSorted();
    try {
      await cluster.refresh(topics, signal);
      const isAwaited = (topic: string): boolean =>
        cluster.cache.topic(topic)?.isRestoring ??
        cluster.cache.topicError(topic)?.retriable ??
        true;
      if (topics.some(isAwaited)) this.started.resolve();
      const known = await Promise.all(topics.map((topic) => wholeTopic(cluster, topic, signal)));
      const found = known.flatMap(({ name: topic, origin, leaders }) =>
        leaders.map((_leader, partition) => {
          return { key: { group, topic, partition }, origin, partitionCount: leaders.length };
        }),
      );
      const partitions = found.map(({ key }) => key);
      const { committed } = await fetchStored(cluster, group, { partitions, signal });
      this.#positions = found.map((each) => {
        return { ...each, committed: committed.get(partitionName(each.key)) ?? 0, stored: UNKNOWN };
      });
      this.#lookUpError = undefined;
    } catch (error) {
      this.#lookUpError = CodedError.from(error);
      if (!isTemporary(error)) throw error;
    }
    return this.#lookUpError === undefined;
  }

  /** Whether a topic has been deleted, created again or given more partitions since the lookup. */
  #isOutdated(): boolean {
    return this.#positions.some(({ key, origin, partitionCount, feed }) => {
      const known = this.#cluster.cache.topic(key.topic);
      if (known?.origin !== origin || known.leaders.length > partitionCount) return true;
      if ((feed?.partitionCount ?? 0) <= partitionCount) return false;
      this.#cluster.refreshIfOld(known, this.#nowMs(), 0);
      return true;
    });
  }

  /** Applies records until something else moves a position, or a topic changes. */
  async #lead(scope: Scope): Promise<void> {
    const merged = new MergedRecords(this.#cluster, scope, this.#options);
    const rankOf = ({ key }: Position): number => this.#options.topics.indexOf(key.topic);
    for (const position of this.#positions.toSorted((a, b) => rankOf(a) - rankOf(b)))
      position.feed = merged.add(position);
    const yielder = new EventLoopYielder(this.#cluster.environment, async () => {});
    this.#commitToGroup();
    await scope.waitFor(this.#mirror.sending, CHECK_INTERVAL_MS);
    scope.check();
    this.started.resolve();
    for (let checkAtMs = this.#nowMs() + CHECK_INTERVAL_MS; !this.#isOutdated(); ) {
      const changed = merged.queue.changed();
      const batch = merged.peek(this.#retries.max);
      if (batch.isEmpty && this.#nowMs() < checkAtMs) {
        await scope.waitFor(changed, STANDBY_MS).then(() => merged.queue.wake());
        continue;
      }
      const outcome = await this.#attempt(batch);
      if (outcome === "failed") continue;
      if (outcome === "moved") return;
      this.#commitToGroup();
      batch.pass();
      checkAtMs = this.#nowMs() + CHECK_INTERVAL_MS;
      if (yielder.isDue) await yielder.yield();
    }
  }

  /** Reads the stored positions, or applies a batch. After a failure it waits for the backoff. */
  async #attempt(batch?: MergedBatch<Key, Value>): Promise<"applied" | "moved" | "failed"> {
    this.reading.check();
    const moves = this.#positions.map(({ key, origin, stored, feed }) => {
      return { key, origin, from: stored, end: batch?.ends.get(feed) ?? stored };
    });
    const end = moves.reduce((sum, move) => sum + move.end, 0);
    const step = { moves, records: batch?.records ?? [], end, signal: this.#applying.signal };
    const outcome = await this.#transactions.attempt(step, this.#retries);
    if (outcome.kind === "failed") {
      if (!step.signal.aborted) this.started.resolve();
      await this.reading.sleep(outcome.delayMs);
    } else {
      for (const [at, each] of this.#positions.entries()) each.stored = outcome.offsets[at] ?? 0;
    }
    return outcome.kind;
  }

  #commitToGroup(): void {
    this.#mirror.set(this.#positions.map(({ key, stored }) => ({ ...key, offset: stored })));
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
