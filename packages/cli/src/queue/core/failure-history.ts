/** So many jobs that fail in a row mean that the endpoint is the cause, and not the jobs. */
export const FAILURES_IN_ROW = 5;
/** A job that is forgotten only counts once more against the endpoint. */
const REMEMBERED_JOBS_MAX = 10_000;

/** A request, numbered in the order of sending. */
export interface NumberedRequest {
  readonly number: number;
  readonly address: string;
}

/**
 * Tells failing jobs from a failing endpoint. A success clears only the failures of requests that
 * were sent before it, because an old request that succeeds during an outage is not its end.
 */
export class FailureHistory {
  readonly #firstFailures = new Map<string, { readonly number: number; readonly atMs: number }>();
  /** The numbers of the first failures that no success has cleared. */
  #inRow: number[] = [];
  #newestSuccess = -1;
  #isEndpointAtFault = false;

  get isEndpointAtFault(): boolean {
    return this.#isEndpointAtFault;
  }

  /** Whether the job has failed, and a request that was sent after that one has succeeded. */
  isJobAtFault(address: string): boolean {
    return (this.#firstFailures.get(address)?.number ?? Infinity) < this.#newestSuccess;
  }

  /** Whether the job has failed, and it is still open whether the endpoint is the cause. */
  isInDoubt(address: string): boolean {
    return this.#firstFailures.has(address) && !this.isJobAtFault(address);
  }

  /** The time since the job's first failure, or 0. */
  failingMs(address: string, nowMs: number): number {
    return nowMs - (this.#firstFailures.get(address)?.atMs ?? nowMs);
  }

  onSuccess({ number, address }: NumberedRequest): void {
    this.#firstFailures.delete(address);
    this.#newestSuccess = Math.max(this.#newestSuccess, number);
    const later = this.#inRow.filter((failed) => failed > number);
    if (later.length < this.#inRow.length) this.#isEndpointAtFault = false;
    this.#inRow = later;
  }

  /** Remembers a job's failure, and returns whether it is the job's first. */
  remember({ number, address }: NumberedRequest, atMs: number): boolean {
    // Otherwise one success would put a whole backlog at fault, and nothing would protect it.
    if (this.#isEndpointAtFault || this.#firstFailures.has(address)) return false;
    if (this.#firstFailures.size >= REMEMBERED_JOBS_MAX) this.#firstFailures.clear();
    this.#firstFailures.set(address, { number, atMs });
    return true;
  }

  /**
   * Counts each job once against the endpoint. Failures are often quicker than successes, so each
   * of the `earlierCount` requests that were sent before this one and still run outweighs two.
   */
  onFailure(request: NumberedRequest, earlierCount: number, atMs: number): void {
    if (!this.remember(request, atMs) || request.number < this.#newestSuccess) return;
    this.#isEndpointAtFault =
      this.#inRow.push(request.number) >= FAILURES_IN_ROW + 2 * earlierCount;
  }
}
