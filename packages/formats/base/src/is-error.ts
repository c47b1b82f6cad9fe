/**
 * Whether a value is an error of any realm. Jest runs tests in a realm of their own, where the
 * errors of Node's modules are no instances of the global `Error`.
 */
export function isError(value: unknown): value is Error {
  if (value instanceof Error) return true;
  const tag = Object.prototype.toString.call(value);
  return tag === "[object Error]" || tag === "[object DOMException]";
}

/** The message of an error, or any other thrown value as a string. */
export function messageOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : String(thrown);
}
