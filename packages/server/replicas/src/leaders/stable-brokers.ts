import type { BrokerId } from "@stratalog/base";

/**
 * Another broker as this one sees it. ready: it may lead. resting: it is fenced, full or drained.
 * lost: it is not connected, and has not announced a stop.
 */
export interface BrokerReadiness {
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

/** A broker's losses are forgotten once it has been ready for this many times `stableAfterMs`. */
const FORGET_TIMES = 20;
/** The wait of `stableAfterMs` is doubled at most this often. */
const DOUBLINGS_MAX = 5;

/**
 * Tracks which brokers are stable: ready for long enough to get leaderships back. That takes
 * `stableAfterMs`, doubled for each loss of the broker after its first. A broker that crashes under
 * its load again and again would otherwise interrupt its partitions every time.
 */
export class StableBrokers {
  readonly #stableAfterMs: number;
  #watched: ReadonlyMap<BrokerId, Watched> = new Map();

  constructor(stableAfterMs: number) {
    this.#stableAfterMs = stableAfterMs;
  }

  /** Takes the present state of all other brokers. */
  observe(brokers: Iterable<BrokerReadiness>, nowMs: number): void {
    const watched = new Map<BrokerId, Watched>();
    for (const broker of brokers) {
      watched.set(broker.brokerId, this.#next(this.#watched.get(broker.brokerId), broker, nowMs));
    }
    this.#watched = watched;
  }

  /** Since when a broker is ready without interruption; undefined while it is not stable. */
  stableSinceMs(broker: BrokerId, nowMs: number): number | undefined {
    const { readySinceMs, lossCount = 0 } = this.#watched.get(broker) ?? {};
    if (readySinceMs === undefined) return undefined;
    const doublings = Math.min(Math.max(0, lossCount - 1), DOUBLINGS_MAX);
    return nowMs - readySinceMs >= this.#stableAfterMs * 2 ** doublings ? readySinceMs : undefined;
  }

  #next(
    before: Watched | undefined,
    { incarnation, state }: BrokerReadiness,
    nowMs: number,
  ): Watched {
    const wasReady = before?.readySinceMs !== undefined;
    const lossCount = (before?.lossCount ?? 0) + (wasReady && state === "lost" ? 1 : 0);
    if (state !== "ready") return { incarnation, readySinceMs: undefined, lossCount };
    const isSameStart = before?.incarnation === incarnation;
    const readySinceMs = (isSameStart ? before.readySinceMs : undefined) ?? nowMs;
    const isLongReady = nowMs - readySinceMs >= FORGET_TIMES * this.#stableAfterMs;
    return { incarnation, readySinceMs, lossCount: isLongReady ? 0 : lossCount };
  }
}
