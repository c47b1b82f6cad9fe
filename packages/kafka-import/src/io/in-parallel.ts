/** Calls of one kind that are open at a time. */
const WIDTH = 16;

/** Maps items a few at a time. After a failure it begins no more, and awaits those under way. */
export async function inParallel<Item, Result>(
  items: readonly Item[],
  action: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  const failures: unknown[] = [];
  const rest = items.entries();
  const work = async (): Promise<void> => {
    for (const [at, item] of rest) {
      if (failures.length > 0) return;
      try {
        results[at] = await action(item);
      } catch (error) {
        failures.push(error);
      }
    }
  };
  await Promise.all(items.slice(0, WIDTH).map(work));
  if (failures.length > 0) throw failures[0];
  return results;
}
