/** What tells one failure from another. */
export interface FailureTraits {
  /** The names, codes and messages of the error and its causes. */
  readonly text: string;
  /** The place where the error was made. */
  readonly origin: string;
}

/** This many failures of a period are logged even if they are all the same. */
const FIRST_COUNT = 10;
const DISTINCT_MAX = 50;

/**
 * Ways to tell failures apart, the finest first. Each has its own budget, so an error whose message
 * differs for every job cannot use up the lines that another error needs.
 */
const KEYS: readonly ((traits: FailureTraits) => string)[] = [
  ({ text, origin }) => `${origin}\n${text}`,
  ({ text, origin }) => `${origin}\n${text.replaceAll(/[\w-]+/g, withoutId)}`,
  ({ origin }) => origin,
];

/** Chooses which failures of one period are logged: the first few, and each that is new. */
export class FailureSampler {
  /** Failures that were not chosen. */
  skippedCount = 0;
  #count = 0;
  readonly #levels = KEYS.map((keyOf) => ({ keyOf, seen: new Set<string>(), left: DISTINCT_MAX }));

  /** Notes a failure, and returns whether to log it. */
  admits(traits: FailureTraits): boolean {
    const isFirst = ++this.#count <= FIRST_COUNT;
    const level = this.#levels.find(({ left }) => left > 0);
    if (!isFirst) {
      if (level === undefined || level.seen.has(level.keyOf(traits))) {
        this.skippedCount++;
        return false;
      }
      level.left--;
    }
    for (const { keyOf, seen } of this.#levels) seen.add(keyOf(traits));
    return true;
  }
}

function withoutId(word: string): string {
  return /\d/.test(word) ? "#" : word;
}
