import { CodedError } from "@stratalog/base";
import { type ObjectStore, StoreFailure } from "@stratalog/object-store";

/**
 * A store for a command that only reads. `signal` interrupts its calls, and every failure becomes
 * a `CodedError`.
 */
export function readOnlyStore(store: ObjectStore, signal?: AbortSignal): ObjectStore {
  const explain = (error: unknown): never => {
    if (signal?.aborted === true) {
      throw new CodedError("ABORTED", "interrupted: repeat the command to continue");
    }
    if (!(error instanceof StoreFailure)) throw error;
    const code = error.isTransient ? "REQUEST_TIMED_OUT" : "INVALID_CONFIG";
    throw new CodedError(code, error.message, { cause: error, details: { isOfStore: true } });
  };
  const refuse = () =>
    Promise.reject(new Error("a restore or recovery must not change any object"));
  return {
    url: store.url,
    get: (name, range) => store.get(name, range, signal).catch(explain),
    list: (prefix, options) => store.list(prefix, options, signal).catch(explain),
    put: refuse,
    delete: refuse,
    close: () => store.close(),
  };
}
