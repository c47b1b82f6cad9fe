import type { BrokerId } from "@stratalog/base";

/**
 * Another broker as this one sees it. ready: it may lead. resting: it is fenced, full or drained.
 * lost: it is not connected, and has not announced a stop.
 */
export interface BrokerSight {
  readonly brokerId: BrokerId;
  /** Differs at each start of the broker. */
  readonly incarnation: string;
  readonly state: "ready" | "resting" | "lost";
}

interface Watched {
  readonly incarnation: string;
  /** Undefined while the broker may not lead. */
  readonly readySinceMs: number | undefined;
  /** How often it went from ready to lost; see `FORGET_TIMES`. */
  readonly lossCount: number;
}

/** A broker's losses are forgotten once it has been ready for this many times `settleMs`. */
const FORGET_TIMES = 20;
/** The wait of `settleMs` is doubled at most this often. */
const DOUBLINGS_MAX = 5;

/**
 * Tracks which brokers are settled: ready for long enough to get leaderships back. That takes
 * `settleMs`, doubled for each loss of the broker after its first. A broker that crashes under its
 * load again and again would otherwise interrupt its partitions every time. A pure state machine,
 * created by `PreferredLeaders`.
 */
export class SettledBrokers {
  readonly #settleMs: number;
  #watched: ReadonlyMap<BrokerId, Watched> = new Map();

  constructor(settleMs: number) {
    this.#settleMs = settleMs;
  }

  /** Takes the present state of all other brokers. */
  observe(sights: Iterable<BrokerSight>, nowMs: number): void {
    const watched = new Map<BrokerId, Watched>();
    for (const sight of sights) {
      watched.set(sight.brokerId, this.#next(this.#watched.get(sight.brokerId), sight, nowMs));
    }
    this.#watched = watched;
  }

  /** Since when a broker is ready without interruption; undefined while it is not settled. */
  settledSinceMs(broker: BrokerId, nowMs: number): number | undefined {
    const { readySinceMs, lossCount = 0 } = this.#watched.get(broker) ?? {};
    if (readySinceMs === undefined) return undefined;
    const doublings = Math.min(Math.max(0, lossCount - 1), DOUBLINGS_MAX);
    return nowMs - readySinceMs >= this.#settleMs * 2 ** doublings ? readySinceMs : undefined;
  }

  #next(before: Watched | undefined, { incarnation, state }: BrokerSight, nowMs: number): Watched {
    const wasReady = before?.readySinceMs !== undefined;
    const lossCount = (before?.lossCount ?? 0) + (wasReady && state === "lost" ? 1 : 0);
    if (state !== "ready") return { incarnation, readySinceMs: undefined, lossCount };
    const isSameStart = before?.incarnation === incarnation;
    const readySinceMs = (isSameStart ? before.readySinceMs : undefined) ?? nowMs;
    const isLongReady = nowMs - readySinceMs >= FORGET_TIMES * this.#settleMs;
    return { incarnation, readySinceMs, lossCount: isLongReady ? 0 : lossCount };
  }
}
