import { CodedError, retry, type Timers } from "@stratalog/base";
import { type ObjectStore, StoreFailure, type StoreTrouble } from "@stratalog/object-store";

const RETRIES = { maxAttempts: 4, backoff: { firstMs: 250, factor: 4 } };
const PASSING: ReadonlySet<StoreTrouble> = new Set(["unreachable", "slow", "overloaded"]);

/**
 * A store for a command that only reads. A passing failure is retried a few times, and every
 * failure becomes a `CodedError`.
 */
export function patientStore(
  store: ObjectStore,
  timers: Timers,
  signal?: AbortSignal,
): ObjectStore {
  const shouldRetry = (error: unknown): boolean =>
    signal?.aborted !== true && error instanceof StoreFailure && PASSING.has(error.trouble);
  const patiently = async <T>(call: () => Promise<T>): Promise<T> => {
    const attempt = (): Promise<T> => {
      signal?.throwIfAborted();
      return call();
    };
    try {
      return await retry(attempt, { ...RETRIES, timers, shouldRetry });
    } catch (error) {
      if (signal?.aborted === true)
        throw new CodedError("ABORTED", "interrupted: repeat the command to continue");
      if (!(error instanceof StoreFailure)) throw error;
      const code = PASSING.has(error.trouble) ? "REQUEST_TIMED_OUT" : "INVALID_CONFIG";
      throw new CodedError(code, error.message, { cause: error });
    }
  };
  const refuse = () =>
    Promise.reject(new Error("a restore or recovery must not change any object"));
  return {
    url: store.url,
    get: (name, range) => patiently(() => store.get(name, range, signal)),
    list: (prefix, options) => patiently(() => store.list(prefix, options, signal)),
    put: refuse,
    delete: refuse,
    close: () => store.close(),
  };
}
