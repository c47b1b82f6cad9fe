/** Levels of records, lists and maps in a value, and of types in a schema. */
const DEPTH_MAX = 100;

/**
 * How many characters of JSON may still be made. Every step of a decoder spends some, also for an
 * item that takes no bytes, so this bounds time as well as memory.
 */
export class Allowance {
  readonly #excess: string;
  readonly #shared: Allowance | undefined;
  #leftCount: number;

  /** `excess` is the message of the failure. What is spent is also spent of `shared`. */
  constructor(count: number, excess: string, shared?: Allowance) {
    this.#leftCount = count;
    this.#excess = excess;
    this.#shared = shared;
  }

  /** Throws when too little is left. */
  spend(count: number): void {
    this.#leftCount -= count;
    if (this.#leftCount < 0) throw new Error(this.#excess);
    this.#shared?.spend(count);
  }
}

/** The allowance of one key or value. Names and defaults make JSON many times larger than its bytes. */
export function allowanceFor(
  payload: Uint8Array | string,
  shared: Allowance | undefined,
): Allowance {
  const count = Math.min(64 * 1024 + 128 * payload.length, 32 * 1024 * 1024);
  return new Allowance(count, `its JSON would have more than ${count} characters`, shared);
}

/** The next level below `depth`. Throws long before the stack would overflow. */
export function deeper(depth: number): number {
  if (depth >= DEPTH_MAX) throw new Error(`it is nested more than ${DEPTH_MAX} levels deep`);
  return depth + 1;
}
