/** A broken invariant: a bug in Stratalog, never an input error. The process stops. */
export class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Message of an assertion. Pass a function when creating the text costs too much for calls that
 * succeed.
 */
export type AssertionMessage = string | (() => string);

/**
 * Throws when `condition` is false. Active in production too: a wrong log is worse than a stopped
 * broker.
 */
export function assert(condition: boolean, message: AssertionMessage): asserts condition {
  if (!condition) throw new AssertionError(typeof message === "string" ? message : message());
}

/** Marks the branch of a switch that the type checker has proven unreachable. */
export function unreachable(value: never, what: string): never {
  throw new AssertionError(`unreachable ${what}: ${String(value)}`);
}

/** Excludes `undefined` and `null` where an invariant guarantees a value. */
export function present<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new AssertionError(`missing ${what}`);
  return value;
}
