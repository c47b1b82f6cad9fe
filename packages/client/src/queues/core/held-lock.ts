/** The worker counts a tenth less than the broker, so that it stops first. */
const VALID_SHARE = 0.9;
/** Leaves time for a leader's failure and a second renewal. */
const RENEW_SHARE = 0.25;

/** One lock of a worker, on the worker's monotonic clock. */
export class HeldLock<Job> {
  readonly partition: number;
  readonly token: number;
  readonly lockMs: number;
  /** Whether the queue kept results when the lock was delivered. */
  keepsResults = false;
  /** Its jobs that have not been settled. */
  readonly jobs = new Set<Job>();
  /** A renewal is on its way. */
  isRenewing = false;
  /** The signals of its jobs have aborted, because it has ended. */
  isLost = false;
  #sinceMs: number;

  /** `sinceMs` must not be later than the moment from which the broker counts. */
  constructor(lock: { partition: number; token: number; lockMs: number }, sinceMs: number) {
    this.partition = lock.partition;
    this.token = lock.token;
    this.lockMs = lock.lockMs;
    this.#sinceMs = sinceMs;
  }

  isValid(nowMs: number): boolean {
    return !this.isLost && nowMs < this.#sinceMs + VALID_SHARE * this.lockMs;
  }

  needsRenewal(nowMs: number): boolean {
    return !this.isRenewing && nowMs >= this.#sinceMs + RENEW_SHARE * this.lockMs;
  }

  /** The time since the lock was taken or last renewed. */
  ageMs(nowMs: number): number {
    return nowMs - this.#sinceMs;
  }

  /** Notes the success of a renewal that was sent at `sentMs`. */
  noteRenewed(sentMs: number): void {
    this.isRenewing = false;
    this.#sinceMs = Math.max(this.#sinceMs, sentMs);
  }
}
