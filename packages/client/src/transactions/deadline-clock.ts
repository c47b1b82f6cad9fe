import type { Cluster } from "../connection/cluster.ts";

/** The cluster's time for deadlines, which a wrong clock of this machine must not bring forward. */
export class DeadlineClock {
  readonly #cluster: Cluster;
  /** The cluster's time less the monotonic time, at the last check. */
  #baseMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** The time from which a deadline counts. A clock that was set back since a check is ignored. */
  nowMs(): number {
    const { time, environment } = this.#cluster;
    return Math.ceil(Math.max(time.nowMs(), this.#baseMs + environment.clock.monotonicMs()));
  }

  /** The time by which deadlines pass. Undefined if the clock has jumped, and no broker responds. */
  async checkedNowMs(): Promise<number | undefined> {
    const { time, environment } = this.#cluster;
    await time.check();
    if (!time.isChecked) return undefined;
    const nowMs = Math.floor(time.nowMs());
    this.#baseMs = nowMs - environment.clock.monotonicMs();
    return nowMs;
  }
}
