import type { Clock } from "@stratalog/base";
import type { Scope } from "../runtime/scope.ts";

/** What the refresher needs. */
export interface RefresherOptions {
  readonly scope: Scope;
  readonly clock: Clock;
  /** Asks a broker and applies its answer. `isAwaited` says whether a caller still waits for it. */
  readonly fetch: (topics: readonly string[], isAwaited: () => boolean) => Promise<void>;
}

/** Refreshes start at least this far apart. */
const INTERVAL_MS = 20;
const TOPICS_PER_REQUEST = 1_000;

/**
 * Combines metadata refreshes: at most one request is in flight, and all calls made meanwhile share
 * the next refresh.
 */
export class MetadataRefresher {
  readonly #options: RefresherOptions;
  readonly #wanted = new Set<string>();
  /** The signals of the callers that wait for the next refresh. */
  readonly #signals = new Set<AbortSignal>();
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  #lastStartMs = Number.NEGATIVE_INFINITY;

  constructor(options: RefresherOptions) {
    this.#options = options;
  }

  /**
   * Resolves when requests that were sent after this call have answered for all of `topics`. The
   * caller counts as waiting until `signal` aborts, and without one it does not wait.
   */
  refresh(topics: readonly string[], signal?: AbortSignal): Promise<void> {
    for (const topic of topics) this.#wanted.add(topic);
    if (signal !== undefined) this.#signals.add(signal);
    this.#next ??= this.#runNext();
    return this.#next;
  }

  async #runNext(): Promise<void> {
    // The request in flight was sent before this call, so its answer may be too old.
    await this.#running?.catch(() => {
      // Its own callers get the failure.
    });
    const { clock, scope } = this.#options;
    const waitMs = this.#lastStartMs + INTERVAL_MS - clock.monotonicMs();
    if (waitMs > 0) {
      // A scope that closes meanwhile makes the fetch below fail with CLOSED.
      await scope.sleep(waitMs).catch(() => {});
    }
    this.#lastStartMs = clock.monotonicMs();
    const topics = [...this.#wanted];
    this.#wanted.clear();
    const signals = [...this.#signals];
    this.#signals.clear();
    const running = this.#fetchAll(topics, () => signals.some(({ aborted }) => !aborted));
    this.#running = running;
    this.#next = undefined;
    await running;
  }

  async #fetchAll(topics: string[], isAwaited: () => boolean): Promise<void> {
    // A request without topics still refreshes the brokers.
    do {
      await this.#options.fetch(topics.splice(0, TOPICS_PER_REQUEST), isAwaited);
    } while (topics.length > 0);
  }
}
