/** So many failures in a row mean that the endpoint is the cause, and not the jobs. */
export const FAILURES_IN_ROW = 5;
/** A job that is forgotten only counts once more against the endpoint. */
const REMEMBERED_JOBS_MAX = 10_000;

/** A request, numbered in the order of sending. */
export interface NumberedRequest {
  readonly number: number;
  readonly address: string;
}

/**
 * Tells failing jobs from a failing endpoint. It judges requests in the order in which they were
 * sent. In the order of their replies, a few quick failures among slow successes would look like an
 * outage, and an old request that succeeds during an outage would look like its end.
 */
export class FailureHistory {
  /** The requests after the newest successful one that still run or have counted as failures. */
  #recent: { readonly request: NumberedRequest; hasFailed: boolean }[] = [];
  /** For the address of each job that has failed, the number of its first failed request. */
  readonly #firstFailures = new Map<string, number>();
  #newestSuccess = -1;
  /** The number of the first of the failures in a row that have put the endpoint at fault. */
  #faultStart = -1;

  /** Whether enough requests in a row have failed, and no later one has succeeded. */
  get isEndpointAtFault(): boolean {
    return this.#faultStart > this.#newestSuccess;
  }

  get hasEverSucceeded(): boolean {
    return this.#newestSuccess >= 0;
  }

  hasFailed(address: string): boolean {
    return this.#firstFailures.has(address);
  }

  /** Whether the job has failed, and a request that was sent after that one has succeeded. */
  isJobAtFault(address: string): boolean {
    return (this.#firstFailures.get(address) ?? Infinity) < this.#newestSuccess;
  }

  onSent(request: NumberedRequest): void {
    this.#recent.push({ request, hasFailed: false });
  }

  onSuccess({ number, address }: NumberedRequest): void {
    this.#firstFailures.delete(address);
    this.#newestSuccess = Math.max(this.#newestSuccess, number);
    this.#recent = this.#recent.filter(({ request }) => request.number > number);
  }

  /** Notes a failure of the job, which the endpoint is not charged with. */
  onJobFailure(request: NumberedRequest): void {
    this.#remember(request);
    this.leaveOut(request);
  }

  /**
   * Notes a failure that counts against the endpoint. Each of the `earlierCount` requests that were
   * sent before it and still run suggests that the endpoint works, so it takes one failure more.
   */
  onEndpointFailure(request: NumberedRequest, earlierCount: number): void {
    this.#remember(request);
    const recent = this.#recent;
    const entry = recent.find((each) => each.request === request);
    if (entry === undefined) return;
    entry.hasFailed = true;
    let [start, end] = [recent.indexOf(entry), recent.indexOf(entry)];
    while (recent[start - 1]?.hasFailed === true) start--;
    while (recent[end]?.hasFailed === true) end++;
    if (end - start >= FAILURES_IN_ROW + earlierCount) this.#startFaultAt(end - FAILURES_IN_ROW);
  }

  /** Continues as if the request had not been sent. */
  leaveOut(request: NumberedRequest): void {
    this.#recent = this.#recent.filter((entry) => entry.request !== request);
  }

  #remember({ number, address }: NumberedRequest): void {
    if (this.#firstFailures.size >= REMEMBERED_JOBS_MAX) this.#firstFailures.clear();
    if (!this.hasFailed(address)) this.#firstFailures.set(address, number);
  }

  /**
   * Forgets the earlier failures of an outage. Otherwise one success would put a whole backlog at
   * fault, and nothing would protect it if the endpoint failed again.
   */
  #startFaultAt(index: number): void {
    const earlier = this.#recent.splice(0, index);
    this.#faultStart = this.#recent[0]?.request.number ?? this.#faultStart;
    for (const { address } of earlier.map(({ request }) => request)) {
      const isRecent = this.#recent.some(({ request }) => request.address === address);
      if (!isRecent && !this.isJobAtFault(address)) this.#firstFailures.delete(address);
    }
  }
}
