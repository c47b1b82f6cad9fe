import type { Timer, Timers } from "@stratalog/base";
import { onAbort } from "../runtime/abort-watch.ts";

const FIRST_PAUSE_MS = 1_000;

/**
 * The first outcome of `ask`, which is called again after growing pauses while no attempt has
 * ended. A load balancer may have given an attempt to a frozen broker. The earlier attempts go on,
 * because the line may only be slow.
 */
export async function overlapAttempts<T>(
  ask: (signal: AbortSignal) => Promise<T>,
  timers: Timers,
  signal: AbortSignal,
): Promise<T> {
  const outcome = Promise.withResolvers<T>();
  const ended = new AbortController();
  const forget = onAbort(signal, () => ended.abort());
  if (signal.aborted) ended.abort();
  let timer: Timer | undefined;
  const attempt = (pauseMs: number): void => {
    timer = timers.after(pauseMs, () => attempt(2 * pauseMs));
    ask(ended.signal).then(
      (value) => outcome.resolve(value),
      (error: unknown) => outcome.reject(error),
    );
  };
  attempt(FIRST_PAUSE_MS);
  try {
    return await outcome.promise;
  } finally {
    timer?.cancel();
    forget();
    ended.abort();
  }
}
