import type { Timer } from "@stratalog/base";
import { type BackoffLimits, backoffMs } from "../connection/core/backoff.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { Feed } from "./feed.ts";
import type { FetchStream } from "./fetch-stream.ts";

interface FollowerRoutesOptions {
  readonly rack: string;
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly feeds: ReadonlySet<Feed>;
  /** Subscribes a feed at its leader again, and keeps the batches that it has fetched. */
  readonly reroute: (feed: Feed) => void;
}

const CHECK_MS = 1_000;
/** A follower sends a heartbeat every second. Counting checks allows for a blocked event loop. */
const SILENT_CHECKS_MAX = 4;
/** How long a feed stays with the leader after a follower has failed it. */
const RETURN_BACKOFF: BackoffLimits = { firstMs: 1_000, maxMs: 30_000, factor: 2 };
/** Trying a silent follower costs seconds, so the backoff begins at a later step. */
const SILENT_FAILURES_MIN = 5;

/**
 * Decides when the feeds of a client with a rack ask their leaders for a follower in that rack, and
 * takes them away from a follower that has gone silent.
 */
export class FollowerRoutes {
  readonly #options: FollowerRoutesOptions;
  /** Feeds that do not name their rack for now, with the time at which they do so again. */
  readonly #returnMs = new WeakMap<Feed, number>();
  #silences = new Map<FetchStream, { readonly messageCount: number; readonly checks: number }>();
  #timer: Timer | undefined;

  constructor(options: FollowerRoutesOptions) {
    this.#options = options;
    options.scope.onClose(() => this.#timer?.cancel());
  }

  /** The rack for a feed's next subscription. */
  rackFor(feed: Feed): string | undefined {
    const { rack, cluster } = this.#options;
    const obstacle = cluster.cache.rackObstacle(rack);
    if (obstacle !== undefined) {
      warnOnce(cluster.environment.logger, { option: "rack" }, `reading from leaders: ${obstacle}`);
    }
    this.#watch();
    return this.#returnMs.has(feed) ? undefined : rack;
  }

  /** Takes a feed back to its leader. After a first failure the leader may name a follower again. */
  leave(feed: Feed): void {
    const { clock, random } = this.#options.cluster.environment;
    const failures = feed.followerFailures++;
    if (failures > 0) {
      this.#returnMs.set(feed, clock.monotonicMs() + backoffMs(RETURN_BACKOFF, failures, random));
    }
    this.#options.reroute(feed);
  }

  #watch(): void {
    const { cluster, feeds } = this.#options;
    this.#timer ??= cluster.environment.timers.after(CHECK_MS, () => {
      this.#timer = undefined;
      if (feeds.size > 0) this.#watch();
      this.#leaveSilent();
      this.#returnToRack();
    });
  }

  #leaveSilent(): void {
    const before = this.#silences;
    this.#silences = new Map();
    for (const feed of this.#options.feeds) {
      if (feed.follower === undefined || feed.stream === undefined) continue;
      const { messageCount } = feed.stream;
      const last = before.get(feed.stream);
      const checks = last?.messageCount === messageCount ? last.checks + 1 : 0;
      this.#silences.set(feed.stream, { messageCount, checks });
      if (checks < SILENT_CHECKS_MAX) continue;
      feed.followerFailures = Math.max(feed.followerFailures, SILENT_FAILURES_MIN);
      this.leave(feed);
    }
  }

  #returnToRack(): void {
    const { cluster, feeds, reroute } = this.#options;
    const nowMs = cluster.environment.clock.monotonicMs();
    for (const feed of feeds) {
      if (nowMs < (this.#returnMs.get(feed) ?? Infinity)) continue;
      this.#returnMs.delete(feed);
      if (feed.state === "subscribed") reroute(feed);
    }
  }
}
