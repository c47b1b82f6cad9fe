import type { Timer } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { LostStreams } from "../connection/lost-streams.ts";
import type { Scope } from "../runtime/scope.ts";
import { type Feed, lacksRoom, subscriptionOf } from "./feed.ts";
import { noteHeldUp } from "./held-up-feeds.ts";

interface SilenceWatchOptions {
  readonly cluster: Cluster;
  readonly scope: Scope;
  readonly feeds: ReadonlySet<Feed>;
  /** The metadata of these silent feeds has been refreshed. */
  readonly onRefreshed: (feeds: readonly Feed[]) => void;
}

/** A broker that pushes nothing for this long may no longer lead. */
const SILENT_MS = 2_000;
const PING_TIMEOUT_MS = 500;
/** The longest pause between refreshes. They never stop, because a proxy answers pings itself. */
const PAUSE_MS_MAX = 30_000;

/**
 * Refreshes the metadata of feeds that get no pushes. A broker that is alive tells its readers when
 * it stops leading, so the refreshes become rarer while the brokers respond to pings. The watch
 * also has silent streams tested, because one can die behind a proxy while its broker still leads.
 */
export class SilenceWatch {
  readonly #options: SilenceWatchOptions;
  readonly #lost: LostStreams;
  #timer: Timer | undefined;
  #pauseMs = SILENT_MS;
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(options: SilenceWatchOptions) {
    this.#options = options;
    this.#lost = new LostStreams(options.cluster);
    options.scope.onClose(() => this.#timer?.cancel());
  }

  /** Watches until there are no feeds. */
  start(): void {
    this.#timer ??= this.#options.cluster.environment.timers.after(SILENT_MS, () => {
      this.#timer = undefined;
      this.#check().catch(() => this.#resetPause());
    });
  }

  async #check(): Promise<void> {
    const { cluster, scope, feeds, onRefreshed } = this.#options;
    if (scope.isClosed || feeds.size === 0) return;
    this.start();
    noteHeldUp(feeds, cluster.waits);
    const nowMs = cluster.environment.clock.monotonicMs();
    const silent = [...feeds].filter(
      ({ state, lastPushMs }) => state === "subscribed" && nowMs - lastPushMs >= SILENT_MS,
    );
    if (silent.length === 0) return this.#resetPause();
    noteSilentStreams(silent, this.#lost);
    if (nowMs >= this.#dueMs) {
      this.#dueMs = nowMs + this.#pauseMs;
      this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    } else if ((await this.#areAlive(silent)) || scope.isClosed) return;
    await cluster.refresh([...new Set(silent.map(({ topic }) => topic))], scope.signal);
    onRefreshed(silent);
  }

  async #areAlive(feeds: readonly Feed[]): Promise<boolean> {
    const unconfirmed = new Set(feeds.map(({ stream }) => stream));
    const pings = Array.from(unconfirmed, async (stream) => {
      if (await stream?.ping()) unconfirmed.delete(stream);
    });
    await this.#options.scope.waitFor(Promise.all(pings), PING_TIMEOUT_MS);
    return unconfirmed.size === 0;
  }

  #resetPause(): void {
    this.#pauseMs = SILENT_MS;
    this.#dueMs = Number.NEGATIVE_INFINITY;
  }
}

/** A broker answers no subscription without credit, so only feeds with room can test a stream. */
function noteSilentStreams(silent: readonly Feed[], lost: LostStreams): void {
  const byStream = new Map<Feed["stream"], Feed>();
  for (const feed of silent) if (!lacksRoom(feed)) byStream.set(feed.stream, feed);
  for (const [stream, feed] of byStream) {
    // At the partition's end, the broker has nothing to read.
    const offset = Math.max(feed.position, feed.highWatermark);
    const isLost = (silentMs: number): boolean => lost.check(feed.brokerId, silentMs);
    stream?.noteSilence(SILENT_MS, { ...subscriptionOf(feed, undefined), offset }, isLost);
  }
}
