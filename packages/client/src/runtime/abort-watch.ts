/** Callbacks by signal; weak, so that a signal that is no longer used frees its callbacks. */
const watchers = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls `callback` once when a signal aborts. Returns a function that removes the callback. Each
 * signal gets one listener for all callbacks, because Node warns of a leak when a signal has many.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  let callbacks = watchers.get(signal);
  if (callbacks === undefined) {
    const fresh = new Set<() => void>();
    watchers.set(signal, fresh);
    const fire = (): void => {
      for (const each of fresh) each();
      fresh.clear();
    };
    signal.addEventListener("abort", fire, { once: true });
    callbacks = fresh;
  }
  callbacks.add(callback);
  return () => {
    callbacks.delete(callback);
  };
}

/** The outcome of a promise, or a rejection with `reason()` as soon as one of the signals aborts. */
export function raceAbort<T>(
  promise: Promise<T>,
  signals: readonly AbortSignal[],
  reason: () => Error,
): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    const end = (): void => {
      stop();
      reject(reason());
    };
    const forgets = signals.map((signal) => onAbort(signal, end));
    const stop = (): void => {
      for (const forget of forgets) forget();
    };
    promise.then(
      (value) => {
        stop();
        resolve(value);
      },
      (error: unknown) => {
        stop();
        reject(error);
      },
    );
    if (signals.some(({ aborted }) => aborted)) end();
  });
}
