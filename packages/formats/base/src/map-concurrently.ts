import { assert } from "./assert.ts";

/** How many calls {@link mapConcurrently} runs at a time, and what it does when one fails. */
export interface ConcurrencyOptions {
  readonly concurrency: number;
  /**
   * The result always rejects with the first error. This option decides about the other items:
   *
   * - "drain", the default, starts no further call, and rejects once the running calls have ended.
   * - "stop" starts no further call, and rejects at once.
   * - "continue" rejects at once, and further calls start as the running ones succeed.
   */
  readonly afterFailure?: "drain" | "stop" | "continue";
}

/**
 * Maps items with a limited number of calls at a time. The calls start in the order of the items,
 * the first ones synchronously, and the results have that order too.
 */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  { concurrency, afterFailure = "drain" }: ConcurrencyOptions,
  action: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  assert(concurrency >= 1, "the concurrency must be at least 1");
  const results: Result[] = [];
  const errors: unknown[] = [];
  // All workers share this iterator, so each item is taken once.
  const pending = items.entries();
  const work = async (): Promise<void> => {
    for (const [at, item] of pending) {
      if (errors.length > 0 && afterFailure !== "continue") return;
      try {
        results[at] = await action(item);
      } catch (error) {
        errors.push(error);
        if (afterFailure !== "drain") throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work));
  if (errors.length > 0) throw errors[0];
  return results;
}
