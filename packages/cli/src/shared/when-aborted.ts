import type { CliContext } from "./cli-context.ts";

/**
 * Calls back when a signal aborts, or at once when it has aborted already: Ctrl-C may arrive while
 * the command is still connecting. Returns a function that removes the callback.
 */
export function whenAborted(signal: AbortSignal, callback: () => void): () => void {
  if (signal.aborted) callback();
  else signal.addEventListener("abort", callback, { once: true });
  return () => signal.removeEventListener("abort", callback);
}

/** Resolves at a stop signal, or when the IPC channel to the supervisor closes. */
export function whenStopAsked(context: CliContext): Promise<undefined> {
  return new Promise((resolve) => {
    const done = (): void => resolve(undefined);
    if (context.signal.aborted) done();
    context.signal.addEventListener("abort", done, { once: true });
    if (process.send === undefined) return;
    // The channel may have closed while this program was loading.
    if (process.connected) process.once("disconnect", done);
    else done();
  });
}
