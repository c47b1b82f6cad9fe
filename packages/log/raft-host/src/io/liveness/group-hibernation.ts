import type { Message, RaftNode } from "raft-ts";
import type { RaftWireMessage, WireMessage } from "../../core/wire-message.ts";
import type { GroupStorage } from "../group-storage.ts";
import type { GroupMembers } from "../membership/group-members.ts";

export interface GroupHibernationOptions {
  readonly self: number;
  readonly node: RaftNode;
  readonly storage: GroupStorage;
  readonly members: GroupMembers;
  /** Whether this leader is carrying out a membership change. */
  readonly isChanging: () => boolean;
  /** Whether the replica's host cannot be reached. */
  readonly isAbsent: (replica: number) => boolean;
}

/**
 * Decides when one group may hibernate: go without ticks and heartbeats while it is idle. A leader
 * without pending work asks its followers with each heartbeat. A follower without pending work
 * agrees in its response and hibernates. The leader hibernates once all followers that it can reach
 * have agreed.
 */
export class GroupHibernation {
  readonly #options: GroupHibernationOptions;
  /** The group has no ticks and no heartbeats of its own: one heartbeat per host replaces them. */
  isHibernating = false;
  /** Leader: the followers that agreed since the group was last active. */
  #agreed: number[] = [];
  /** Follower: a heartbeat asked it to hibernate, and it has not responded yet. */
  #isAsked = false;

  constructor(options: GroupHibernationOptions) {
    this.#options = options;
  }

  /** Whether this replica has no pending work. A leader also checks its reachable followers. */
  get isSettled(): boolean {
    const { node, storage, isAbsent, isChanging } = this.#options;
    if (storage.pendingCount > 0) return false;
    // After a crash thousands of groups wait to replay their logs. Their heartbeats would starve
    // those reads, so they hibernate meanwhile.
    const mayAwaitEntries = true;
    return !node.hasReady() && node.isSettled(isAbsent, mayAwaitEntries) && !isChanging();
  }

  /** Whether this replica leads, and hibernates with every other member. */
  get isIdleAndInSync(): boolean {
    const { node, members } = this.#options;
    if (!this.isHibernating || node.role !== "leader") return false;
    return this.#agreed.length === members.others.length;
  }

  /** A leader without other members hibernates as soon as no work is pending. */
  get mayHibernateAlone(): boolean {
    const { self, node, members } = this.#options;
    const { voters, learners, votersOutgoing } = members.current.confState;
    if (voters.length !== 1 || voters[0] !== self) return false;
    if (learners.length > 0 || votersOutgoing.length > 0) return false;
    return node.role === "leader" && this.isSettled;
  }

  /** The leader asked this replica to hibernate. */
  handleRequest(): void {
    this.#isAsked = true;
  }

  /**
   * The order in which to handle the messages of a turn. The heartbeat that asks to hibernate also
   * brings the last commit index. A follower can agree only if it applies before it responds.
   */
  inOrder(messages: readonly Message[]): readonly Message[] {
    const [first] = messages;
    if (!this.#isAsked || first?.type !== "heartbeat-response") return messages;
    return [...messages.slice(1), first];
  }

  /**
   * Called for each outgoing message. Returns whether to flag it: a flagged heartbeat asks to
   * hibernate, and a flagged response agrees.
   */
  hibernatesWith({ type, to }: RaftWireMessage): boolean {
    // Each heartbeat starts a new agreement. Otherwise the leader could hibernate while a
    // follower's response is still in flight. That response would wake it again, in an endless
    // cycle.
    if (type === "append" || type === "heartbeat") this.#agreed = [];
    if (type === "heartbeat") return this.isSettled;
    if (type !== "heartbeat-response") return false;
    const isAsked = this.#isAsked && to === this.#options.node.leader;
    this.#isAsked = false;
    return isAsked && this.isSettled;
  }

  /**
   * Records that a follower agreed. Returns the followers to hibernate with once all that can be
   * reached have agreed, undefined before. Never hibernates without a majority of the voters.
   */
  agree(follower: number): readonly number[] | undefined {
    const { node, members, isAbsent } = this.#options;
    if (node.role !== "leader" || !this.isSettled) {
      this.#agreed = [];
      return undefined;
    }
    if (!this.#agreed.includes(follower)) this.#agreed.push(follower);
    const reached = members.others.filter((id) => !isAbsent(id));
    if (!reached.every((id) => this.#agreed.includes(id))) return undefined;
    return this.#isMajorityWith(reached) ? reached : undefined;
  }

  /** Whether a hibernating leader keeps a follower and a majority if it counts only these. */
  keepsQuorum(counts: (follower: number) => boolean): boolean {
    const left = this.#agreed.filter(counts);
    return left.length > 0 && this.#isMajorityWith(left);
  }

  /** The leader goes on hibernating without the followers that cannot be reached. */
  forget(isLost: (follower: number) => boolean): void {
    this.#agreed = this.#agreed.filter((id) => !isLost(id));
  }

  /**
   * Whether a follower's agreement is a repetition. A distant follower still answers heartbeats
   * that left before the leader hibernated. Unless it is ignored, each such response would wake the
   * leader, which would send more heartbeats.
   */
  isRepeatedAgreement({ type, term, from }: WireMessage["message"]): boolean {
    if (!this.isHibernating || type !== "heartbeat-response") return false;
    return term === this.#options.node.term && this.#agreed.includes(from);
  }

  /** The group has work again. */
  end(): void {
    this.isHibernating = false;
    this.#agreed = [];
    this.#isAsked = false;
  }

  #isMajorityWith(followers: readonly number[]): boolean {
    const { self, members } = this.#options;
    const { voters } = members.current.confState;
    return voters.filter((id) => id === self || followers.includes(id)).length * 2 > voters.length;
  }
}
