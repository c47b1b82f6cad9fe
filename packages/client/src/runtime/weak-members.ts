import { whenCollected } from "./when-collected.ts";

/**
 * A set that can be iterated, and that does not keep its members in memory. It suits objects that
 * a program may drop without closing them. A member that still has work is reachable through its
 * timers and sockets, and so stays in the set.
 */
export class WeakMembers<Member extends object> implements Iterable<Member> {
  /** Each member with the function that removes it. */
  readonly #references = new Map<WeakRef<Member>, () => void>();
  readonly #onEmpty: (() => void) | undefined;

  /** `onEmpty` is called when the last member is removed or collected. */
  constructor(onEmpty?: () => void) {
    this.#onEmpty = onEmpty;
  }

  /** It may still count members that were collected a moment ago. */
  get size(): number {
    return this.#references.size;
  }

  /** Returns a function that removes the member. */
  add(member: Member): () => void {
    const reference = new WeakRef(member);
    const remove = (): void => this.#remove(reference);
    this.#references.set(reference, remove);
    whenCollected(member, remove);
    return remove;
  }

  *[Symbol.iterator](): Iterator<Member> {
    for (const reference of this.#references.keys()) {
      const member = reference.deref();
      if (member !== undefined) yield member;
    }
  }

  #remove(reference: WeakRef<Member>): void {
    if (this.#references.delete(reference) && this.#references.size === 0) this.#onEmpty?.();
  }
}
