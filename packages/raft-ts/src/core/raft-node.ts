import { appliedTo } from "./applying.ts";
import { maybeCampaign, usualCampaign } from "./election.ts";
import type { StepOutcome } from "./follower.ts";
import { handleSnapshotOutcome, handleUnreachable, sendCommit, startTransfer } from "./leader.ts";
import { isMember } from "./membership/configuration.ts";
import { applyConfChange, applyConfState } from "./membership/reconfigure.ts";
import type { Message } from "./messages.ts";
import { type RaftOptions, resolveOptions } from "./options.ts";
import { type EntryDraft, proposeAsLeader, type ProposeResult } from "./proposals.ts";
import { stepReplica, tickReplica } from "./raft-core.ts";
import { handleReadRequest, type ReadIndexResult } from "./read-index.ts";
import { ReadyAssembly } from "./ready-assembly.ts";
import type { Ready } from "./ready.ts";
import { ReplicaState } from "./replica-state.ts";
import { retryPendingReads } from "./replication.ts";
import type { BasicStatus, Status } from "./status.ts";
import { isSettled } from "./settled.ts";
import { basicStatusOf, statusOf } from "./status-of.ts";
import { becomeFollower } from "./transitions.ts";
import {
  APPEND_WORKER,
  APPLY_WORKER,
  type ConfChange,
  type ConfState,
  type EntryData,
  NO_REPLICA,
  type ReadContext,
  type ReplicaId,
  type RoleName,
} from "./types.ts";

/**
 * The result of `RaftNode.step`. None needs a reaction beyond a log line. `taken` includes messages
 * without effect, such as stale ones. `unknown-sender` is a response from a replica that is not a
 * member. `not-a-peer-message` is a storage message that is not a local worker's response.
 */
export type StepResult = StepOutcome | "unknown-sender" | "not-a-peer-message";

/**
 * One replica of one Raft group: a deterministic state machine without I/O, clock or randomness of
 * its own. The methods are its inputs; `ready()` returns its outputs as a Ready: a batch of things
 * to store, send and apply.
 *
 * When each call is legal:
 *
 * - `ready()` hands out each piece of work once. In synchronous mode at most one Ready is open:
 *   `advance(ready)` must come before the next `ready()`. With `asyncStorageWrites`, `advance` is
 *   never called. Any number of Readies may be open, and their storage messages must be carried out
 *   in order.
 * - `applyConfChange(change)` must be called for each committed configuration entry while it is
 *   applied: before `advance`, or before the response of its storage-apply message is passed to
 *   `step`.
 * - Every other method may be called at any time, also between `ready()` and `advance()`.
 */
export class RaftNode {
  readonly #state: ReplicaState;
  readonly #assembly: ReadyAssembly;

  /** Starts as a follower with the stored state. Throws `RangeError` for invalid options. */
  constructor(options: RaftOptions) {
    this.#state = new ReplicaState(resolveOptions(options));
    becomeFollower(this.#state, this.#state.term, NO_REPLICA);
    this.#assembly = new ReadyAssembly(this.#state);
  }

  /** One step of logical time. */
  tick(): void {
    tickReplica(this.#state);
  }

  /**
   * Starts an election now, with a pre-vote if that is enabled. Does nothing when this replica
   * leads, may not be elected, or has committed configuration entries to apply. `force` skips the
   * pre-vote and makes voters answer although their leader is alive; it is for an operator, or for
   * a transfer that the old leader asked for. Returns whether it campaigns.
   */
  campaign(options?: { readonly force?: boolean }): boolean {
    const kind = options?.force === true ? "forced" : usualCampaign(this.#state);
    return maybeCampaign(this.#state, kind);
  }

  /**
   * Makes a follower forget its leader, so that it may grant its vote to another replica. Ignored
   * in other roles. Also ignored with lease reads, which rely on followers not voting for an
   * election timeout.
   */
  forgetLeader(): "done" | "ignored-for-lease" {
    const state = this.#state;
    if (state.role.name !== "follower") return "done";
    if (state.options.readMode === "lease") return "ignored-for-lease";
    state.leader = NO_REPLICA;
    return "done";
  }

  /**
   * Asks the current leader to transfer leadership to `to`. The attempt ends after an election
   * timeout.
   */
  transferLeadership(to: ReplicaId): void {
    const { role } = this.#state;
    // A follower forwards the request to its leader. In that message `from` names the target.
    if (role.name === "leader") startTransfer(this.#state, role, to);
    else this.step({ type: "transfer-leader", from: to, to: this.#state.id, term: 0 });
  }

  /**
   * Requests an index at which a read is linearizable. The response comes in `Ready.readStates`, or
   * never.
   */
  readIndex(context: ReadContext): ReadIndexResult {
    const state = this.#state;
    const { id: from, role, leader } = state;
    if (role.name === "leader") return handleReadRequest(state, role, { from, context });
    if (leader === NO_REPLICA) return { accepted: false, reason: "no-leader" };
    state.send({ type: "read-index", from, to: leader, term: 0, context });
    return { accepted: true };
  }

  /**
   * Appends one entry on the leader. The returned index and term are final if the entry is ever
   * committed.
   */
  propose(data: EntryData): ProposeResult {
    return this.#propose([{ type: "normal", data }]);
  }

  /** Appends several entries, all or none; returns the position of the last one. */
  proposeBatch(data: readonly EntryData[]): ProposeResult {
    if (data.length === 0) throw new RangeError("a batch of proposals must not be empty");
    return this.#propose(data.map((one) => ({ type: "normal", data: one })));
  }

  /**
   * Proposes a configuration change. A change that may not start now (another one is unapplied, or
   * it does not fit the current configuration) is appended as an empty normal entry.
   * `refusedChange` then has the reason.
   */
  proposeConfChange(change: ConfChange): ProposeResult {
    return this.#propose([{ type: "conf-change", change }]);
  }

  /**
   * Makes a committed change effective. Returns the new configuration, which must be stored with
   * the applied index.
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.#state, change);
  }

  /**
   * Replaces `applyConfChange` for applications whose changes carry their result, which the leader
   * computed with `changeConfiguration`. A replica then need not know the previous configuration.
   */
  applyConfState(confState: ConfState): void {
    applyConfState(this.#state, confState);
  }

  /** Takes a message from the network, or a response from a local worker. */
  step(message: Message): StepResult {
    switch (message.type) {
      case "storage-append":
      case "storage-apply":
        return "not-a-peer-message";
      case "storage-append-response":
        if (message.from !== APPEND_WORKER) return "not-a-peer-message";
        break;
      case "storage-apply-response":
        if (message.from !== APPLY_WORKER) return "not-a-peer-message";
        break;
      case "append-response":
      case "heartbeat-response":
      case "vote-response":
      case "pre-vote-response":
      case "read-index-response":
        if (!isMember(this.#state.confState, message.from)) return "unknown-sender";
        break;
      case "append":
      case "heartbeat":
      case "snapshot":
      case "vote-request":
      case "pre-vote-request":
      case "propose":
      case "transfer-leader":
      case "timeout-now":
      case "read-index":
        break;
    }
    return stepReplica(this.#state, message);
  }

  /** Whether `ready()` would return any work. Cheap: call it after every input. */
  hasReady(): boolean {
    return this.#assembly.hasReady();
  }

  /** Takes the collected work. */
  ready(): Ready {
    return this.#assembly.take();
  }

  /** Synchronous mode: the work of the last Ready is done. */
  advance(_ready: Ready): void {
    for (const message of this.#assembly.takeStepsOnAdvance()) {
      stepReplica(this.#state, message);
    }
  }

  /**
   * On a leader without `announceCommits`: whether `peer` learns each commit index at once all the
   * same, beginning with the present one. The choice ends with the leadership.
   */
  announceCommitsTo(peer: ReplicaId, isOn: boolean): void {
    const { role } = this.#state;
    const progress = role.name === "leader" ? role.progress.find(peer) : undefined;
    if (progress === undefined || progress.wantsCommits === isOn) return;
    progress.wantsCommits = isOn;
    if (isOn) sendCommit(this.#state, progress);
  }

  /** The transport lost a message to `peer`: probe it instead of streaming. */
  reportUnreachable(peer: ReplicaId): void {
    const { role } = this.#state;
    if (role.name === "leader") handleUnreachable(role, peer);
  }

  /** Reports how a snapshot transfer to `peer` ended. Must be called when it failed. */
  reportSnapshot(peer: ReplicaId, outcome: "delivered" | "failed"): void {
    const { role } = this.#state;
    if (role.name === "leader") handleSnapshotOutcome(role, peer, outcome);
  }

  /**
   * Reports that entries which `Ready.wants` asked to load from disk are in memory now. `reader` is
   * the request's `for`: the follower that needs them, or "apply". Unnecessary and stale calls are
   * harmless.
   */
  entriesAvailable(reader: ReplicaId | "apply"): void {
    const state = this.#state;
    if (reader === "apply") state.log.applyIsPending = false;
    else if (state.role.name === "leader") retryPendingReads(state, state.role, reader);
  }

  /**
   * Counts the committed entries through `index` as applied, so that no Ready hands them out. It is
   * for an application that started ahead of the option `applied`, and has dropped those entries.
   */
  skipApplied(index: number): void {
    appliedTo(this.#state, index, 0);
  }

  /**
   * Whether this replica is idle: its whole log is applied, and it only exchanges heartbeats. On a
   * leader every member must also have the whole log, except those for which `isAbsent` is true.
   * With `mayAwaitEntries`, committed entries may still wait for `entriesAvailable`.
   */
  isSettled(
    isAbsent: (peer: ReplicaId) => boolean = () => false,
    mayAwaitEntries = false,
  ): boolean {
    return isSettled(this.#state, isAbsent, mayAwaitEntries);
  }

  /** The cheap part of `status()`: allocates only the returned object. */
  basicStatus(): BasicStatus {
    return basicStatusOf(this.#state);
  }

  /** The whole state, for operators and metrics; not for the hot path. */
  status(): Status {
    return statusOf(this.#state);
  }

  get id(): ReplicaId {
    return this.#state.id;
  }

  get term(): number {
    return this.#state.term;
  }

  get role(): RoleName {
    return this.#state.role.name;
  }

  /** Known leader of the term; `NO_REPLICA` for none. */
  get leader(): ReplicaId {
    return this.#state.leader;
  }

  get commitIndex(): number {
    return this.#state.log.committed;
  }

  get appliedIndex(): number {
    return this.#state.log.applied;
  }

  /**
   * Index of the last entry, durable or not. On a leader the next proposal gets the index after it.
   */
  get lastIndex(): number {
    return this.#state.log.lastIndex;
  }

  /**
   * Not a stable API. Replaces the random election timeout until the next change of term or role.
   */
  setRandomizedElectionTimeout(ticks: number): void {
    this.#state.randomizedElectionTicks = ticks;
  }

  #propose(drafts: readonly EntryDraft[]): ProposeResult {
    const state = this.#state;
    const { role } = state;
    if (role.name === "leader") return proposeAsLeader(state, role, drafts);
    if (role.name !== "follower" || state.leader === NO_REPLICA) {
      return { accepted: false, reason: "no-leader" };
    }
    if (state.options.disableProposalForwarding) return { accepted: false, reason: "not-leader" };
    state.send({
      type: "propose",
      from: state.id,
      to: state.leader,
      term: 0,
      // The leader assigns the positions.
      entries: drafts.map((draft) => ({ ...draft, index: 0, term: 0 })),
    });
    return { accepted: true, index: undefined, term: undefined };
  }
}
