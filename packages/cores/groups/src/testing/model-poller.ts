import type { MemberId } from "@stratalog/base";
import type { Poll, Polled } from "../core/commands/poll.ts";
import type { PartitionKey } from "../core/partition-key.ts";

/** What a member subscribes to. */
export interface Subscription {
  readonly topics: readonly string[];
  readonly prefixes: readonly string[];
}

/** A heartbeat as the member sends it. */
export type ModelPoll = Pick<Poll, "memberId" | "memberEpoch" | "owned" | "isFull"> & {
  readonly subscription: Subscription | undefined;
};

/**
 * A member that behaves like Kafka's clients with `group.protocol=consumer`. It sees only the
 * latest assignment, ignores one that equals the previous one, and sends only what has changed.
 * After a failed heartbeat it sends everything.
 */
export class ModelPoller {
  memberId: MemberId;
  subscription: Subscription = { topics: ["a"], prefixes: [] };
  /** The member assumes that it is in the group, or is about to join. */
  isIn = false;
  /** The group removed the member, which does not know it. */
  isFenced = false;
  epoch = 0;
  owned: ReadonlySet<PartitionKey> = new Set();
  readonly #number: number;
  #startCount = 0;
  /** The latest assignment, until the member has carried it out. */
  #heard: ReadonlySet<PartitionKey> | undefined;
  #toldSubscription: Subscription | undefined;
  #owesReport = false;
  #hasFailed = false;

  constructor(number: number) {
    this.#number = number;
    this.memberId = `poller-${number}` as MemberId;
  }

  /** Begins as a new process, with a new id. */
  start(): void {
    this.drop();
    this.#startCount += 1;
    this.memberId = `poller-${this.#number}-${this.#startCount}` as MemberId;
    this.isIn = true;
  }

  /** Gives up all partitions. The next heartbeat joins. */
  drop(): void {
    this.isFenced = false;
    this.epoch = 0;
    this.owned = new Set();
    this.#heard = undefined;
  }

  carryOut(): void {
    if (this.#heard === undefined) return;
    this.owned = this.#heard;
    this.#heard = undefined;
    this.#owesReport = true;
  }

  nextPoll(): ModelPoll {
    const isRepeating = this.#hasFailed || this.epoch === 0;
    // The protocol cannot tell an assignment that was lost from one that is not carried out yet.
    if (isRepeating) this.carryOut();
    const subscription =
      isRepeating || this.subscription !== this.#toldSubscription ? this.subscription : undefined;
    const owned = isRepeating || this.#owesReport ? this.owned : undefined;
    this.#toldSubscription = this.subscription;
    this.#owesReport = false;
    const isFull = subscription !== undefined && owned !== undefined;
    return { memberId: this.memberId, memberEpoch: this.epoch, subscription, owned, isFull };
  }

  /** Takes the answer to a heartbeat; undefined when it was lost. */
  hear(answer: Polled | undefined): void {
    this.#hasFailed = answer === undefined;
    if (answer === undefined) return;
    const { memberEpoch, assigned, mustSend } = answer;
    this.epoch = memberEpoch;
    const latest = this.#heard ?? this.owned;
    const isSame = assigned.size === latest.size && assigned.isSubsetOf(latest);
    if (mustSend && !isSame) this.#heard = assigned;
  }
}
