/**
 * A generator queues `return` and `throw` behind a `next` that is still waiting, so a destroyed
 * Node stream would not end it while its topic is quiet. The signal that `start` gets aborts as
 * soon as either is called, and must end that wait.
 */
export function interruptible<Item>(
  start: (left: AbortSignal) => AsyncGenerator<Item, void, void>,
): AsyncGenerator<Item, void, void> {
  const left = new AbortController();
  const items = start(left.signal);
  for (const name of ["return", "throw"] as const) {
    const end: (argument: never) => unknown = items[name].bind(items);
    const value = (argument: never): unknown => {
      left.abort();
      return end(argument);
    };
    Object.defineProperty(items, name, { value, writable: true, configurable: true });
  }
  return items;
}
