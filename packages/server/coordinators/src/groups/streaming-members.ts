import type { MemberKey } from "./member-key.ts";

/**
 * The members that have joined this leader on a stream, and so get every new assignment pushed. One
 * whose stream broke stays among them: its next join reports what it owns. A new leader knows none,
 * and leaves each member as it is until that member joins or polls.
 */
export class StreamingMembers {
  readonly #joined = new Set<MemberKey>();
  /** Joins in flight, which count apart: the member's earlier removal may be applied meanwhile. */
  readonly #joinCounts = new Map<MemberKey, number>();
  /** Those that have said that they will leave. They say it again to a new leader. */
  readonly #closing = new Set<MemberKey>();

  has(key: MemberKey): boolean {
    return this.#joined.has(key) || this.#joinCounts.has(key);
  }

  /** Runs a member's join. The member counts from now on, unless the join fails. */
  async join(key: MemberKey, submit: () => Promise<unknown>): Promise<void> {
    this.#joinCounts.set(key, (this.#joinCounts.get(key) ?? 0) + 1);
    try {
      await submit();
      this.#joined.add(key);
    } finally {
      const count = (this.#joinCounts.get(key) ?? 0) - 1;
      if (count > 0) this.#joinCounts.set(key, count);
      else this.#joinCounts.delete(key);
    }
  }

  isClosing(key: MemberKey): boolean {
    return this.#closing.has(key);
  }

  markClosing(key: MemberKey): void {
    this.#closing.add(key);
  }

  forget(key: MemberKey): void {
    this.#joined.delete(key);
    this.#closing.delete(key);
  }

  clear(): void {
    this.#joined.clear();
    this.#closing.clear();
  }
}
