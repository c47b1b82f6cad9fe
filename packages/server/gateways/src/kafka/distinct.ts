/**
 * Removes duplicates from a list in a request, keeping the last item for each key. A short request
 * that repeats a name would otherwise get an answer of gigabytes.
 */
export function distinct<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string = String,
): readonly Item[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}
