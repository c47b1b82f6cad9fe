import {
  type Backoff,
  backoffDelayMs,
  EQUAL_JITTER,
  jitteredMs,
  type Random,
  retry,
  type Timers,
} from "@stratalog/base";
import type {
  ByteRange,
  ListedObject,
  ListingOptions,
  ObjectStore,
} from "../ports/object-store.ts";
import { StoreFailure } from "../ports/store-failure.ts";

// The delays are those of the standard retry mode of Amazon's SDKs:
// https://docs.aws.amazon.com/sdkref/latest/guide/feature-retry-behavior.html
const BACKOFF: Backoff = { firstMs: 50, maxMs: 20_000 };
const THROTTLED_BACKOFF: Backoff = { firstMs: 1_000, maxMs: 20_000 };
/** More than Amazon's three, because a restore needs every one of thousands of calls to succeed. */
const ATTEMPTS_MAX = 8;
/** Timeouts have a lower limit, because each takes half a minute or more. */
const TIMEOUTS_MAX = 3;

/** The ports of a {@link RetryingObjectStore}. */
export interface RetryPorts {
  readonly timers: Timers;
  readonly random: Random;
}

/** Retries the transient failures of a store. That is safe because every call is idempotent. */
export class RetryingObjectStore implements ObjectStore {
  readonly url: string;
  readonly #inner: ObjectStore;
  readonly #ports: RetryPorts;
  /**
   * True from when a call runs out of attempts until one succeeds. Calls that begin in that time
   * get one attempt, so that retries do not multiply the load on a store that is down.
   */
  #isDown = false;

  constructor(inner: ObjectStore, ports: RetryPorts) {
    this.url = inner.url;
    this.#inner = inner;
    this.#ports = ports;
  }

  put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    return this.#retry(() => this.#inner.put(name, parts, signal), signal);
  }

  get(name: string, range?: ByteRange, signal?: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#retry(() => this.#inner.get(name, range, signal), signal);
  }

  list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]> {
    return this.#retry(() => this.#inner.list(prefix, options, signal), signal);
  }

  delete(name: string, signal?: AbortSignal): Promise<void> {
    return this.#retry(() => this.#inner.delete(name, signal), signal);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  async #retry<T>(call: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const wasDown = this.#isDown;
    let timeoutCount = 0;
    const result = await retry(call, {
      timers: this.#ports.timers,
      signal,
      backoff: (error, failureCount) => this.#delayMs(error, failureCount),
      shouldRetry: (error, failureCount) => {
        if (wasDown || !(error instanceof StoreFailure && error.isTransient)) return false;
        if (error.trouble === "slow") timeoutCount++;
        if (failureCount < ATTEMPTS_MAX && timeoutCount < TIMEOUTS_MAX) return true;
        this.#isDown = true;
        return false;
      },
    });
    this.#isDown = false;
    return result;
  }

  /** Only half of the delay is random, so the attempts always outlast an outage of three seconds. */
  #delayMs(error: unknown, failureCount: number): number {
    const isThrottled = error instanceof StoreFailure && error.trouble === "overloaded";
    const delayMs = backoffDelayMs(isThrottled ? THROTTLED_BACKOFF : BACKOFF, failureCount);
    return jitteredMs(delayMs, EQUAL_JITTER, this.#ports.random);
  }
}
