import type { Clock } from "@stratalog/base";

/** Members on one broker, where one with several topics counts once for each. */
export const SHARE_SUBSCRIPTIONS_MAX = 100_000;
/** Members whose sessions have run out are forgotten at most this often. */
const SWEEP_MS = 10_000;

/** All partitions of a topic. */
export interface AssignedTopic {
  readonly topic: string;
  readonly topicId: string;
  readonly partitionCount: number;
}

/** A member of a share group, as of its latest heartbeat. */
export interface ShareMember {
  readonly memberId: string;
  /** Grows with each change of `assigned`. */
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientAddress: string;
  readonly rack: string | undefined;
  /** Undefined: the member joined at another coordinator, and has been asked for them. */
  readonly topics: readonly string[] | undefined;
  /** Those of `topics` that exist. */
  readonly assigned: readonly AssignedTopic[];
  /** On the monotonic clock. */
  readonly expiresMs: number;
}

/** The members of share groups that send their heartbeats to this broker. Nothing stores them. */
export class ShareMembers {
  readonly #clock: Clock;
  readonly #groups = new Map<string, Map<string, ShareMember>>();
  #subscriptionCount = 0;
  #sweptMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The groups that have members. */
  groupIds(): readonly string[] {
    return [...this.#groups.keys()].filter((groupId) => this.of(groupId).length > 0);
  }

  of(groupId: string): readonly ShareMember[] {
    const nowMs = this.#clock.monotonicMs();
    const members = this.#groups.get(groupId)?.values() ?? [];
    return [...members].filter(({ expiresMs }) => expiresMs > nowMs);
  }

  /** Also finds a member whose session has run out, until it is swept. */
  find(groupId: string, memberId: string): ShareMember | undefined {
    return this.#groups.get(groupId)?.get(memberId);
  }

  /** Adds or replaces a member. Returns false, and changes nothing, when there is no room. */
  put(groupId: string, member: ShareMember): boolean {
    this.#sweepIfDue();
    const addedCount = weightOf(member) - weightOf(this.find(groupId, member.memberId));
    if (this.#subscriptionCount + addedCount > SHARE_SUBSCRIPTIONS_MAX) return false;
    const members = this.#groups.get(groupId) ?? new Map<string, ShareMember>();
    this.#groups.set(groupId, members.set(member.memberId, member));
    this.#subscriptionCount += addedCount;
    return true;
  }

  remove(groupId: string, memberId: string): void {
    const members = this.#groups.get(groupId);
    this.#subscriptionCount -= weightOf(members?.get(memberId));
    members?.delete(memberId);
    if (members?.size === 0) this.#groups.delete(groupId);
  }

  #sweepIfDue(): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sweptMs < SWEEP_MS) return;
    this.#sweptMs = nowMs;
    for (const [groupId, members] of this.#groups) {
      for (const { memberId, expiresMs } of members.values()) {
        if (expiresMs <= nowMs) this.remove(groupId, memberId);
      }
    }
  }
}

function weightOf(member: ShareMember | undefined): number {
  return member === undefined ? 0 : Math.max(1, member.topics?.length ?? 0);
}
