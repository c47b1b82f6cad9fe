/** Call it before you add an entry. If the collection is full, it removes the oldest one. */
export function makeRoom<Key>(entries: Set<Key> | Map<Key, unknown>, sizeMax: number): void {
  if (entries.size < sizeMax) return;
  const oldest = entries.keys().next();
  if (oldest.done !== true) entries.delete(oldest.value);
}
