import { assert } from "@stratalog/base";

/** An answer that waits until its entry is applied. */
export interface ParkedAnswer {
  release(): void;
  reject(reason: RejectReason): void;
}

/**
 * After `lost-leadership` the command may still take effect, because it was proposed. After the
 * other reasons it has no effect.
 */
export type RejectReason = "lost-leadership" | "not-proposed" | "overloaded";

interface ParkedEntry {
  readonly index: number;
  readonly term: number;
  readonly answers: readonly ParkedAnswer[];
}

/**
 * Answers whose entries are proposed and not yet applied, in order of index.
 *
 * Invariant: indexes grow strictly. All are of one term, because a new term rejects the answers of
 * an older one.
 */
export class ParkedAnswers {
  #entries: ParkedEntry[] = [];

  /** Number of entries in flight. */
  get entryCount(): number {
    return this.#entries.length;
  }

  /** Parks the answers of a proposed entry. */
  park(entry: ParkedEntry): void {
    const last = this.#entries.at(-1);
    assert(last === undefined || last.index < entry.index, "entries are parked in order");
    this.#entries.push(entry);
  }

  /**
   * Parks the answer of a command that adds no entry. It may depend on entries in flight, so it
   * waits for the last of them. Returns false when no entry is in flight.
   */
  parkBehindLast(answer: ParkedAnswer): boolean {
    const last = this.#entries.pop();
    if (last === undefined) return false;
    this.#entries.push({ ...last, answers: [...last.answers, answer] });
    return true;
  }

  /**
   * Called when an entry was applied: releases its answers, or rejects them when another leader's
   * entry took its index.
   */
  applied(index: number, term: number): void {
    while (this.#entries.length > 0) {
      const first = this.#entries[0];
      if (first === undefined || first.index > index) return;
      this.#entries.shift();
      const isOurs = first.index === index && first.term === term;
      for (const answer of first.answers) {
        if (isOurs) answer.release();
        else answer.reject("lost-leadership");
      }
    }
  }

  /** Called when leadership is lost: the entries may never be committed. */
  rejectAll(): void {
    const entries = this.#entries;
    this.#entries = [];
    for (const { answers } of entries) {
      for (const answer of answers) answer.reject("lost-leadership");
    }
  }
}
