import { present } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import { MemberRules } from "../members/member-rules.ts";
import type { PlacementHistory } from "../members/placement-history.ts";
import type { LogInfo } from "./sim-disk.ts";
import { digestFrame, type MachineState } from "./sim-machine.ts";
import { must } from "./violation.ts";

interface Committed {
  readonly term: number;
  /** The term of the replica that delivered the entry first. It was committed then or earlier. */
  readonly inTerm: number;
  readonly nextOffset: number;
  /** Digest over everything up to here. */
  readonly digest: number;
}

/** Whether a replica may still have an entry if it crashed now. */
export type DurableWitness = (replica: number, frame: Frame) => boolean;

/**
 * The committed entries of one group. Checks state machine safety: every replica must deliver the
 * same ones. An entry that appears here for the first time must be durable on a majority.
 */
export class CommitLedger {
  readonly placements: PlacementHistory;
  readonly members: MemberRules;
  readonly #group: number;
  readonly #witness: DurableWitness;
  readonly #entries: Committed[] = [];

  constructor(group: number, placements: PlacementHistory, witness: DurableWitness) {
    this.placements = placements;
    this.members = new MemberRules(placements);
    this.#group = group;
    this.#witness = witness;
  }

  /** Index of the last entry that is known to be committed. */
  get lastIndex(): number {
    return this.#entries.length;
  }

  /**
   * Checks a committed frame (a log entry) that a replica delivered to its state machine. `inTerm`
   * is that replica's current term.
   */
  deliver(replica: number, frame: Frame, inTerm: number): void {
    const where = `group ${this.#group} index ${frame.index} at replica ${replica}`;
    const known = this.#entries[frame.index - 1];
    const before = this.#entries[frame.index - 2];
    const digest = digestFrame(before?.digest ?? 0, frame);
    if (known !== undefined) {
      must(known.digest === digest, `state machine safety: another entry was committed: ${where}`);
      return;
    }
    must(frame.index === this.lastIndex + 1, `deliveries leave no gap: ${where}`);
    must(frame.baseOffset === (before?.nextOffset ?? 0), `offsets are dense: ${where}`);
    must(
      // A replica that may be deleted counts as having the entry, since its disk cannot be checked.
      this.members.isQuorum((id) => this.placements.isGone(id) || this.#witness(id, frame)),
      `committed entries are durable on a majority: ${where}`,
    );
    this.members.commit(frame);
    const nextOffset = frame.baseOffset + frame.span;
    this.#entries.push({ term: frame.term, inTerm, nextOffset, digest });
  }

  /** Checks the state of a replica's state machine. */
  compare(replica: number, { index, digest }: MachineState): void {
    const where = `group ${this.#group} index ${index} at replica ${replica}`;
    must(index <= this.lastIndex, `a state is not ahead of what is committed: ${where}`);
    const expected = index === 0 ? 0 : present(this.#entries[index - 1], "entry").digest;
    must(digest === expected, `a state is the fold of its log: ${where}`);
  }

  /**
   * Checks a new leader's log: it must have every entry that was committed up to its term. Late
   * votes can elect it after a later leader has committed old entries that it never had.
   */
  checkLeader(replica: number, term: number, log: LogInfo): void {
    for (let index = log.firstIndex; index <= this.lastIndex; index++) {
      const entry = present(this.#entries[index - 1], "entry");
      if (entry.inTerm > term) continue;
      must(
        log.term(index) === entry.term,
        `leader completeness: replica ${replica} leads group ${this.#group} in term ${term} ` +
          `without index ${index} of term ${entry.term}, committed in term ${entry.inTerm}`,
      );
    }
  }
}
