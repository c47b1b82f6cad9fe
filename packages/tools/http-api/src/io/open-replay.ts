import type { ConsumedRecord, Replay, ReplayOptions, Stratalog } from "@stratalog/client";

/** A replay that stays open when a loop over it ends, so that another request can go on with it. */
export class OpenReplay implements AsyncIterable<ConsumedRecord> {
  readonly replay: Replay;
  /** How long it has waited between requests, in all. */
  keptMs = 0;
  readonly #closing = new AbortController();
  readonly #records: AsyncIterator<ConsumedRecord>;

  constructor(log: Stratalog, options: Omit<ReplayOptions, "signal">) {
    this.replay = log.replay({ ...options, signal: this.#closing.signal });
    const records = this.replay[Symbol.asyncIterator]();
    this.#records = { next: () => records.next() };
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  readonly close = (): void => this.#closing.abort();

  /** Runs a request's work. The replay closes if that fails, or if the signal aborts meanwhile. */
  async during<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    if (signal.aborted) this.close();
    signal.addEventListener("abort", this.close);
    try {
      return await work();
    } catch (error) {
      this.close();
      throw error;
    } finally {
      signal.removeEventListener("abort", this.close);
    }
  }

  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord> {
    return this.#records;
  }
}
