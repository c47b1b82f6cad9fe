import { RaftLog } from "./log/raft-log.ts";
import { isLearner, isVoter, restoreConfState } from "./membership/configuration.ts";
import type { AppendResponse, Message, VoteRequest, VoteResponse } from "./messages.ts";
import type { ResolvedOptions } from "./options.ts";
import type { Want } from "./ready.ts";
import { FOLLOWER, type Role } from "./role.ts";
import {
  type ConfState,
  type HardState,
  NO_REPLICA,
  type ReadState,
  type ReplicaId,
} from "./types.ts";

/**
 * The whole state of one replica, and its outputs until `ready()` hands them out. The rules that
 * change it are in the files beside this one. Only `transitions.ts` writes `role` and `term`.
 */
export class ReplicaState {
  readonly id: ReplicaId;
  readonly options: ResolvedOptions;
  readonly log: RaftLog;
  term: number;
  vote: ReplicaId;
  /** Known leader of `term`; `NO_REPLICA` for none. */
  leader: ReplicaId = NO_REPLICA;
  role: Role = FOLLOWER;
  confState: ConfState;
  /**
   * Ticks since this replica had a message of its leader, granted a vote, or, as leader, checked
   * its quorum.
   */
  electionElapsed = 0;
  /** Ticks of silence after which this replica campaigns, in [electionTicks, 2 * electionTicks). */
  randomizedElectionTicks = 0;
  /** Ticks since the application was asked to load committed entries from disk. */
  pendingApplyTicks = 0;
  /** Messages to other replicas that may leave at once. */
  messages: Message[] = [];
  /** Messages, also to this replica itself, that wait until all state so far is durable. */
  messagesAfterAppend: (AppendResponse | VoteRequest | VoteResponse)[] = [];
  readStates: ReadState[] = [];
  /** Ranges of the log that are not in memory: the application loads them from disk. */
  wants: Want[] = [];

  constructor(options: ResolvedOptions) {
    this.id = options.id;
    this.options = options;
    const { hardState, confState, configurationIndexes } = options.storage.initialState();
    this.confState = restoreConfState(confState);
    this.term = hardState.term;
    this.vote = hardState.vote;
    this.log = new RaftLog({
      storage: options.storage,
      commit: hardState.commit,
      applied: options.applied,
      configurationIndexes,
      maxApplyingBytes: options.maxCommittedBytesPerReady,
    });
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** Sends a message that may leave before anything is durable. */
  send(message: Message): void {
    this.messages.push(message);
  }

  /**
   * Sends a vote or an acknowledgement of log entries. It promises state that must survive a
   * restart (thesis, section 3.8), so it waits for the disk. Refusals wait too, since they may
   * depend on state that is not durable yet. A vote request waits if the log that it describes is
   * not durable yet.
   */
  sendAfterAppend(message: AppendResponse | VoteRequest | VoteResponse): void {
    this.messagesAfterAppend.push(message);
  }

  /** Acknowledges to `to` that the log is durable and matches through `index`. */
  acknowledge(to: ReplicaId, index: number): void {
    this.sendAfterAppend({
      type: "append-response",
      from: this.id,
      to,
      term: this.term,
      index,
      reject: false,
      hintIndex: 0,
      hintTerm: 0,
    });
  }

  /**
   * Whether this replica may be elected: it is a voter, and no snapshot is about to replace its
   * state.
   */
  get isPromotable(): boolean {
    return (
      isVoter(this.confState, this.id) &&
      !isLearner(this.confState, this.id) &&
      this.log.unstable.snapshot === undefined
    );
  }

  /**
   * Whether an entry of the current term is committed. A leader without one does not know which of
   * its earlier entries are committed (Raft paper, section 8).
   */
  get hasCommittedInTerm(): boolean {
    return this.log.term(this.log.committed) === this.term;
  }
}
