import { assert, CodedError, type Timers } from "@stratalog/base";
import type {
  Frame,
  FrameKind,
  GroupListener,
  GroupRole,
  Proposal,
  ProposalResult,
  Replication,
} from "@stratalog/raft-host";

/** One replica's end of a {@link FakeRaftCluster}. */
export class FakeRaftGroup implements Replication {
  readonly self: number;
  /** Commands take no offsets. */
  readonly nextOffset = 0;
  readonly reachesMajority = true;
  readonly listener: GroupListener;
  term = 0;
  role: GroupRole["role"] = "follower";
  leader: number | undefined;
  isLeaderReady = false;
  /** Index of the last frame that was delivered. */
  deliveredIndex: number;
  /** Refuses the next proposals with this reason. */
  refusal: Extract<ProposalResult, { ok: false }>["reason"] | undefined;
  readonly #cluster: FakeRaftCluster;

  constructor(cluster: FakeRaftCluster, self: number, listener: GroupListener, from: number) {
    this.#cluster = cluster;
    this.self = self;
    this.listener = listener;
    this.deliveredIndex = from;
  }

  propose(proposal: Proposal): ProposalResult {
    if (this.refusal !== undefined) return { ok: false, reason: this.refusal };
    return this.#cluster.propose(this, proposal.kind, proposal.payload);
  }

  confirmLeadership(): Promise<number> {
    if (!this.#cluster.confirms(this)) {
      return Promise.reject(new CodedError("NOT_LEADER", "a newer leader exists"));
    }
    return Promise.resolve(this.#cluster.commitIndex);
  }
}

/**
 * A Raft group of several replicas. The test controls its elections, commits and losses. Entries
 * commit `commitMs` after they were proposed, or on `commit()` when that is undefined.
 */
export class FakeRaftCluster {
  readonly #timers: Timers;
  readonly #commitMs: number | undefined;
  #members = new Set<FakeRaftGroup>();
  #leader: FakeRaftGroup | undefined;
  #log: Frame[] = [];
  #term = 0;
  commitIndex = 0;

  constructor(timers: Timers, options: { readonly commitMs?: number } = {}) {
    this.#timers = timers;
    this.#commitMs = options.commitMs;
  }

  /** Adds a replica, which gets the committed entries after `appliedIndex`. */
  join(self: number, listener: GroupListener, appliedIndex: number): FakeRaftGroup {
    const group = new FakeRaftGroup(this, self, listener, appliedIndex);
    this.#members.add(group);
    return group;
  }

  /**
   * Delivers the missing committed entries to a replica. Call it once a new replica is attached.
   */
  deliver(group: FakeRaftGroup): void {
    const frames = this.#log.slice(group.deliveredIndex, this.commitIndex);
    group.deliveredIndex = Math.max(group.deliveredIndex, this.commitIndex);
    if (frames.length > 0) group.listener.onCommitted(frames);
    const isOwnTerm = this.#log.some(({ term, index }) => {
      return term === this.#term && index <= this.commitIndex;
    });
    if (group === this.#leader) group.isLeaderReady = isOwnTerm;
  }

  /** Removes a replica, as after a crash. */
  remove(group: FakeRaftGroup): void {
    this.#members.delete(group);
    if (this.#leader === group) this.#leader = undefined;
  }

  /** Makes a replica the leader of a new term; uncommitted entries are lost. */
  elect(group: FakeRaftGroup): void {
    assert(this.#members.has(group), "only members lead");
    this.#term += 1;
    this.#log = this.#log.slice(0, this.commitIndex);
    this.#leader = group;
    for (const member of this.#members) this.#become(member, member === group);
    this.#append("noop", new Uint8Array(0));
  }

  /** Elects a leader without informing the previous one. */
  electBehind(group: FakeRaftGroup, unaware: FakeRaftGroup): void {
    this.#members.delete(unaware);
    this.elect(group);
    this.#members.add(unaware);
  }

  confirms(group: FakeRaftGroup): boolean {
    return group === this.#leader && group.isLeaderReady;
  }

  propose(group: FakeRaftGroup, kind: FrameKind, payload: Uint8Array): ProposalResult {
    if (group.role !== "leader") return { ok: false, reason: "not-leader" };
    // A deposed leader that does not know of the new leader accepts entries that will never commit.
    if (group !== this.#leader) {
      return { ok: true, index: this.#log.length + 1, term: group.term, baseOffset: 0 };
    }
    const { index, term, baseOffset } = this.#append(kind, payload);
    return { ok: true, index, term, baseOffset };
  }

  /** Commits everything and delivers it to every replica. */
  commit(): void {
    this.commitIndex = this.#log.length;
    for (const member of this.#members) this.deliver(member);
  }

  #become(member: FakeRaftGroup, isLeader: boolean): void {
    member.term = this.#term;
    member.role = isLeader ? "leader" : "follower";
    member.leader = this.#leader?.self;
    member.isLeaderReady = false;
    member.listener.onRole({ role: member.role, term: member.term, leader: member.leader });
  }

  #append(kind: FrameKind, payload: Uint8Array): Frame {
    const frame: Frame = {
      kind,
      term: this.#term,
      index: this.#log.length + 1,
      baseOffset: 0,
      span: 0,
      payload,
      byteLength: 40 + payload.length,
    };
    this.#log.push(frame);
    if (this.#commitMs !== undefined) {
      this.#timers.after(this.#commitMs, () => {
        if (this.#log[frame.index - 1] === frame && frame.index > this.commitIndex) this.commit();
      });
    }
    return frame;
  }
}
