import { CodedError } from "@stratalog/base";
import { backoffMs, RETRY_BACKOFF } from "../connection/core/backoff.ts";
import { type TopicPartition, without } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import { Scope } from "../runtime/scope.ts";
import type { ConsumerSettings } from "./consumer-options.ts";
import { type Assignment, GroupSession } from "./group-session.ts";
import { watchIdleness } from "./idle-watch.ts";

/** The consumer's side of assignments. */
export interface PartitionHost {
  owned(): readonly TopicPartition[];
  /** Those that it could give up without waiting for the application. */
  idle(): readonly TopicPartition[];
  /** Waits until their records are done, commits, and removes the partitions. */
  revoke(partitions: readonly TopicPartition[]): Promise<void>;
  /** Starts reading the partitions, if `isWanted` is still true when their offsets are known. */
  assign(partitions: readonly TopicPartition[], isWanted: () => boolean): Promise<void>;
  /** An assignment was applied, which may be an empty one. */
  onApplied(): void;
  /** Removes all partitions at once, because other members may own them already. */
  lose(error: CodedError): void;
  /** Ends the consumer with an error that no retry can fix. */
  fail(error: CodedError): void;
}

/**
 * Applies the coordinator's assignments one after the other: revokes partitions, acknowledges that,
 * then starts reading new ones. Only the newest assignment counts.
 */
export class GroupMembership {
  readonly session: GroupSession;
  readonly #cluster: Cluster;
  readonly #host: PartitionHost;
  readonly #scope: Scope;
  /** The newest assignment from the coordinator. */
  #target: Assignment | undefined;
  /** The assignment that was last applied completely. */
  #applied: Assignment | undefined;
  #isReconciling = false;
  /** Whether the member is finishing its last work, and gives up partitions as they become idle. */
  #isClosing = false;
  /** Why the last attempt to apply an assignment has failed. */
  assignmentError: CodedError | undefined;

  constructor(
    cluster: Cluster,
    options: {
      readonly groupId: string;
      readonly settings: ConsumerSettings;
      readonly scope: Scope;
      /** Milliseconds since the oldest current record was delivered; 0 without one. */
      readonly busyMs: () => number;
      readonly host: PartitionHost;
    },
  ) {
    this.#cluster = cluster;
    this.#host = options.host;
    this.#scope = new Scope("group member", cluster.environment.timers, options.scope);
    this.session = new GroupSession(cluster, {
      groupId: options.groupId,
      settings: options.settings,
      scope: this.#scope,
      busyMs: options.busyMs,
      listener: {
        onAssign: (assignment) => {
          this.#target = assignment;
          void this.#reconcile();
        },
        onLost: (error) => {
          this.#target = undefined;
          this.#applied = undefined;
          options.host.lose(error);
        },
        onFatal: (error) => options.host.fail(error),
      },
    });
    const { groupId, settings, host } = options;
    const { memberId } = this.session;
    const owned = (): readonly TopicPartition[] => host.owned();
    void watchIdleness(cluster, { groupId, memberId, settings, scope: this.#scope, owned });
  }

  /** Hands the partitions that are idle now to other members. The member gets no new ones. */
  giveUpIdle(): void {
    if (this.#host.idle().length === 0) return;
    if (!this.#isClosing) this.session.announceClosing();
    this.#isClosing = true;
    this.#applied = undefined;
    void this.#reconcile();
  }

  /** Leaves the group; takes at most about `timeoutMs`. */
  async leave(timeoutMs: number): Promise<void> {
    // Both are cleared, because `#reconcile` runs while they differ.
    this.#target = undefined;
    this.#applied = undefined;
    await this.session.leave(timeoutMs);
    this.#scope.close();
  }

  /** Runs until the newest assignment is applied; never rejects. */
  async #reconcile(): Promise<void> {
    if (this.#isReconciling) return;
    this.#isReconciling = true;
    for (let attempt = 1; this.#target !== this.#applied && !this.#scope.isClosed; attempt++) {
      const target = this.#target;
      try {
        await this.#apply(target);
        attempt = 0;
        this.assignmentError = undefined;
      } catch (thrown) {
        const error = CodedError.from(thrown);
        if (this.#scope.isClosed) break;
        this.assignmentError = error;
        // If a newer assignment has arrived, the failure of this one does not end the consumer.
        const isOutdated = this.#target !== target;
        if (!error.retriable && !isOutdated) {
          this.#host.fail(error);
          break;
        }
        this.#cluster.environment.logger.warn(
          { error: error.message },
          `the assignment of new partitions is delayed: ${error.message}`,
        );
        if (isOutdated) continue;
        const waitMs = backoffMs(RETRY_BACKOFF, attempt, this.#cluster.environment.random);
        // A rejection means that the scope is closed, which ends the loop.
        await this.#scope.sleep(waitMs).catch(() => {});
      }
    }
    this.#isReconciling = false;
  }

  async #apply(target: Assignment | undefined): Promise<void> {
    if (target === undefined) return;
    const isWanted = (): boolean => this.#target === target;
    const isClosing = this.#isClosing;
    const toRevoke = without(isClosing ? this.#host.idle() : this.#host.owned(), target.partitions);
    if (toRevoke.length > 0) await this.#host.revoke(toRevoke);
    if (!isWanted()) return;
    const owned = isClosing ? this.#host.owned() : target.partitions;
    this.session.acknowledge(target.revision, owned);
    const missing = without(owned, this.#host.owned());
    if (missing.length > 0) await this.#host.assign(missing, isWanted);
    if (isWanted()) this.#applied = target;
    this.#host.onApplied();
  }
}
