import type { Entry, ReplicaId, StorageAppendMessage } from "raft-ts";
import { Violation } from "../raft/violation.ts";
import type { CoreLog } from "./core-log.ts";

interface Known {
  readonly entry: Entry;
  readonly previousTerm: number;
}

/**
 * Checks log matching when entries are appended. The first log with (index, term) defines the entry
 * and the term before it, and every other log must agree. By induction, logs that share an entry
 * are equal up to it, so complete logs are never compared.
 */
export class EntryRegistry {
  readonly #byIndex: Known[][] = [];

  /** Checks a write that is not in `log` yet. `leaderOf` returns the leader of a term. */
  check(
    replica: ReplicaId,
    log: CoreLog,
    work: StorageAppendMessage,
    leaderOf: (term: number) => ReplicaId | undefined,
  ): void {
    const { snapshot, entries } = work;
    const first = entries[0];
    if (first === undefined) return;
    const isAfterSnapshot = snapshot !== undefined && snapshot.index === first.index - 1;
    const before = isAfterSnapshot ? snapshot.term : log.term(first.index - 1);
    if (typeof before !== "number") {
      throw new Violation(`writes connect to the log: replica ${replica} at ${first.index}`);
    }
    let previousTerm = before;
    for (const entry of entries) {
      this.#checkEntry(replica, entry, previousTerm, leaderOf);
      previousTerm = entry.term;
    }
  }

  /**
   * Checks entries that a leader sends after an entry of `previousTerm`. The leader may have lost
   * its term before it wrote them: then a follower is the first to write them.
   */
  checkSent(
    leader: ReplicaId,
    previousTerm: number,
    entries: readonly Entry[],
    leaderOf: (term: number) => ReplicaId | undefined,
  ): void {
    let before = previousTerm;
    for (const entry of entries) {
      this.#checkEntry(leader, entry, before, leaderOf);
      before = entry.term;
    }
  }

  #checkEntry(
    replica: ReplicaId,
    entry: Entry,
    previousTerm: number,
    leaderOf: (term: number) => ReplicaId | undefined,
  ): void {
    const { index, term } = entry;
    const same = (this.#byIndex[index] ??= []);
    for (const known of same) {
      if (known.entry.term !== term) continue;
      if (known.entry === entry && known.previousTerm === previousTerm) return;
      throw new Violation(
        `log matching: replica ${replica} has ${index}/${term} after a term ${previousTerm}, ` +
          `others after ${known.previousTerm}${known.entry === entry ? "" : ", and another entry"}`,
      );
    }
    // The entry is seen for the first time, so this replica created it.
    if (leaderOf(term) !== replica) {
      throw new Violation(
        `entries come from the leader of their term: ${index}/${term} from ${replica}`,
      );
    }
    if (previousTerm > term) {
      throw new Violation(`terms never fall along a log: ${index}/${term} after ${previousTerm}`);
    }
    same.push({ entry, previousTerm });
  }
}
