import { mapConcurrently } from "@stratalog/base";

/** How many calls of one kind an import has open at a time. */
const CONCURRENCY = 16;

/** Maps items a few at a time. After a failure it starts no more, and awaits the running calls. */
export function inParallel<Item, Result>(
  items: readonly Item[],
  action: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  return mapConcurrently(items, { concurrency: CONCURRENCY }, action);
}
