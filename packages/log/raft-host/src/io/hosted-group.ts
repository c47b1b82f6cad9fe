import { assert, CodedError, type GroupNumber } from "@stratalog/base";
import {
  type Message,
  NO_REPLICA,
  type RaftNode,
  type RoleName,
  type Snapshot,
  type Want,
} from "raft-ts";
import { snapshotData } from "../core/entry-frames.ts";
import { isRaftWireMessage, NO_FRAMES } from "../core/wire-message.ts";
import type { Frame } from "../ports/frame.ts";
import type { GroupWrite, LogView } from "../ports/log-storage.ts";
import type { Membership, MemberStep, WantedMembers } from "../ports/membership.ts";
import type {
  GroupListener,
  GroupStatus,
  Proposal,
  ProposalResult,
  RaftGroup,
} from "../ports/raft-group.ts";
import { Applier, Delivery } from "./applier.ts";
import { createNode, electionDelayTicks } from "./create-node.ts";
import { failureOf, type GroupFailure } from "./group-failure.ts";
import type { HostedGroupOptions } from "./group-host.ts";
import { GroupStorage, type GroupWork } from "./group-storage.ts";
import { Leadership } from "./leadership.ts";
import { GroupHibernation } from "./liveness/group-hibernation.ts";
import { StoppedPeers } from "./liveness/stopped-replicas.ts";
import { LogAdapter } from "./log-adapter.ts";
import { GroupMembers } from "./membership/group-members.ts";
import { MemberSteps } from "./membership/member-steps.ts";
import { ReadRequests } from "./read-requests.ts";
import { createSnapshot } from "./snapshot-source.ts";
import type { CollectedWork } from "./collected-work.ts";

/**
 * One Raft group on a host, around its core (`node`, the algorithm without I/O). In a turn of the
 * event loop, `collect` first makes a storage write of the core's pending work. Once the storage
 * has the writes of all groups, `finish` informs the listener and sends the messages.
 *
 * Invariant: the listener gets committed entries only.
 */
export class HostedGroup implements RaftGroup {
  readonly group: GroupNumber;
  readonly self: number;
  readonly members: GroupMembers;
  readonly listener: GroupListener;
  readonly node: RaftNode;
  readonly view: LogView;
  readonly hibernation: GroupHibernation;
  readonly stoppedPeers = new StoppedPeers();
  readonly #options: HostedGroupOptions<HostedGroup>;
  readonly #adapter: LogAdapter;
  readonly #reads: ReadRequests;
  readonly #storage: GroupStorage;
  readonly #delivery: Delivery;
  readonly #leadership: Leadership;
  readonly #applier: Applier;
  #steps: MemberSteps | undefined;
  #collected: CollectedWork | undefined;
  /** The listener is storing a leader's snapshot; `#collected` waits until it is done. */
  #isInstalling = false;
  #failure: string | undefined;
  #role: RoleName = "follower";
  #term = 0;
  #leader = NO_REPLICA;
  #reportedCommitIndex = 0;
  readonly #firstCommitIndex: number;
  #hasCaughtUp = false;

  constructor(options: HostedGroupOptions<HostedGroup>) {
    const { group, self, replicas, listener, view, codec, limits, appliedIndex } = options;
    this.#options = options;
    this.group = group;
    this.self = self;
    this.members = new GroupMembers(self, replicas, view.membership);
    this.listener = listener;
    this.view = view;
    this.#reads = new ReadRequests(limits.readCountMax);
    this.#delivery = new Delivery(appliedIndex);
    assert(
      appliedIndex >= view.firstIndex - 1,
      () => `group ${group}: the log starts at ${view.firstIndex}, after unapplied entries`,
    );
    const snapshot = (): Snapshot | "pending" => this.#createSnapshot();
    this.#adapter = new LogAdapter({ view, membership: this.membership, snapshot });
    this.#storage = new GroupStorage({ group, view, codec, adapter: this.#adapter });
    const node = createNode(options, this.#adapter, this.members);
    this.node = node;
    this.#leadership = new Leadership({ ...options, node });
    this.#applier = new Applier({
      listener,
      storage: this.#storage,
      delivery: this.#delivery,
      members: this.members,
      onMembership: (membership) => this.#applyMembership(membership),
      onDelivered: (frame) => this.#leadership.settle(frame),
    });
    this.hibernation = new GroupHibernation({
      self,
      node,
      storage: this.#storage,
      members: this.members,
      isChanging: () => this.#steps?.isUnderWay === true,
      isAbsent: (id) => this.isAbsent(id),
    });
    this.#term = node.term;
    this.#firstCommitIndex = node.commitIndex;
  }

  /**
   * The term that belongs to `role` and `leader`. The core may have entered a later term in this
   * turn: the old role with the new term would name two leaders for one term.
   */
  get term(): number {
    return this.#term;
  }

  get role(): RoleName {
    return this.#role;
  }

  get leader(): number | undefined {
    return this.#leader === NO_REPLICA ? undefined : this.#leader;
  }

  get commitIndex(): number {
    return this.node.commitIndex;
  }

  get lastIndex(): number {
    return this.node.lastIndex;
  }

  get nextOffset(): number {
    return this.#leadership.isHeld ? this.#leadership.nextOffset : this.view.nextOffset;
  }

  get isLeaderReady(): boolean {
    return this.#leadership.isHeld && this.#delivery.term === this.#leadership.term;
  }

  get reachesMajority(): boolean {
    const { voters } = this.membership.confState;
    const reached = voters.filter((id) => id === this.self || !this.isAbsent(id));
    return reached.length > voters.length / 2;
  }

  get membership(): Membership {
    return this.members.current;
  }

  get isReplaying(): boolean {
    return this.node.appliedIndex < this.#firstCommitIndex;
  }

  get hasCaughtUp(): boolean {
    // A leader asks to hibernate only when its followers have everything.
    this.#hasCaughtUp ||= this.#role === "leader" || this.hibernation.isHibernating;
    return this.#hasCaughtUp;
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Writes that are not durable yet. */
  get pendingWriteCount(): number {
    return this.#storage.pendingCount;
  }

  propose(proposal: Proposal): ProposalResult {
    const result = this.#leadership.propose(proposal);
    if (result.ok) this.#options.host.markDirty(this);
    return result;
  }

  confirmLeadership(): Promise<number> {
    if (!this.#leadership.isHeld) {
      const message = `this broker does not lead group ${this.group}; ask its leader`;
      return Promise.reject(new CodedError("NOT_LEADER", message));
    }
    this.#options.host.markDirty(this);
    return this.#reads.add((context) => this.node.readIndex(context).accepted);
  }

  stepTowards(wanted: WantedMembers): MemberStep {
    if (!this.#leadership.isHeld) return { type: "not-leader" };
    this.#options.host.markDirty(this);
    this.#steps ??= new MemberSteps(this, this.#options);
    return this.#steps.take(wanted);
  }

  /** Whether another replica has stopped, or its host cannot be reached. */
  isAbsent(replica: number): boolean {
    return this.#options.host.isAbsent(replica) || this.stoppedPeers.has(replica);
  }

  transferLeadership(to: number): void {
    if (!this.#leadership.isHeld || !this.membership.confState.voters.includes(to)) return;
    this.node.transferLeadership(to);
    this.#options.host.markDirty(this);
  }

  announceCommitsTo(follower: number, isOn: boolean): void {
    this.node.announceCommitsTo(follower, isOn);
    // An idle group has nothing to send, and stays asleep.
    if (this.node.hasReady()) this.#options.host.markDirty(this);
  }

  status(): GroupStatus {
    // A scrape asks every group, and a spread would copy each status field by field.
    return Object.assign(this.node.status(), {
      group: this.group,
      nextOffset: this.nextOffset,
      durableIndex: this.#storage.durableIndex,
      recentCommitIndex: this.#leadership.sampleCommit(),
      failure: this.#failure,
      stoppedReplicas: this.members.others.filter((id) => this.stoppedPeers.has(id)),
    });
  }

  /** A tick of the host, for a group that is awake. */
  tick(): void {
    this.#leadership.sampleCommit();
    this.node.tick();
  }

  /** First step of a turn: the group's storage write. Undefined when there is nothing to do. */
  collect(): GroupWork | undefined {
    if (this.#failure !== undefined || this.#isInstalling) return undefined;
    this.#reads.endTurn();
    if (this.#collected === undefined) {
      if (this.node.appliedIndex < this.#options.appliedIndex) this.#skipDroppedFrames();
      if (!this.node.hasReady()) return undefined;
      const ready = this.node.ready();
      for (const state of ready.readStates) this.#reads.confirm(state);
      const { messages, wants } = ready;
      const append = messages.find((message) => message.type === "storage-append");
      const { term, role, leader, commitIndex } = this.node;
      const state = { term, role, leader, commitIndex };
      this.#collected = { messages, wants, append, state, truncatedFrom: undefined };
      if (append?.snapshot !== undefined && !this.#install(append.snapshot)) return undefined;
    }
    const snapshotIndex = this.#collected.append?.snapshot?.index ?? 0;
    assert(snapshotIndex <= this.#delivery.index, "the listener lacks the snapshot of the new log");
    try {
      const work = this.#storage.beginWrite(this.#collected.append, this.node.role !== "leader");
      this.#collected.truncatedFrom = work.truncatedFrom;
      return work;
    } catch (error) {
      this.fail(failureOf(error));
      return undefined;
    }
  }

  /**
   * After a crash the core replays frames that the listener has applied already. The listener may
   * drop those from the log at any time, and the core must then not ask for them.
   */
  #skipDroppedFrames(): void {
    const { node, view } = this;
    const index = Math.min(view.firstIndex - 1, this.#options.appliedIndex, node.commitIndex);
    if (index > node.appliedIndex) node.skipApplied(index);
  }

  /** Second step of a turn, after the storage took the writes and made them visible. */
  finish(): void {
    const collected = this.#collected;
    if (collected === undefined || this.#isInstalling || this.#failure !== undefined) return;
    this.#collected = undefined;
    this.#reportRole(collected.state);
    if (collected.truncatedFrom !== undefined) this.listener.onTruncated?.(collected.truncatedFrom);
    for (const message of this.hibernation.inOrder(collected.messages)) {
      if (message.type === "storage-apply") {
        const lastIndex = message.entries.at(-1)?.index ?? 0;
        assert(lastIndex <= collected.state.commitIndex, "delivery of uncommitted entries");
        const failure = this.#applier.apply(message);
        if (failure !== undefined) return this.fail(failure);
        for (const response of message.responses) this.deliver(response);
      } else if (message.type !== "storage-append") {
        this.deliver(message);
      }
    }
    this.#reportCommit(collected.state);
    this.#reads.release(this.#delivery.index);
    for (const want of collected.wants) this.#options.host.fetch(this, want);
    if (this.node.hasReady()) this.#options.host.resume(this);
  }

  /** Called when a write of this group is durable. */
  completeWrite(): void {
    if (this.#storage.complete()) this.listener.onDurable?.(this.#storage.durableIndex);
  }

  /** Delivers a message of the Raft core to another replica, or back to this one. */
  deliver(message: Message): void {
    if (this.#failure !== undefined) return;
    const { host } = this.#options;
    if (message.to === this.self) {
      this.node.step(message);
      host.resume(this);
    } else if (message.type === "snapshot") {
      host.sendSnapshot(this.group, message);
    } else {
      assert(isRaftWireMessage(message), () => `a ${message.type} message cannot be sent`);
      const frames =
        message.type === "append" ? this.#storage.framesOf(message.entries) : NO_FRAMES;
      if (frames === undefined) return;
      if (message.type === "pre-vote-response" && message.reject) host.onCandidateRefused(this);
      const hibernates = this.hibernation.hibernatesWith(message);
      host.send(message.to, { group: this.group, message, frames, hibernates });
      if (hibernates && message.type === "heartbeat-response") host.follow(this);
    }
  }

  /**
   * Takes a message of another replica. When the two logs contradict each other, this replica stops
   * and the other groups continue. The cause need not be a bug: a restored backup does that too.
   */
  receive(message: Message): void {
    try {
      this.node.step(message);
      // Only an append has the leader's whole commit index; a heartbeat's ends at this log's end.
      if (message.type === "append" && message.term === this.node.term) {
        this.#hasCaughtUp ||= this.node.commitIndex >= message.commit;
      }
    } catch (error) {
      this.fail(failureOf(error));
    }
  }

  /** A write of the commit index, if the stored one is older. No message depends on it. */
  takeCommitWrite(): GroupWrite | undefined {
    return this.#failure === undefined ? this.#storage.takeCommitWrite() : undefined;
  }

  /**
   * Handles a read that met damaged entries, and returns whether the replica can go on. A partition
   * waits for their repair. A state machine gets none, and sends a snapshot in their place.
   */
  passHole({ for: reader, from }: Want): boolean {
    if (this.listener.createSnapshot === undefined) return true;
    if (from <= this.node.appliedIndex) this.#adapter.markUnreadable(from);
    return reader !== "apply";
  }

  /** Takes the frames that were read from disk for the core. */
  acceptFetched(reader: Want["for"], frames: readonly Frame[] | "compacted"): void {
    if (this.#failure !== undefined) return;
    const isCurrent = ({ index, term }: Frame): boolean => this.view.term(index) === term;
    const current = frames === "compacted" ? [] : frames.filter(isCurrent);
    // If the log was truncated during the read, all frames are dropped and the core asks again.
    if (current.length > 0 && current.length === frames.length) this.#adapter.keep(reader, current);
    this.node.entriesAvailable(reader);
    this.#options.host.resume(this);
  }

  /** Stops this replica for good: it no longer votes, leads or acknowledges. */
  fail(failure: GroupFailure): void {
    if (this.#failure !== undefined) return;
    this.#failure = failure.reason;
    this.#reportRole({ term: this.#term, role: "follower", leader: NO_REPLICA });
    this.close();
    this.#options.host.onFailed(this, failure);
  }

  /** Ends the leadership and rejects all pending reads. */
  close(): void {
    this.#leadership.end();
    this.#steps = undefined;
    this.#reads.rejectAll();
  }

  /** Nothing awaits the membership's write: if a crash loses it, the restart replays the entry. */
  #applyMembership(membership: Membership): void {
    const { node, members } = this;
    const { host, electionTicks } = this.#options;
    const followsVoter = node.role === "follower" && members.isVoter(node.leader);
    members.apply(membership);
    node.applyConfState(membership.confState);
    node.setRandomizedElectionTimeout(electionTicks + electionDelayTicks(this.#options, members));
    this.#adapter.truncate(0); // A removed replica would never read the run fetched for it.
    this.stoppedPeers.retain(members.others);
    host.store(this, this.#storage.takeStateWrite(membership));
    if (followsVoter && !members.isVoter(node.leader)) host.onLeaderDemoted(this);
  }

  /** Hands a snapshot to the listener. Returns false if the listener is still storing it. */
  #install(snapshot: Snapshot): boolean {
    const { index, term } = snapshot;
    const { bytes, nextOffset, membership } = snapshotData(snapshot.data);
    this.members.install(membership);
    if (index <= this.#delivery.index) return true;
    const stored = this.listener.onSnapshot?.({ index, term, data: bytes, nextOffset });
    this.#delivery.jump({ index, term, nextOffset });
    if (!(stored instanceof Promise)) return true;
    this.#isInstalling = true;
    stored.then(
      () => {
        this.#isInstalling = false;
        this.#options.host.markDirty(this);
      },
      (error: unknown) => {
        const reason = `the snapshot could not be stored: ${String(error)}`;
        this.fail({ reason, isDamaged: false });
      },
    );
    return false;
  }

  /**
   * Reports entries that the followers made durable before this leader's own disk did. They are
   * committed, and not applied yet.
   */
  #reportCommit({ term, role, commitIndex }: CollectedWork["state"]): void {
    if (role !== "leader" || commitIndex <= this.#delivery.index) return;
    if (commitIndex === this.#reportedCommitIndex) return;
    assert(commitIndex > this.#reportedCommitIndex, "the reported commit index fell");
    this.#reportedCommitIndex = commitIndex;
    this.listener.onCommitIndex?.(commitIndex, term);
  }

  #reportRole({ term, role, leader }: Omit<CollectedWork["state"], "commitIndex">): void {
    if (this.#term === term && this.#role === role && this.#leader === leader) return;
    assert(term >= this.#term, "the reported term fell");
    if (this.#role !== role) this.#options.host.onRole(this.#role, role);
    this.#term = term;
    this.#role = role;
    this.#leader = leader;
    const leadingTerm = role === "leader" ? term : 0;
    if (this.#leadership.term !== leadingTerm) {
      this.close();
      if (leadingTerm !== 0) this.#leadership.begin(leadingTerm);
    }
    this.listener.onRole({ role, term, leader: this.leader });
  }

  #createSnapshot(): Snapshot | "pending" {
    const { view, listener, membership } = this;
    if (this.#options.host.wasTooLarge(this.group)) return "pending";
    return createSnapshot({
      view,
      listener,
      log: this.#adapter,
      delivery: this.#delivery,
      membership,
      fetch: (index) => {
        const want = { for: this.self, from: index, to: index + 1, maxBytes: 1 };
        this.#options.host.fetch(this, want);
      },
    });
  }
}
