import { type CodedError, messageOf } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { Feed } from "../fetch/feed.ts";
import { ConsumerEvents } from "../groups/consumer-events.ts";
import { consumerSettings } from "../groups/consumer-options.ts";
import {
  type ConsumerDependencies,
  consumerDependencies,
} from "../groups/consumer-dependencies.ts";
import { type ConsumerStatus, consumerStatus } from "../groups/consumer-status.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ProjectOptions } from "./project-options.ts";

/** What a member tells its loop, and asks of it. */
interface MemberListener {
  /** The feeds of these partitions have been added. */
  onAssigned(partitions: readonly TopicPartition[]): Promise<void>;
  /** The broker has refused a feed's offset, and the feed has stopped. */
  onRefused(feed: Feed, error: CodedError): void;
  /** The last transaction that was begun, if there is one. */
  lastTransaction(): Promise<unknown> | undefined;
}

/** How long a partition's handover waits for the running transaction. */
const HANDOVER_MS = 10_000;

/** A projection's membership in its group: it gets partitions, fetches them, and commits offsets. */
export class ProjectionMember<Key, Value> {
  readonly consumer: ConsumerDependencies<Key, Value>;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  #committing: Promise<void> | undefined;

  constructor(
    cluster: Cluster,
    scope: Scope,
    options: ProjectOptions<unknown, Key, Value>,
    listener: MemberListener,
  ) {
    const { group, topics, key, value, instanceId, sessionTimeoutMs, bufferBytes } = options;
    this.#cluster = cluster;
    this.#scope = scope;
    const member = {
      group,
      topics,
      ...(instanceId && { instanceId }),
      ...(sessionTimeoutMs && { sessionTimeoutMs }),
      ...(bufferBytes && { bufferBytes }),
    };
    const events = new ConsumerEvents();
    events.on("assigned", (partitions) => listener.onAssigned(partitions));
    const idle = (): Promise<void> =>
      scope.waitFor(Promise.allSettled([listener.lastTransaction()]), HANDOVER_MS);
    this.consumer = consumerDependencies(cluster, {
      settings: consumerSettings({ ...member, from: "earliest" }),
      scope,
      fetching: scope,
      serdes: { key, value },
      events,
      isMirror: true,
      // Each attempt has its own time limit, so a member that waits for its store is not stuck.
      reader: { drain: idle, idle, busyMs: () => 0 },
      onOutOfRange: (feed, error) => listener.onRefused(feed, error),
    });
  }

  get status(): ConsumerStatus {
    return consumerStatus({
      cluster: this.#cluster,
      owner: this.consumer.owner,
      feeds: this.consumer.table.feeds(),
      hasFixedPartitions: false,
      isClosing: false,
      isPaused: false,
      failure: undefined,
    });
  }

  /**
   * Gives the group the offsets that have moved. Only `waitForGroup` and the lag depend on them, so
   * no batch waits for this.
   */
  commitInBackground(): void {
    const { owner, table } = this.consumer;
    const positions = table.uncommitted();
    if (this.#committing !== undefined || positions.length === 0 || owner.isClosing) return;
    this.#committing = owner.committer
      ?.commitPassed(positions, this.#scope.signal)
      .finally(() => (this.#committing = undefined))
      .then(
        () => this.commitInBackground(),
        // The owner's periodic commit tries again, and warns if it fails too.
        (error: unknown) =>
          this.#cluster.environment.logger.debug({ error: messageOf(error) }, "group commit"),
      );
  }

  /** Resolves when no such commit runs. */
  async committed(): Promise<void> {
    while (this.#committing !== undefined) await this.#committing;
  }
}
