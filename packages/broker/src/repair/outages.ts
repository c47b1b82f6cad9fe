interface Outage {
  readonly startMs: number;
  /** Since when it works again; undefined while it is out. */
  backMs: number | undefined;
  isGivenUp: boolean;
}

/**
 * For how long each of some things has been out. A short return does not end an outage: a broker in
 * a crash loop would never count as lost. Created by `HealthWatch`.
 */
export class Outages<Key> {
  readonly #outages = new Map<Key, Outage>();
  readonly #recoveryMs: number;
  #nowMs = 0;

  /** An outage ends after `recoveryMs` without another failure. */
  constructor(recoveryMs: number) {
    this.#recoveryMs = recoveryMs;
  }

  /** Sets everything that is out now. */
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

  /** Length of the outage so far; undefined while the thing works. */
  lengthMs(key: Key): number | undefined {
    const outage = this.#outages.get(key);
    if (outage === undefined || outage.backMs !== undefined) return undefined;
    return this.#nowMs - outage.startMs;
  }

  /** Ends the wait for everything that is out now, until it works again. */
  giveUp(): void {
    for (const outage of this.#outages.values()) outage.isGivenUp = outage.backMs === undefined;
  }

  isGivenUp(key: Key): boolean {
    return this.#outages.get(key)?.isGivenUp === true;
  }
}
