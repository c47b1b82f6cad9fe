import type { Timer } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets } from "../connection/list-offsets.ts";
import type { Scope } from "../runtime/scope.ts";
import { type Feed, lacksRoom } from "./feed.ts";
import type { FetchStream } from "./fetch-stream.ts";

interface BacklogWatchOptions {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly feeds: ReadonlySet<Feed>;
  readonly streams: ReadonlyMap<number, FetchStream>;
}

const TICK_MS = 1_000;
/** A leader confirms each end with its followers, so many partitions are asked about less often. */
const MS_PER_QUERY = 10;

/**
 * Looks after the partitions that a consumer reads slowly or not at all. It shrinks their shares of
 * the fetch buffer, and asks where they end, because they get no pushes that would tell the lag.
 */
export class BacklogWatch {
  readonly #options: BacklogWatchOptions;
  /** The feeds whose leader has not answered yet. */
  readonly #asked = new Set<Feed>();
  #timer: Timer | undefined;
  #nextQueryMs = Number.NEGATIVE_INFINITY;

  constructor(options: BacklogWatchOptions) {
    this.#options = options;
    options.scope.onClose(() => this.#timer?.cancel());
  }

  /** Watches until there are no feeds. */
  start(): void {
    if (this.#options.scope.isClosed) return;
    this.#timer ??= this.#options.cluster.environment.timers.after(TICK_MS, () => this.#tick());
  }

  #tick(): void {
    const { cluster, feeds, streams } = this.#options;
    this.#timer = undefined;
    if (feeds.size > 0) this.start();
    for (const { buffer } of streams.values()) buffer.tick();
    const nowMs = cluster.environment.clock.monotonicMs();
    if (nowMs < this.#nextQueryMs) return;
    // One call for each leader, so that a broker which is down does not hide the other ends.
    const byLeader = new Map<number, Feed[]>();
    for (const feed of feeds) {
      const isStale = feed.state === "paused" || lacksRoom(feed);
      if (!isStale || nowMs - feed.lastPushMs < TICK_MS / 2 || this.#asked.has(feed)) continue;
      const brokerId = cluster.cache.leader(feed.topic, feed.partition)?.brokerId ?? -1;
      byLeader.getOrInsert(brokerId, []).push(feed);
      this.#nextQueryMs = Math.max(this.#nextQueryMs, nowMs) + MS_PER_QUERY;
    }
    for (const some of byLeader.values()) void this.#askForEnds(some, nowMs);
  }

  async #askForEnds(feeds: readonly Feed[], askedMs: number): Promise<void> {
    const { cluster, scope } = this.#options;
    for (const feed of feeds) this.#asked.add(feed);
    const at = "latest" as const;
    const queries = feeds.map(({ topic, partition }) => ({ topic, partition, at }));
    // After a failure the lag stays as it was, and the next tick asks again.
    const ends = await listOffsets(cluster, queries, scope.signal).catch(() => []);
    for (const [index, feed] of feeds.entries()) {
      this.#asked.delete(feed);
      if (feed.lastPushMs < askedMs) feed.highWatermark = ends[index]?.offset ?? feed.highWatermark;
    }
  }
}
