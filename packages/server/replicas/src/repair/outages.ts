interface Outage {
  readonly startMs: number;
  /** Since when the broker or replica works again; undefined while it is out. */
  backMs: number | undefined;
  /** An operator asked for its replacement without the grace period; see `giveUp`. */
  isGivenUp: boolean;
}

/**
 * Times the outages of brokers or of replicas, each named by a `Key`. The controller replaces what
 * has been out for longer than a grace period.
 *
 * A short return does not end an outage. Otherwise a broker in a crash loop would restart its grace
 * period again and again, and never be replaced.
 */
export class Outages<Key> {
  readonly #outages = new Map<Key, Outage>();
  readonly #recoveryMs: number;
  #nowMs = 0;

  /** An outage ends after `recoveryMs` without another failure. */
  constructor(recoveryMs: number) {
    this.#recoveryMs = recoveryMs;
  }

  /** `out` has all keys that are out now; every other key counts as working. */
  update(out: ReadonlySet<Key>, nowMs: number): void {
    this.#nowMs = nowMs;
    for (const [key, outage] of this.#outages) {
      if (out.has(key)) continue;
      outage.backMs ??= nowMs;
      outage.isGivenUp = false;
      if (nowMs - outage.backMs >= this.#recoveryMs) this.#outages.delete(key);
    }
    for (const key of out) {
      const outage = this.#outages.get(key) ?? { startMs: nowMs, isGivenUp: false };
      this.#outages.set(key, { ...outage, backMs: undefined });
    }
  }

  /** Length of the outage so far; undefined while the broker or replica works. */
  lengthMs(key: Key): number | undefined {
    const outage = this.#outages.get(key);
    if (outage === undefined || outage.backMs !== undefined) return undefined;
    return this.#nowMs - outage.startMs;
  }

  /** Marks all that is out now to be replaced at once. A key loses the mark when it works again. */
  giveUp(): void {
    for (const outage of this.#outages.values()) outage.isGivenUp = outage.backMs === undefined;
  }

  isGivenUp(key: Key): boolean {
    return this.#outages.get(key)?.isGivenUp === true;
  }
}
