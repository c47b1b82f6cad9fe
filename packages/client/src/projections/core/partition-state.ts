/** The stored offset before it has been read. */
export const UNKNOWN = -1;
/** How long a stored position goes unread while no records arrive. */
export const CHECK_INTERVAL_MS = 5_000;

/** Where a member is with one of its partitions. */
export class PartitionState {
  /**
   * - "unchecked": paused until its stored position has been read, which is tried at `dueAtMs`.
   * - "reading": its next batch continues at `stored`. Without one, it is checked at `dueAtMs`.
   * - "backing-off": paused after a failed batch, and read again from `stored` at `dueAtMs`.
   */
  phase: "unchecked" | "reading" | "backing-off" = "unchecked";
  dueAtMs = -Infinity;
  /** The offset that the store had last. */
  stored = UNKNOWN;

  /** Whether it was just assigned, and nothing has been tried yet. */
  get isNew(): boolean {
    return this.dueAtMs === -Infinity;
  }

  readFrom(stored: number, nowMs: number): void {
    this.phase = "reading";
    this.stored = stored;
    this.dueAtMs = nowMs + CHECK_INTERVAL_MS;
  }

  onFailed(what: "check" | "batch", retryAtMs: number): void {
    this.phase = what === "check" ? "unchecked" : "backing-off";
    this.dueAtMs = retryAtMs;
  }
}
