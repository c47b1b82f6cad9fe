import { CodedError, sleep, type Timers } from "@stratalog/base";
import { type ObjectStore, StoreFailure, type StoreTrouble } from "@stratalog/object-store";

const PAUSES_MS = [250, 1_000, 4_000];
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
  const patiently = async <T>(call: () => Promise<T>): Promise<T> => {
    for (let attempt = 0; ; attempt++) {
      try {
        signal?.throwIfAborted();
        return await call();
      } catch (error) {
        if (signal?.aborted === true)
          throw new CodedError("ABORTED", "interrupted: repeat the command to go on");
        if (!(error instanceof StoreFailure)) throw error;
        const isPassing = PASSING.has(error.trouble);
        const pauseMs = isPassing ? PAUSES_MS[attempt] : undefined;
        if (pauseMs === undefined) {
          const code = isPassing ? "REQUEST_TIMED_OUT" : "INVALID_CONFIG";
          throw new CodedError(code, error.message, { cause: error });
        }
        await sleep(timers, pauseMs);
      }
    }
  };
  const refuse = () => Promise.reject(new Error("a restore or recovery changes no object"));
  return {
    url: store.url,
    get: (name, range) => patiently(() => store.get(name, range, signal)),
    list: (prefix, options) => patiently(() => store.list(prefix, options, signal)),
    put: refuse,
    delete: refuse,
    close: () => store.close(),
  };
}
