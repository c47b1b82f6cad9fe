/** A failure is believed for this long. */
const RETRY_MS = 30_000;
/** Binary data may begin like an id, each record with another. The registry is spared most. */
const FAILURES_MAX = 100;

/** Why an id has no decoder. */
export interface LookUpFailure {
  readonly problem: string;
  /** A look-up of any other id would fail too. */
  readonly isOutage: boolean;
}

/** Remembers failed look-ups, and stops all look-ups for a while after an outage or too many. */
export class RecentFailures {
  readonly #problems = new Map<number, string>();
  /** Why no schema is asked for at present. */
  #pause: string | undefined;
  #sinceMs = -Infinity;

  /** Why the registry should not be asked for this id now; undefined if it may be. */
  problemOf(id: number, nowMs: number): string | undefined {
    if (nowMs - this.#sinceMs >= RETRY_MS) {
      this.#problems.clear();
      this.#pause = undefined;
    }
    return this.#problems.get(id) ?? this.#pause;
  }

  add(id: number, { problem, isOutage }: LookUpFailure, nowMs: number): void {
    if (this.#problems.size === 0 || isOutage) this.#sinceMs = nowMs;
    this.#problems.set(id, problem);
    if (isOutage) this.#pause = problem;
    else if (this.#problems.size >= FAILURES_MAX) {
      this.#pause = `the schema registry is not asked for a while, after ${FAILURES_MAX} ids failed`;
    }
  }
}
