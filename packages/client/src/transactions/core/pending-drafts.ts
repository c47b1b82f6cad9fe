import type { KeyDraft } from "./key-draft.ts";

/**
 * The newest draft of each key that has succeeded and is not applied yet. Most are applied at once,
 * and stay out of the map, which V8 replaces whenever it becomes empty.
 */
export class PendingDrafts {
  #newest: KeyDraft | undefined;
  readonly #earlier = new Map<string, KeyDraft>();

  get(key: string): KeyDraft | undefined {
    return this.#newest?.key === key ? this.#newest : this.#earlier.get(key);
  }

  add(draft: KeyDraft): void {
    if (this.#newest !== undefined) this.#earlier.set(this.#newest.key, this.#newest);
    this.#newest = draft;
  }

  /** The drafts of a key must be removed in the order in which they were added. */
  remove(draft: KeyDraft): void {
    if (this.#newest === draft) this.#newest = undefined;
    else if (this.#earlier.get(draft.key) === draft) this.#earlier.delete(draft.key);
  }

  clear(): void {
    this.#newest = undefined;
    this.#earlier.clear();
  }
}
