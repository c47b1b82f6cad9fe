import { CodedError, FIRST_RECORD_METADATA } from "@stratalog/base";
import type { PartitionPosition } from "./core/positions.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { callCoordinator, findCoordinator } from "../connection/group-calls.ts";
import { CoordinatorLink } from "../connection/coordinator-link.ts";
import type { OffsetClaim, OffsetOwner } from "./transactional-offsets.ts";
import type { OffsetCommit } from "./consumer-options.ts";
import type { GroupSession } from "./group-session.ts";

/** An offset to commit: that of the next record to read, with optional metadata. */
export interface CommitOffset extends TopicPartition {
  readonly offset: number;
  readonly metadata?: string;
  /** How far compaction had come when the group began to read the partition. */
  readonly compactedTo?: number | undefined;
}

/** The offset to commit when a record is done. */
export function offsetAfter(record: TopicPartition & { readonly position: number }): CommitOffset {
  return { topic: record.topic, partition: record.partition, offset: record.position + 1 };
}

/** Converts an offset from the application, which may be a bigint, to a number. */
export function innerOffset(given: OffsetCommit): CommitOffset {
  const { topic, partition, metadata } = given;
  const offset = fromPublicOffset(given.offset);
  return { topic, partition, offset, ...(metadata === undefined ? {} : { metadata }) };
}

/** The partitions of the consumer that commits. */
interface ReadPartitions {
  compactedToAt(next: CommitOffset): number | undefined;
}

const OFFSETS_PER_COMMIT = 10_000;

/** Commits offsets of a group: through the member's session, or by a separate call. */
export class Committer implements OffsetOwner {
  readonly cluster: Cluster;
  readonly groupId: string;
  readonly #table: ReadPartitions | undefined;
  #last: Promise<void> = Promise.resolve();
  #commitCount = 0;
  /** The ends of the transactions that have its offsets. */
  readonly #holds = new Set<Promise<void>>();
  #link: CoordinatorLink | undefined;
  /** The member's session; undefined for a consumer without one. */
  session: GroupSession | undefined;
  /** Whether the application has committed metadata. */
  hasSentMetadata = false;
  /** What `commitPassed` stores with an offset. */
  metadataOf: ((partition: TopicPartition) => Pick<CommitOffset, "metadata">) | undefined;

  constructor(cluster: Cluster, groupId: string, table?: ReadPartitions) {
    this.cluster = cluster;
    this.groupId = groupId;
    this.#table = table;
  }

  /**
   * Commits each partition's `passed` offset, before which all records are done. If a topic was
   * deleted, the other topics are still committed before the call rejects.
   */
  async commitPassed(positions: readonly PartitionPosition[], signal: AbortSignal): Promise<void> {
    try {
      await this.#commitPositions(positions, signal);
    } catch (thrown) {
      const topics = new Set(positions.map(({ topic }) => topic));
      if (!isDeleted(thrown) || topics.size < 2) throw thrown;
      // The coordinator stores a commit completely or not at all, so each topic is tried alone.
      const outcomes = await Promise.allSettled(
        [...topics].map((topic) => {
          const some = positions.filter((each) => each.topic === topic);
          return this.#commitPositions(some, signal);
        }),
      );
      const failure = outcomes.find((each) => each.status === "rejected");
      if (failure !== undefined) throw failure.reason;
    }
  }

  async #commitPositions(
    positions: readonly PartitionPosition[],
    signal: AbortSignal,
  ): Promise<void> {
    // A copy, because `passed` may advance during the commit.
    const offsets = positions.map(({ topic, partition, passed: offset }) => ({
      topic,
      partition,
      offset,
      ...this.metadataOf?.({ topic, partition }),
    }));
    await this.commit(offsets, signal);
    for (const [index, position] of positions.entries()) {
      position.markCommitted(offsets[index]?.offset ?? position.committed);
    }
  }

  /** Commits offsets. Runs one commit at a time, so that an older one never replaces a newer one. */
  commit(offsets: readonly CommitOffset[], signal: AbortSignal): Promise<void> {
    this.hasSentMetadata ||= offsets.some(
      ({ metadata }) => metadata !== undefined && metadata !== FIRST_RECORD_METADATA,
    );
    this.#commitCount++;
    const outcome = this.#last
      .then(() => this.#commit(offsets, signal))
      .finally(() => this.#commitCount--);
    this.#last = outcome.catch(() => {
      // The caller of that commit gets its failure.
    });
    return outcome;
  }

  /** Whether a transaction has offsets of this consumer and has not ended. */
  get isHeld(): boolean {
    return this.#holds.size > 0;
  }

  /** Whether a commit outside of a transaction has begun and is not over. */
  get isCommitting(): boolean {
    return this.#commitCount > 0;
  }

  /** Whether a commit or a transaction with offsets has begun and is not over. */
  get isBusy(): boolean {
    return this.isCommitting || this.isHeld;
  }

  /** Resolves when the commits and transactions that have begun are over. */
  async idle(): Promise<void> {
    await Promise.all([this.#last, ...this.#holds]);
  }

  /** Offsets for a transaction, in the name of the member as it is now. */
  claim(
    offsets: readonly CommitOffset[],
    hooks: Pick<OffsetClaim, "check"> & Partial<Pick<OffsetClaim, "join" | "onEnded">>,
  ): OffsetClaim {
    return {
      owner: this,
      member: memberOf(this.session),
      offsets,
      ...hooks,
      onEnded: (outcome) => {
        if (outcome === "committed") this.cluster.telemetry.committed(this.groupId, offsets);
        hooks.onEnded?.(outcome);
      },
    };
  }

  hold(ended: Promise<void>): void {
    if (this.#holds.has(ended)) return;
    this.#holds.add(ended);
    void ended.then(() => this.#holds.delete(ended));
  }

  readonly commitPending: OffsetOwner["commitPending"] = async (claim, writer, limits) => {
    const { groupId } = this;
    this.#link ??= new CoordinatorLink(this.cluster, ({ signal }) =>
      findCoordinator(this.cluster, groupId, signal),
    );
    // A plain commit that arrived later would remove these offsets.
    await this.#last;
    for (let from = 0; from < claim.offsets.length; from += OFFSETS_PER_COMMIT) {
      const offsets = this.#withCompaction(claim.offsets.slice(from, from + OFFSETS_PER_COMMIT));
      const request = { writer, commit: { groupId, offsets, ...claim.member } };
      await this.#link.call(limits, (connection, each) =>
        connection.call("TransactionService", "commitTransactionOffsets", request, each),
      );
    }
  };

  #withCompaction(offsets: readonly CommitOffset[]): readonly CommitOffset[] {
    return offsets.map((each) => {
      const compactedTo = this.#table?.compactedToAt(each);
      return compactedTo === undefined ? each : { ...each, compactedTo };
    });
  }

  async #commit(offsets: readonly CommitOffset[], signal: AbortSignal): Promise<void> {
    for (let from = 0; from < offsets.length; from += OFFSETS_PER_COMMIT) {
      await this.#commitSome(offsets.slice(from, from + OFFSETS_PER_COMMIT), signal);
    }
  }

  async #commitSome(offsets: readonly CommitOffset[], signal: AbortSignal): Promise<void> {
    const { session } = this;
    const sent = this.#withCompaction(offsets);
    if (session?.isJoined === true) {
      try {
        await this.cluster.scope.race(session.commit(sent), signal);
        this.cluster.telemetry.committed(this.groupId, offsets);
        return;
      } catch (thrown) {
        // An unknown topic is usually worth a retry. Here it was deleted, because the coordinator
        // knows every topic that it has assigned.
        if (isDeleted(thrown) || !CodedError.from(thrown).retriable || signal.aborted) throw thrown;
        // The session's stream broke, so the commit falls back to the separate call below.
      }
    }
    await callCoordinator(this.cluster, this.groupId, {
      method: "commitOffsets",
      request: { groupId: this.groupId, offsets: sent, ...memberOf(session) },
      signal,
    });
    this.cluster.telemetry.committed(this.groupId, offsets);
  }
}

function memberOf(session: GroupSession | undefined): OffsetClaim["member"] {
  return session === undefined ? {} : { memberId: session.memberId, memberEpoch: session.epoch };
}

function isDeleted(thrown: unknown): boolean {
  return CodedError.from(thrown).code === "UNKNOWN_TOPIC_OR_PARTITION";
}
