import { ChangeGuard } from "../states/change-guard.ts";

/**
 * Notices a fold that starts every key from one constant and changes it in place, so that each key
 * has the records of all. Watching the first key's state is enough for that.
 */
export class SharedStateWatch {
  #first: { readonly state: object; readonly guard: ChangeGuard } | undefined;
  #isShared = false;

  /** Sharing a state is harmless as long as nothing changes it. */
  get isSharedAndChanged(): boolean {
    return this.#isShared && this.#first?.guard.isChanged === true;
  }

  /** Notes what the fold has returned for a key without a state. */
  noteNewKey(state: unknown): void {
    if (typeof state !== "object" || state === null) return;
    if (this.#first === undefined) this.#first = { state, guard: new ChangeGuard(state) };
    else if (state === this.#first.state) this.#isShared = true;
  }
}
