import type { MemberId } from "@stratalog/base";
import type { PartitionKey } from "../core/partition-key.ts";

/** An assignment on its way to a member, or the member's report on its way back. */
export interface ModelMessage {
  readonly epoch: number;
  readonly revision: number;
  readonly partitions: ReadonlySet<PartitionKey>;
}

/**
 * A member with its own view. It reads the partitions in `owned`, whatever the group's state is.
 * Messages wait in order until the history delivers them or breaks the stream.
 */
export class ModelMember {
  readonly memberId: MemberId;
  topics: readonly string[] = ["a"];
  prefixes: readonly string[] = [];
  /** The member assumes that it is in the group. */
  isIn = false;
  /** The member has a stream for messages. */
  isConnected = false;
  /**
   * The group removed the member, which does not know it: it continues to read, but its commits
   * fail.
   */
  isFenced = false;
  epoch = 0;
  revision = 0;
  owned: ReadonlySet<PartitionKey> = new Set();
  readonly pushes: ModelMessage[] = [];
  readonly reports: ModelMessage[] = [];

  constructor(number: number) {
    // Makes an id with a valid format from a number.
    this.memberId = `00000000-0000-4000-8000-${String(number).padStart(12, "0")}` as MemberId;
  }

  /**
   * Gives up all partitions: before joining again, after a fencing error, or at the end of the
   * process.
   */
  drop(): void {
    this.isIn = false;
    this.isFenced = false;
    this.epoch = 0;
    this.revision = 0;
    this.owned = new Set();
    this.breakStream();
  }

  /** Drops all messages in both directions. */
  breakStream(): void {
    this.isConnected = false;
    this.pushes.length = 0;
    this.reports.length = 0;
  }

  /** Applies the next assignment and reports it. */
  carryOut(): void {
    const push = this.pushes.shift();
    if (push === undefined) return;
    this.owned = push.partitions;
    this.epoch = push.epoch;
    this.revision = push.revision;
    this.reports.push(push);
  }
}
