import { StateSnapshot } from "../../core/state-snapshot.ts";

/**
 * Notices a fold that starts every key from one constant and changes it in place, so that each key
 * has the records of all. Watching the first key's state is enough for that.
 */
export class SharedStateWatch {
  #first: { readonly state: object; readonly snapshot: StateSnapshot } | undefined;
  #isShared = false;

  /** Sharing a state is harmless as long as nothing changes it. */
  get isSharedAndChanged(): boolean {
    return this.#isShared && this.#first?.snapshot.isChanged === true;
  }

  /** Notes what the fold has returned for a key without a state. */
  noteNewKey(state: unknown): void {
    if (typeof state !== "object" || state === null) return;
    if (this.#first === undefined) this.#first = { state, snapshot: new StateSnapshot(state) };
    else if (state === this.#first.state) this.#isShared = true;
  }
}
