/**
 * Calls back when a signal aborts, or at once when it has aborted already: Ctrl-C may arrive while
 * the command is still connecting. Returns a function that removes the callback.
 */
export function whenAborted(signal: AbortSignal, callback: () => void): () => void {
  if (signal.aborted) callback();
  else signal.addEventListener("abort", callback, { once: true });
  return () => signal.removeEventListener("abort", callback);
}
