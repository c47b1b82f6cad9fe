import { assert, CodedError } from "@stratalog/base";
import type {
  Frame,
  GroupListener,
  GroupRole,
  Proposal,
  ProposalResult,
  Replication,
} from "@stratalog/raft-host";
import type { MemoryLog } from "./memory-log.ts";

const NO_PAYLOAD = new Uint8Array(0);

/** A Raft group whose elections, commits and losses the test controls. */
export class FakeReplication implements Replication {
  readonly self = 1;
  reachesMajority = true;
  term = 0;
  role: GroupRole["role"] = "follower";
  leader: number | undefined;
  /** Reason for which proposals are refused. */
  refusal: Extract<ProposalResult, { ok: false }>["reason"] | undefined;
  /** Result of `confirmLeadership`: a quorum confirms, denies, or does not respond. */
  quorum: "confirms" | "denies" | "silent" = "confirms";
  readonly #log: MemoryLog;
  readonly #listener: GroupListener;
  #termStartIndex = 0;
  /** Confirmations that wait for the first entry of this term, as they do in Raft. */
  readonly #deferred: (() => void)[] = [];

  constructor(log: MemoryLog, listener: GroupListener) {
    this.#log = log;
    this.#listener = listener;
  }

  get isLeaderReady(): boolean {
    return this.role === "leader" && this.#log.hardState.commit >= this.#termStartIndex;
  }

  get nextOffset(): number {
    return this.#log.nextOffset;
  }

  propose(proposal: Proposal): ProposalResult {
    if (this.refusal !== undefined) return { ok: false, reason: this.refusal };
    if (this.role !== "leader") return { ok: false, reason: "not-leader" };
    const { index, term, baseOffset } = this.#log.append({ ...proposal, term: this.term });
    return { ok: true, index, term, baseOffset };
  }

  confirmLeadership(): Promise<number> {
    if (this.role === "leader" && !this.isLeaderReady) {
      return new Promise<void>((resolve) => this.#deferred.push(resolve)).then(() =>
        this.confirmLeadership(),
      );
    }
    switch (this.quorum) {
      case "confirms":
        return Promise.resolve(this.#log.hardState.commit);
      case "denies":
        return Promise.reject(new CodedError("NOT_LEADER", "a newer leader exists"));
      case "silent":
        return new Promise(() => {});
    }
  }

  /** Wins an election: a new term with its first entry, not yet committed. */
  becomeLeader(): void {
    this.term++;
    this.role = "leader";
    this.leader = this.self;
    const payload = NO_PAYLOAD;
    const first = this.#log.append({ kind: "noop", term: this.term, span: 0, payload });
    this.#termStartIndex = first.index;
    this.#listener.onRole({ role: this.role, term: this.term, leader: this.leader });
  }

  /** Follows the leader of a later term, which replaces uncommitted entries here. */
  becomeFollower(options: { readonly leader: number; readonly truncate: boolean }): void {
    this.term++;
    this.role = "follower";
    this.leader = options.leader;
    if (options.truncate) this.#log.truncateFrom(this.#log.hardState.commit + 1);
    this.#listener.onRole({ role: this.role, term: this.term, leader: this.leader });
  }

  /** Appends an entry of another leader. */
  receive(fields: Pick<Frame, "kind" | "payload" | "span">): void {
    assert(this.role === "follower", "only a follower receives");
    this.#log.append({ ...fields, term: this.term });
  }

  /** Commits the log up to an index, by default all of it. */
  commit(index = this.#log.lastIndex): void {
    const { frames, firstIndex, hardState } = this.#log;
    const from = hardState.commit;
    hardState.commit = index;
    this.#listener.onCommitted(frames.slice(from + 1 - firstIndex, index + 1 - firstIndex));
    for (const resume of this.#deferred.splice(0)) resume();
  }

  /** Delivers committed frames after an index again, as a restarted group does. */
  replay(afterIndex: number): void {
    const { frames, firstIndex, hardState } = this.#log;
    const committed = frames.slice(afterIndex + 1 - firstIndex, hardState.commit + 1 - firstIndex);
    this.#listener.onCommitted(committed);
  }

  durable(index = this.#log.lastIndex): void {
    this.#listener.onDurable?.(index);
  }
}
