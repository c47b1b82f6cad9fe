/** The stored offset before it has been read. */
export const UNKNOWN = -1;
/** How long a stored position goes unread while no records arrive. */
export const CHECK_INTERVAL_MS = 5_000;

/** Where a member is with one of its partitions. */
export class PartitionState {
  /**
   * - "new": just assigned, and paused until its stored position has been read.
   * - "unchecked": paused because that position could not be read, which is tried again at `dueAtMs`.
   * - "reading": its next batch continues at `stored`. Without one, it is checked at `dueAtMs`.
   * - "backing-off": a batch has failed, and the records from `stored` on are tried at `dueAtMs`.
   */
  phase: "new" | "unchecked" | "reading" | "backing-off" = "new";
  dueAtMs = 0;
  /** The offset that the store had last. */
  stored = UNKNOWN;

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
