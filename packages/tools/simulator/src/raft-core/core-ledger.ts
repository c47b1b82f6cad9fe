import { present } from "@stratalog/base";
import type { ConfState, Entry } from "raft-ts";
import { must, Violation } from "../raft/violation.ts";
import { digestEntry } from "./core-application.ts";
import type { CoreLog } from "./core-log.ts";
import {
  describeConfiguration,
  isSameConfiguration,
  membersOf,
  modelChange,
} from "./configuration-model.ts";

interface Committed {
  readonly entry: Entry;
  /** The term in which the entry was committed; it may be later than the entry's own. */
  readonly inTerm: number;
  /** Digest over everything up to here. */
  readonly digest: number;
}

interface ConfigurationAt {
  readonly index: number;
  readonly confState: ConfState;
}

/**
 * All committed entries in order, and the configurations that follow from them. The entries that
 * replicas commit, apply and restore are compared with it.
 */
export class CoreLedger {
  readonly #entries: Committed[] = [];
  readonly #configurations: ConfigurationAt[];

  constructor(first: ConfState) {
    this.#configurations = [{ index: 0, confState: first }];
  }

  /** Index of the last committed entry. */
  get lastIndex(): number {
    return this.#entries.length;
  }

  /** Number of configurations so far, including the initial one. */
  get configurationCount(): number {
    return this.#configurations.length;
  }

  /** Whether a committed configuration contains this replica. */
  wasMember(id: number): boolean {
    return this.#configurations.some(({ confState }) => membersOf(confState).has(id));
  }

  /** The newest committed configuration and its index. */
  get configuration(): ConfigurationAt {
    return present(this.#configurations.at(-1), "configuration");
  }

  /** The configuration of a replica that has applied `index`. */
  configurationAt(index: number): ConfState {
    const found = this.#configurations.findLast((one) => one.index <= index);
    return present(found, "configuration").confState;
  }

  term(index: number): number | undefined {
    return this.#entries[index - 1]?.entry.term;
  }

  digest(index: number): number | undefined {
    return index === 0 ? 0 : this.#entries[index - 1]?.digest;
  }

  /** Adds the next entry when the first replica commits it. `inTerm` is that replica's term. */
  commit(entry: Entry, inTerm: number): void {
    const { index } = entry;
    if (index !== this.lastIndex + 1) {
      throw new Violation(`commits leave no gap: ${index} after ${this.lastIndex}`);
    }
    const digest = digestEntry(this.digest(index - 1) ?? 0, entry);
    this.#entries.push({ entry, inTerm, digest });
    if (entry.type !== "conf-change") return;
    const confState = modelChange(this.configuration.confState, entry.change);
    must(confState !== undefined, `configuration changes fit when they are committed: ${index}`);
    this.#configurations.push({ index, confState });
  }

  /** Checks an entry that a replica applies. */
  apply(replica: number, entry: Entry): void {
    const { index, term } = entry;
    const known = this.#entries[index - 1];
    if (known?.entry === entry) return;
    throw new Violation(
      known === undefined
        ? `only what is committed is applied: ${index}/${term} at replica ${replica}`
        : `state machine safety: replica ${replica} applies ${index}/${term}, ` +
            `others ${index}/${known.entry.term}`,
    );
  }

  /** Checks the configuration of a replica after an applied change. */
  reconfigure(replica: number, index: number, confState: ConfState): void {
    const expected = this.configurationAt(index);
    must(
      isSameConfiguration(confState, expected),
      `configurations follow from the log: replica ${replica} has ` +
        `${describeConfiguration(confState)} at ${index} instead of ${describeConfiguration(expected)}`,
    );
  }

  /** Checks that a replica's committed entries are in its log and equal the committed ones. */
  checkCommit(replica: number, log: CoreLog, commit: number): void {
    if (commit < log.firstIndex) return;
    if (log.term(commit) === this.term(commit)) return;
    throw new Violation(
      `one entry is committed at an index: replica ${replica} has ${commit}/${log.term(commit)}, ` +
        `others ${commit}/${this.term(commit) ?? "nothing"}`,
    );
  }

  /**
   * Leader completeness: the leader of a term has every entry that was committed in earlier terms.
   */
  checkLeader(replica: number, term: number, log: CoreLog, from = 1): void {
    for (let index = Math.max(from, log.firstIndex); index <= this.lastIndex; index++) {
      const { entry, inTerm } = present(this.#entries[index - 1], "entry");
      if (inTerm >= term || log.term(index) === entry.term) continue;
      throw new Violation(
        `leader completeness: replica ${replica} leads in term ${term} ` +
          `without ${index}/${entry.term}, committed in term ${inTerm}`,
      );
    }
  }
}
