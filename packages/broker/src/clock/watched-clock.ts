import type { ClockBackup } from "@stratalog/archive";
import type { BrokerId, Clock, Downtime } from "@stratalog/base";
import { ClockHistory, type PastClock } from "./clock-history.ts";

/** What a broker's wall clock shows, and how it was set before. */
export interface ClockReport {
  readonly wallMs: number;
  readonly own: readonly PastClock[];
}

/** What a clock hands on to the broker's next run. */
export interface SavedClock extends ClockReport {
  readonly peers: readonly PastClock[];
  readonly uptime: readonly PastClock[];
}

/** A smaller change of the wall clock is ignored until it has added up to this. */
const JUMP_MS_MIN = 100;
/** The clocks of two brokers count as equal if they differ by less. */
const SKEW_MS_MIN = 1_000;
/**
 * A clock is left out only if it is this far short of a timestamp. Its saved reading may be stale,
 * and a clock that is a little behind still shows that another has booted years ahead.
 */
const REACH_MARGIN_MS = 86_400_000;
/** A clock keeps its vote for this long after it was set forward, or its broker last reported. */
const VOTE_MS = 300_000;

/**
 * A clock that remembers how it and the other brokers' clocks have been set. It looks for a jump at
 * every reading, so no timestamp comes from a setting that it does not know.
 */
export class WatchedClock implements Clock {
  onJump: ((movedMs: number) => void) | undefined;
  readonly isSetOnPurpose: boolean;
  readonly #source: Clock;
  readonly #own = new ClockHistory();
  /** Never passed on: a report that went round in circles would gain an error at each hop. */
  readonly #peers = new ClockHistory();
  /** Both of the above, as if they had stood still while this broker was down. */
  readonly #uptime = new ClockHistory();
  /** Each peer's wall clock minus this monotonic clock, as last reported. */
  readonly #votes = new Map<BrokerId, { readonly offsetMs: number; readonly untilMs: number }>();
  readonly #startedMs: number;
  /** The wall clock minus the monotonic clock. */
  #offsetMs: number;

  constructor(source: Clock) {
    this.#source = source;
    this.#startedMs = source.monotonicMs();
    this.isSetOnPurpose = source.isSetOnPurpose === true;
    this.#offsetMs = source.wallMs() - source.monotonicMs();
  }

  monotonicMs(): number {
    return this.#source.monotonicMs();
  }

  wallMs(): number {
    // Two readings enclose the wall clock's, so that a pause of the process is no jump.
    const beforeMs = this.monotonicMs();
    const wallMs = this.#source.wallMs();
    const afterMs = this.monotonicMs();
    const impliedMs = wallMs - this.#offsetMs;
    if (impliedMs < beforeMs - JUMP_MS_MIN || impliedMs > afterMs + JUMP_MS_MIN) {
      const past = { wallMs: afterMs + this.#offsetMs, agoMs: 0, spreadMs: 0 };
      this.#remember(this.#own, past, afterMs);
      this.#offsetMs = wallMs - afterMs;
      this.onJump?.(Math.round(impliedMs - afterMs));
    }
    return wallMs;
  }

  slowestWallMs(windowMs: number, downtime: Downtime, earliestMs = -Infinity): number {
    const [wallMs, nowMs] = [this.wallMs(), this.monotonicMs()];
    if (this.isSetOnPurpose && downtime === "counted") return wallMs;
    const histories = downtime === "counted" ? [this.#own, this.#peers] : [this.#uptime];
    const reachedMs = earliestMs - REACH_MARGIN_MS;
    return Math.min(wallMs, ...histories.map((each) => each.slowestMs(windowMs, reachedMs, nowMs)));
  }

  agreedWallMs(): number {
    const [wallMs, nowMs] = [this.wallMs(), this.monotonicMs()];
    if (this.isSetOnPurpose) return wallMs;
    const votes = [wallMs];
    for (const [peer, { offsetMs, untilMs }] of this.#votes) {
      if (untilMs < nowMs) this.#votes.delete(peer);
      else votes.push(Math.floor(nowMs + offsetMs));
    }
    // This clock as it was before a recent jump breaks a tie, and stands in for missing peers. A
    // broker may have started with a wrong clock, so at first a tie goes to the slower side.
    const isNew = nowMs - this.#startedMs < VOTE_MS;
    if (votes.length === 1 || (votes.length % 2 === 0 && !isNew)) {
      votes.push(Math.min(wallMs, this.#own.slowestMs(VOTE_MS, -Infinity, nowMs)));
    }
    const medianMs = votes.toSorted((a, b) => a - b)[(votes.length - 1) >> 1] ?? wallMs;
    return Math.abs(medianMs - wallMs) < SKEW_MS_MIN ? wallMs : medianMs;
  }

  /** Counts a peer's clock towards the agreed time. It was read since the monotonic `askedMs`. */
  countVote(peer: BrokerId, wallMs: number, askedMs: number): void {
    const nowMs = this.monotonicMs();
    // A slow answer must not look like a different clock.
    const offsetMs = Math.min(Math.max(this.wallMs() - nowMs, wallMs - nowMs), wallMs - askedMs);
    this.#votes.set(peer, { offsetMs, untilMs: nowMs + VOTE_MS });
  }

  report(): ClockReport {
    return { wallMs: this.wallMs(), own: this.#own.list(this.monotonicMs()) };
  }

  /**
   * Takes another broker's report, which was requested at the monotonic time `askedMs`. Its clock
   * counts as in use for `validMs`. Returns how far that clock is behind this one, at least.
   */
  hear({ wallMs, own }: ClockReport, askedMs: number, validMs: number): number {
    const ownMs = this.wallMs() - (this.monotonicMs() - askedMs);
    for (const past of [...own, { wallMs, agoMs: -validMs, spreadMs: 0 }]) {
      if (ownMs - past.wallMs >= SKEW_MS_MIN) this.#remember(this.#peers, past, askedMs);
    }
    return Math.round(ownMs - wallMs);
  }

  /**
   * All clocks that this broker knows of. They are measured by the fastest one in use, because a
   * restore would take the lag of any other for downtime.
   */
  knownClocks(): ClockBackup {
    const [ownMs, nowMs] = [this.wallMs(), this.monotonicMs()];
    if (this.isSetOnPurpose) return { wallMs: ownMs, clocks: [] };
    const votes = [...this.#votes.values()].filter(({ untilMs }) => untilMs >= nowMs);
    const readings = [ownMs, ...votes.map(({ offsetMs }) => Math.floor(nowMs + offsetMs))];
    const fastestMs = Math.max(...readings);
    const inUse = readings.map((wallMs) => ({ wallMs, agoMs: 0, spreadMs: 0 }));
    const all = [...inUse, ...this.#own.list(nowMs), ...this.#peers.list(nowMs)];
    const clocks = all.map(({ wallMs, agoMs, spreadMs }) => ({
      behindMs: fastestMs - wallMs,
      spreadMs,
      untilMs: fastestMs - agoMs,
    }));
    return { wallMs: fastestMs, clocks };
  }

  save(): SavedClock {
    const [report, nowMs] = [this.report(), this.monotonicMs()];
    return { ...report, peers: this.#peers.list(nowMs), uptime: this.#uptime.list(nowMs) };
  }

  /** A clock that was set forward while the broker was down looks like a longer downtime. */
  restore(saved: SavedClock): void {
    const downMs = Math.max(0, this.wallMs() - saved.wallMs);
    const nowMs = this.monotonicMs();
    const last = { wallMs: saved.wallMs, agoMs: 0, spreadMs: 0 };
    for (const past of [...saved.own, last]) this.#own.add(past, nowMs - downMs);
    for (const past of saved.peers) this.#peers.add(past, nowMs - downMs);
    for (const past of [...saved.uptime, last]) this.#uptime.add(past, nowMs);
  }

  #remember(history: ClockHistory, past: PastClock, monotonicMs: number): void {
    history.add(past, monotonicMs);
    this.#uptime.add(past, monotonicMs);
  }
}
