import { CodedError } from "@stratalog/base";
import type { DryRunOptions } from "../core/options/dry-run.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { refuseFurtherOptions } from "../core/options/call-options.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import { listDeletedTopics, listTopics } from "../admin/list-topics.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { OffsetCommit } from "../groups/consumer-options.ts";
import { offsetSpecOf } from "../connection/list-offsets.ts";
import { QueueAdmin } from "../queues/admin/queue-admin.ts";
import type {
  CreatedQueue,
  NewQueue,
  QueueDescription,
  QueueName,
  QueueSettings,
  QueueSummary,
} from "../queues/queue-types.ts";
import type {
  AdminCallOptions,
  AdminChangeOptions,
  BrokerDetails,
  ChangeUpgradeOptions,
  ClusterDescription,
  CommittedOffset,
  ConfigChanges,
  CreatedTopic,
  DeletedTopic,
  DeleteOffsetsOptions,
  DeleteRecordsOptions,
  DrainDescription,
  GroupDescription,
  GroupLag,
  GroupSummary,
  NewTopic,
  OffsetLookup,
  PartitionReset,
  OffsetResetOptions,
  PartitionOffset,
  TopicDeletion,
  TopicDescription,
  TopicSummary,
  TopicClient,
  TopicToUndelete,
  UndeletedTopic,
  UpgradeAction,
  UpgradeDescription,
} from "../admin/admin-types.ts";
import type {
  ArchiveDescription,
  ArchiveReplacement,
  ArchiveVerification,
  DescribeArchiveOptions,
  DescribeTopicArchiveOptions,
  PartitionArchive,
  VerifyArchiveOptions,
} from "../admin/archive-types.ts";
import { takeChange, type TakenChange } from "../admin/admin-call.ts";
import { ADMIN_OPTIONS, OFFSET_LOOKUP } from "../admin/admin-options.ts";
import {
  describeCompaction,
  type DescribeCompactionOptions,
  type PartitionCompaction,
} from "../admin/compaction.ts";
import { type BatchImport, importBatches } from "../admin/import-batches.ts";
import { listTopicOffsets } from "../admin/all-partitions.ts";
import { deleteRecords } from "../admin/delete-records.ts";
import { describeArchive, describeTopicArchive } from "../admin/describe-archive.ts";
import { describeBroker } from "../admin/describe-broker.ts";
import { changeDrain, describeDrain } from "../admin/drain.ts";
import {
  askForGroup,
  askForLag,
  commitOffsets,
  deleteEmptyGroup,
  deleteOffsets,
  resetOffsets,
} from "../groups/admin/group-changes.ts";
import { describeErasure } from "../streams/erasure-confirmation.ts";
import type { ErasureDescription, WrittenErasure } from "../admin/erasure-types.ts";
import { describeKeyIndex, type KeyIndexDescription } from "../admin/key-index.ts";
import { RepairAdmin } from "../admin/repair-admin.ts";
import type { RepairsDescription, ReplicaChangeOptions } from "../admin/repair-types.ts";
import { askScrubs } from "../admin/scrub.ts";
import type { ScrubDescription, ScrubOptions } from "../admin/scrub-types.ts";
import { replicationOf, type ReplicationDescription } from "../admin/replication.ts";
import {
  addPartitions,
  alterConfig,
  createTopic,
  deleteTopic,
  askForTopic,
  undeleteTopic,
} from "../admin/topic-changes.ts";
import type { TopicSizes, TopicSizesOptions } from "../admin/size-types.ts";
import { listTopicClients } from "../admin/topic-clients.ts";
import { topicSizesOf } from "../admin/topic-sizes.ts";
import { TransactionAdmin } from "../admin/transaction-admin.ts";
import type {
  DescribeEndsOptions,
  ListTransactionsOptions,
  PartitionEnds,
  TransactionDescription,
  TransactionSummary,
} from "../admin/transaction-types.ts";
import { changeUpgrade, describeUpgrade } from "../admin/upgrade.ts";
import { verifyArchive } from "../admin/verify-archive.ts";
import { waitForGroup, type WaitForGroupOptions } from "../groups/admin/wait-for-group.ts";
import { brokerDescription } from "../admin/describe.ts";

const BROKER_TIMEOUT_MS = 2_000;

/**
 * Manages topics, consumer groups, queues, transactions and the cluster. Created by
 * {@link Stratalog.admin}. It does not need to be closed.
 *
 * With `dryRun`, a call checks its change without making it. The few calls that cannot do this
 * reject the option.
 */
export class Admin {
  readonly #cluster: Cluster;
  readonly #queues: QueueAdmin;
  readonly #transactions: TransactionAdmin;
  readonly #repairs: RepairAdmin;

  /** Use {@link Stratalog.admin} instead of calling this. */
  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#queues = new QueueAdmin(cluster);
    this.#transactions = new TransactionAdmin(cluster);
    this.#repairs = new RepairAdmin(cluster);
  }

  /**
   * Creates a topic. If the topic exists, the call rejects with TOPIC_ALREADY_EXISTS, or with
   * `ifNotExists` returns the existing topic.
   *
   * @example
   * ```ts
   * await log.admin().createTopic({
   *   name: "page-views",
   *   partitions: 6,
   *   config: { "retention.ms": String(7 * 86_400_000) },
   *   ifNotExists: true,
   * });
   * ```
   */
  async createTopic(topic: NewTopic, options: AdminChangeOptions = {}): Promise<CreatedTopic> {
    return await createTopic(this.#cluster, topic, options);
  }

  /**
   * Deletes a topic. Its name is free at once, and `undeleteTopic` can bring it back for a day.
   *
   * With `now`, the deletion is final. If no topic has the name, `now` removes the deleted topics
   * that had it. `topicId` restricts the call to one topic, which with `now` may be a deleted one.
   */
  async deleteTopic(
    name: string,
    options: AdminChangeOptions & {
      readonly now?: boolean | undefined;
      readonly topicId?: string;
    } = {},
  ): Promise<TopicDeletion> {
    return await deleteTopic(this.#cluster, name, options);
  }

  /** Lists the deleted topics that can be restored: by name, and then the latest deletion first. */
  async listDeletedTopics(
    options: AdminCallOptions & { readonly prefix?: string } = {},
  ): Promise<readonly DeletedTopic[]> {
    const { prefix, signal } = this.#read("listDeletedTopics", options);
    return await listDeletedTopics(this.#cluster, prefix, signal);
  }

  /**
   * Brings a deleted topic back with its id, records, group offsets, queues and schedules. Rejects
   * with UNKNOWN_TOPIC_OR_PARTITION if there is none. If another topic or queue has taken a name,
   * it rejects with TOPIC_ALREADY_EXISTS or QUEUE_ALREADY_EXISTS: then pass `as`.
   *
   * @example
   * ```ts
   * await log.admin().undeleteTopic({ name: "orders", as: "orders-old" });
   * ```
   */
  async undeleteTopic(
    topic: TopicToUndelete,
    options: AdminChangeOptions = {},
  ): Promise<UndeletedTopic> {
    return await undeleteTopic(this.#cluster, topic, options);
  }

  /**
   * Returns a topic's partitions and settings. Rejects with UNKNOWN_TOPIC_OR_PARTITION if the topic
   * does not exist.
   */
  async describeTopic(name: string, options: AdminCallOptions = {}): Promise<TopicDescription> {
    return await askForTopic(this.#cluster, name, this.#read("describeTopic", options).signal);
  }

  /** Lists topics, sorted by name. With `prefix`, it lists only those whose names start with it. */
  async listTopics(
    options: AdminCallOptions & {
      readonly prefix?: string;
      readonly includeInternal?: boolean;
    } = {},
  ): Promise<readonly TopicSummary[]> {
    const { prefix, includeInternal, signal } = this.#read("listTopics", options);
    return await listTopics(this.#cluster, { prefix, includeInternal }, signal);
  }

  /**
   * Returns the sizes of the topics that the user may describe: of one copy, of all replicas, and
   * on each broker, both plain and as stored on the disks. A broker that does not respond within
   * two seconds is listed in `silentBrokers`, and its topics have `isComplete: false`. If no broker
   * responds, the call rejects.
   *
   * @example
   * ```ts
   * const { topics } = await log.admin().describeTopicSizes();
   * for (const { name, sizeBytes, isComplete } of topics) {
   *   console.log(name, isComplete ? sizeBytes : `at least ${sizeBytes}`);
   * }
   * ```
   */
  async describeTopicSizes(options: TopicSizesOptions = {}): Promise<TopicSizes> {
    const taken = this.#read("describeTopicSizes", options);
    const { brokers } = await this.describeCluster(signalOnly(taken));
    return await topicSizesOf(this.#cluster, brokers, taken);
  }

  /**
   * Increases a topic's number of partitions to `partitions` in total. New records of a key may
   * then go to a different partition, which the returned `warning` points out. The call rejects
   * with INVALID_PARTITIONS if the topic has records and compaction, deduplication or an ordered
   * queue.
   */
  async addPartitions(
    name: string,
    partitions: number,
    options: AdminChangeOptions = {},
  ): Promise<{ readonly topic: TopicDescription; readonly warning: string }> {
    return await addPartitions(this.#cluster, { name, partitionCount: partitions }, options);
  }

  /**
   * Sets some settings of a topic, and resets others to their defaults. Settings that you do not
   * name stay as they are.
   */
  async alterConfig(
    name: string,
    changes: ConfigChanges,
    options: AdminChangeOptions = {},
  ): Promise<TopicDescription> {
    return await alterConfig(this.#cluster, name, changes, options);
  }

  /** Lists the connections of Kafka clients that are currently using a topic. */
  async listTopicClients(
    topic: string,
    options: AdminCallOptions = {},
  ): Promise<readonly TopicClient[]> {
    return await listTopicClients(this.#cluster, topic, this.#read("listTopicClients", options));
  }

  /** Returns the brokers, the controller, and the numbers of topics and partitions. */
  async describeCluster(options: AdminCallOptions = {}): Promise<ClusterDescription> {
    const { signal } = this.#read("describeCluster", options);
    const response = await this.#ask("describeCluster", {}, signal);
    return {
      clusterId: response.clusterId,
      controller: response.controllerId,
      brokers: response.brokers.map(brokerDescription),
      removedBrokers: response.removedBrokerIds,
      ...(response.machineRisks.length > 0 && { machineRisks: response.machineRisks }),
      ...(response.rackRisks.length > 0 && { rackRisks: response.rackRisks }),
      topicCount: response.topicCount,
      partitionCount: response.partitionCount,
      ...(response.hasHiddenTopics && { hasHiddenTopics: true }),
    };
  }

  /**
   * Returns the replication state of every partition, as its leader sees it. A broker that does not
   * respond within two seconds is listed in `silentBrokers`.
   */
  async describeReplication(options: AdminCallOptions = {}): Promise<ReplicationDescription> {
    const taken = this.#read("describeReplication", options);
    const described = await this.describeCluster(signalOnly(taken));
    const limits = { ...signalOnly(taken), brokerTimeoutMs: BROKER_TIMEOUT_MS };
    return replicationOf(this.#cluster, described, limits);
  }

  /** Asks a running broker for its settings and its uptime. */
  async describeBroker(brokerId: number, options: AdminCallOptions = {}): Promise<BrokerDetails> {
    const { signal } = this.#read("describeBroker", options);
    return await describeBroker(this.#cluster, { brokerId, signal });
  }

  /** Returns whether a broker is being drained, and how many partitions it still leads. */
  async describeDrain(brokerId: number, options: AdminCallOptions = {}): Promise<DrainDescription> {
    return await describeDrain(this.#cluster, brokerId, this.#read("describeDrain", options));
  }

  /**
   * Drains a broker for maintenance, for at most a day. Other brokers take over the partitions that
   * it leads, until `durationMs` has passed, `endDrain` is called, or the broker restarts. The call
   * resolves before the leaders have moved, so use `describeDrain` to follow the progress.
   */
  async startDrain(
    brokerId: number,
    durationMs: number,
    options: AdminChangeOptions = {},
  ): Promise<DrainDescription> {
    const change = this.#change("startDrain", options);
    return await changeDrain(this.#cluster, { brokerId, durationMs }, change);
  }

  /**
   * Ends the drain of a broker. It then becomes the leader of its partitions again automatically.
   */
  async endDrain(brokerId: number, options: AdminChangeOptions = {}): Promise<DrainDescription> {
    const change = this.#change("endDrain", options);
    return await changeDrain(this.#cluster, { brokerId, durationMs: 0 }, change);
  }

  /**
   * Returns how far each broker has verified its files, and which damaged ranges it has repaired or
   * could not repair.
   */
  async describeScrub(options: ScrubOptions = {}): Promise<ScrubDescription> {
    const taken = this.#read("describeScrub", options);
    const { brokers } = await this.describeCluster(signalOnly(taken));
    return await askScrubs(this.#cluster, "describeScrub", brokers, taken);
  }

  /**
   * Makes each broker verify its files now. A broker with a running pass continues that one. The
   * call resolves at once, so use `describeScrub` to follow the progress.
   */
  async startScrub(options: ScrubOptions = {}): Promise<ScrubDescription> {
    const taken = this.#change("startScrub", options).options;
    const { brokers } = await this.describeCluster(signalOnly(taken));
    return await askScrubs(this.#cluster, "startScrub", brokers, taken);
  }

  /** Returns the cluster's feature level, and what the next level is waiting for. */
  async describeUpgrade(options: AdminCallOptions = {}): Promise<UpgradeDescription> {
    return await describeUpgrade(this.#cluster, this.#read("describeUpgrade", options));
  }

  /**
   * Finishes, holds or resumes an upgrade of the feature level. After "finish", brokers of older
   * releases no longer start, so a rollback is impossible. "finish" rejects with
   * UNSUPPORTED_VERSION while any broker runs an older release.
   */
  async changeUpgrade(
    action: UpgradeAction,
    options: ChangeUpgradeOptions = {},
  ): Promise<UpgradeDescription> {
    return await changeUpgrade(
      this.#cluster,
      action,
      this.#change("changeUpgrade", options).options,
    );
  }

  /**
   * Looks up the first offset, the end offset, or the offset for a time in a topic's partitions.
   * The end offset is confirmed by a majority of the replicas.
   */
  async listOffsets(
    lookup: OffsetLookup,
    options: AdminCallOptions = {},
  ): Promise<readonly PartitionOffset[]> {
    const { signal } = this.#read("listOffsets", options);
    const { topic, at, partitions: wanted } = takeOptions(OFFSET_LOOKUP, lookup);
    if (wanted !== undefined) await this.#cluster.topic(topic, signal);
    const query = { topic, at: offsetSpecOf(at), partitions: wanted };
    const found = await listTopicOffsets(this.#cluster, query, signal);
    return found.map(({ partition, offset }) =>
      publicResult({ topic, partition, offset: toPublicOffset(offset) }),
    );
  }

  /**
   * Permanently deletes the oldest records of a topic's partitions, and returns the first remaining
   * offset of each. Rejects with OFFSET_OUT_OF_RANGE if an offset is past the end. After an error,
   * some partitions may be done already, and repeating the call finishes the rest.
   *
   * A dry run returns the offsets that would remain. It does not check permissions, or whether an
   * open transaction still needs the records.
   */
  deleteRecords(topic: string, options: DeleteRecordsOptions): Promise<readonly PartitionOffset[]>;
  async deleteRecords(topic: string, options: DeleteRecordsOptions, further?: unknown) {
    refuseFurtherOptions("deleteRecords", further);
    const change = this.#change("deleteRecords", options);
    return await deleteRecords(this.#cluster, topic, change);
  }

  /**
   * Appends batches from another log and keeps their original offsets, as `strata import` does.
   * After a failure, the first batches may be stored. A retry then fails with
   * WRONG_EXPECTED_OFFSET, which tells you where the partition ends.
   */
  async importBatches(range: BatchImport, options: AdminCallOptions = {}): Promise<void> {
    await importBatches(this.#cluster, range, this.#change("importBatches", options, range).signal);
  }

  /**
   * Returns how far each partition is compacted. The result is empty if the topic is not compacted.
   */
  async describeCompaction(
    topic: string,
    options: DescribeCompactionOptions = {},
  ): Promise<readonly PartitionCompaction[]> {
    return await describeCompaction(
      this.#cluster,
      topic,
      this.#read("describeCompaction", options),
    );
  }

  /**
   * Tells whether erased events have left all brokers and the archive, and else what is missing.
   * Pass the result of a `delete` or `updateStreams` with `erase`, its JSON, or a list of them.
   */
  async describeErasure(
    written: WrittenErasure,
    options: AdminCallOptions = {},
  ): Promise<ErasureDescription> {
    const { signal } = this.#read("describeErasure", options);
    return await describeErasure(this.#cluster, written, signal);
  }

  /** Returns the state, build progress and size of a topic's key index. */
  async describeKeyIndex(
    topic: string,
    options: AdminCallOptions = {},
  ): Promise<KeyIndexDescription> {
    const { signal } = this.#read("describeKeyIndex", options);
    return await describeKeyIndex(this.#cluster, topic, signal);
  }

  /**
   * Returns how much of each partition is on local disk and in tiered storage. The result is empty
   * if the topic does not use tiered storage.
   */
  async describeTopicArchive(
    topic: string,
    options: DescribeTopicArchiveOptions = {},
  ): Promise<readonly PartitionArchive[]> {
    return await describeTopicArchive(
      this.#cluster,
      topic,
      this.#read("describeTopicArchive", options),
    );
  }

  /**
   * Returns whether each broker can use the object store, and how far each topic is uploaded. A
   * broker that does not respond within two seconds is listed in `silentBrokers`.
   */
  async describeArchive(options: DescribeArchiveOptions = {}): Promise<ArchiveDescription> {
    return await describeArchive(this.#cluster, this.#read("describeArchive", options));
  }

  /**
   * Checks that the object store has an object for every archived offset of a topic, without
   * changing anything. Rejects with INVALID_REQUEST if the topic does not use tiered storage.
   */
  async verifyArchive(
    topic: string,
    options: VerifyArchiveOptions = {},
  ): Promise<ArchiveVerification> {
    return await verifyArchive(this.#cluster, topic, this.#read("verifyArchive", options));
  }

  /**
   * Lists consumer groups, sorted by name. Groups whose coordinator does not respond are missing.
   */
  async listGroups(
    options: AdminCallOptions & { readonly prefix?: string } = {},
  ): Promise<readonly GroupSummary[]> {
    const { prefix, signal } = this.#read("listGroups", options);
    await this.#cluster.refresh([], signal);
    const limits = { timeoutMs: this.#cluster.options.requestTimeoutMs, signal };
    const request = { prefix };
    const brokers = this.#cluster.cache.brokerIds().flatMap((id) => {
      const connection = this.#cluster.broker(id);
      return connection === undefined ? [] : [connection];
    });
    const outcomes = await Promise.allSettled(
      brokers.map((broker) => broker.call("GroupService", "listGroups", request, limits)),
    );
    const answers = outcomes.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
    const failure = outcomes.find((each) => each.status === "rejected");
    if (answers.length === 0 && failure !== undefined) throw CodedError.from(failure.reason);
    return answers
      .flatMap(({ groups }) => groups)
      .map(({ coordinatorId, ...group }) => ({ ...group, coordinator: coordinatorId }))
      .sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
  }

  /** Returns a group's members and offsets. Rejects with GROUP_NOT_FOUND if it does not exist. */
  async describeGroup(groupId: string, options: AdminCallOptions = {}): Promise<GroupDescription> {
    return await askForGroup(this.#cluster, groupId, this.#read("describeGroup", options).signal);
  }

  /**
   * Returns a group's lag in each partition of the topics that it reads. Topics that the
   * user may not describe are left out, with a warning in the log; `describeGroup` then reports
   * `hasHiddenTopics`. Rejects with GROUP_NOT_FOUND if the group does not exist.
   */
  async groupLag(groupId: string, options: AdminCallOptions = {}): Promise<readonly GroupLag[]> {
    return await askForLag(this.#cluster, groupId, this.#read("groupLag", options).signal);
  }

  /**
   * Resolves when a group has committed past a write, or past the current end of a topic. A group
   * that has not started counts as behind, so pass a `signal` to limit the wait. With
   * `commit: "before"` or dead letters, a committed record may not have been applied.
   */
  async waitForGroup(groupId: string, options: WaitForGroupOptions): Promise<void> {
    await waitForGroup(this.#cluster, groupId, this.#read("waitForGroup", options));
  }

  /**
   * Returns what `resetOffsets` would set, without changing anything. An offset outside a partition
   * is moved to the nearest valid one. It warns if the user may not make the reset. Rejects with
   * GROUP_NOT_EMPTY if the group has members, and with INVALID_REQUEST if there is no partition to
   * reset or no offset to shift.
   */
  async planOffsetReset(
    groupId: string,
    options: OffsetResetOptions,
  ): Promise<readonly PartitionReset[]> {
    const change = this.#change("planOffsetReset", options);
    return await resetOffsets(this.#cluster, groupId, { ...change, isDryRun: true });
  }

  /**
   * Resets a group's offsets atomically in up to 10,000 partitions, and returns the changes. The
   * group is created if necessary. Rejects with GROUP_NOT_EMPTY if it has members, and with
   * STATE_CHANGED if an offset changes while it is being shifted. A dry run is the same as
   * `planOffsetReset`.
   */
  resetOffsets(groupId: string, options: OffsetResetOptions): Promise<readonly PartitionReset[]>;
  async resetOffsets(groupId: string, options: OffsetResetOptions, further?: unknown) {
    refuseFurtherOptions("resetOffsets", further);
    const change = this.#change("resetOffsets", options);
    return await resetOffsets(this.#cluster, groupId, change);
  }

  /** Deletes a group and its offsets. Rejects with GROUP_NOT_EMPTY if it has members. */
  async deleteGroup(groupId: string, options: AdminChangeOptions = {}): Promise<void> {
    await deleteEmptyGroup(this.#cluster, groupId, this.#change("deleteGroup", options));
  }

  /**
   * Deletes a group's offsets in one topic, and returns them. The group may keep reading other
   * topics. Rejects with GROUP_NOT_EMPTY while a member subscribes to this topic or an open
   * transaction has offsets of it.
   */
  deleteOffsets(
    groupId: string,
    options: DeleteOffsetsOptions,
  ): Promise<readonly CommittedOffset[]>;
  async deleteOffsets(groupId: string, options: DeleteOffsetsOptions, further?: unknown) {
    refuseFurtherOptions("deleteOffsets", further);
    const change = this.#change("deleteOffsets", options);
    return await deleteOffsets(this.#cluster, groupId, change);
  }

  /**
   * Commits the given offsets for a group that has no members. The group is created if necessary.
   */
  async commitOffsets(
    groupId: string,
    offsets: readonly OffsetCommit[],
    options: AdminChangeOptions = {},
  ): Promise<void> {
    await commitOffsets(
      this.#cluster,
      { groupId, offsets },
      this.#change("commitOffsets", options),
    );
  }

  /**
   * Creates a queue, and also its topic if that is missing. If the queue exists, the call rejects
   * with QUEUE_ALREADY_EXISTS, or with `ifNotExists` returns the existing queue.
   *
   * If the topic has records that a deleted queue may have finished, a new queue needs `from`, or
   * the call rejects with INVALID_CONFIG.
   *
   * @example
   * ```ts
   * await log.admin().createQueue({
   *   name: "bills",
   *   retry: { attempts: 8, backoffMs: 5_000 },
   *   deduplication: true, // lets a job have an `id`
   *   ifNotExists: true,
   * });
   * ```
   */
  async createQueue(queue: NewQueue, options: AdminChangeOptions = {}): Promise<CreatedQueue> {
    return await this.#queues.createQueue(queue, options);
  }

  /** Changes the given settings of a queue. `null` removes an optional one, such as `rate`. */
  async alterQueue(
    name: QueueName,
    changes: QueueSettings & DryRunOptions,
    options: AdminChangeOptions = {},
  ): Promise<QueueSummary> {
    return await this.#queues.alterQueue(name, changes, options);
  }

  /**
   * Stops a queue from delivering jobs. You can still add jobs, and workers can finish the ones
   * that they hold.
   */
  async pauseQueue(name: QueueName, options: AdminChangeOptions = {}): Promise<QueueSummary> {
    return await this.#queues.pauseQueue(name, options);
  }

  /** Lets a paused queue deliver jobs again. It also ends a worker's hold on the queue. */
  async resumeQueue(name: QueueName, options: AdminChangeOptions = {}): Promise<QueueSummary> {
    return await this.#queues.resumeQueue(name, options);
  }

  /** Deletes a queue and stops its workers. The topic and its records are kept. */
  async deleteQueue(name: QueueName, options: AdminChangeOptions = {}): Promise<void> {
    await this.#queues.deleteQueue(name, options);
  }

  /** Lists queues, sorted by name. With `topic`, it lists only the queues of that topic. */
  async listQueues(
    options: AdminCallOptions & { readonly topic?: string } = {},
  ): Promise<readonly QueueSummary[]> {
    return await this.#queues.listQueues(options);
  }

  /**
   * Returns a queue's settings and its state in each partition. Rejects with QUEUE_NOT_FOUND if the
   * queue does not exist.
   */
  async describeQueue(name: QueueName, options: AdminCallOptions = {}): Promise<QueueDescription> {
    return await this.#queues.describeQueue(name, options);
  }

  /**
   * Lists the transactions that have not ended, sorted by id. If a broker does not respond, the
   * transactions that it coordinates are missing, and a warning is logged.
   */
  async listTransactions(
    options: ListTransactionsOptions = {},
  ): Promise<readonly TransactionSummary[]> {
    return await this.#transactions.listTransactions(options);
  }

  /**
   * Returns the state of a transactional id. Rejects with TRANSACTION_NOT_FOUND if it is unknown.
   */
  async describeTransaction(
    transactionalId: string,
    options: AdminCallOptions = {},
  ): Promise<TransactionDescription> {
    return await this.#transactions.describeTransaction(transactionalId, options);
  }

  /**
   * Aborts the open transaction of a transactional id, as a timeout would. Its producer can still
   * start the next one. Resolves with false if no transaction was open, and rejects with
   * TRANSACTION_NOT_FOUND if the id is unknown.
   */
  async abortTransaction(
    transactionalId: string,
    options: AdminChangeOptions = {},
  ): Promise<boolean> {
    return await this.#transactions.abortTransaction(transactionalId, options);
  }

  /**
   * Returns each partition's end offset and stable offset, and the open transaction that is
   * blocking readers, if there is one.
   */
  async describeEnds(
    topic: string,
    options: DescribeEndsOptions = {},
  ): Promise<readonly PartitionEnds[]> {
    return await this.#transactions.describeEnds(topic, options);
  }

  /** Returns which replicas are moving, which are waiting to move, and why. */
  async describeRepairs(options: AdminCallOptions = {}): Promise<RepairsDescription> {
    return await this.#repairs.describeRepairs(options);
  }

  /** Replaces unreachable or damaged replicas now, without waiting for `repair.after.ms`. */
  async repairNow(options: AdminCallOptions = {}): Promise<RepairsDescription> {
    return await this.#repairs.repairNow(options);
  }

  /**
   * Spreads replicas and preferred leaders evenly over the brokers. A dry run returns the planned
   * moves in the state "waiting".
   */
  async rebalance(options: ReplicaChangeOptions = {}): Promise<RepairsDescription> {
    return await this.#repairs.rebalance(options);
  }

  /**
   * Moves a partition to the given brokers. List one broker for each replica, with the preferred
   * leader first. Automatic balancing does not undo the move. Rejects with REASSIGNMENT_IN_PROGRESS
   * if the partition is already moving to other brokers.
   */
  async movePartition(
    move: TopicPartition & { readonly brokers: readonly number[] },
    options: ReplicaChangeOptions = {},
  ): Promise<void> {
    await this.#repairs.movePartition(move, options);
  }

  /**
   * Cancels a move, so that the partition keeps its previous replicas. Resolves with false if it
   * was not moving.
   */
  async cancelMove(place: TopicPartition, options: ReplicaChangeOptions = {}): Promise<boolean> {
    return await this.#repairs.cancelMove(place, options);
  }

  /**
   * Moves all replicas off the given brokers, and then removes the brokers permanently. When that
   * is complete, `describeCluster` lists them in `removedBrokers`. Rejects with
   * INVALID_REPLICATION_FACTOR if too few brokers would remain.
   */
  async decommissionBrokers(
    brokerIds: readonly number[],
    options: ReplicaChangeOptions = {},
  ): Promise<void> {
    await this.#repairs.decommissionBrokers(brokerIds, options);
  }

  /** Cancels the decommissioning of the given brokers. */
  async cancelDecommission(
    brokerIds: readonly number[],
    options: ReplicaChangeOptions = {},
  ): Promise<void> {
    await this.#repairs.cancelDecommission(brokerIds, options);
  }

  /**
   * Permanently abandons the data directory of a broker that is down, so that the broker can rejoin
   * with an empty one. Rejects if a partition would have no majority without that directory, unless
   * you set `acceptLoss`.
   */
  async replaceBroker(
    brokerId: number,
    options: ReplicaChangeOptions & { readonly acceptLoss?: boolean } = {},
  ): Promise<void> {
    await this.#repairs.replaceBroker(brokerId, options);
  }

  /**
   * Allows a restored cluster to delete the archived objects of the clusters that it was restored
   * from. Those clusters must never run again. Resolves with their ids, or with an empty list if
   * there was nothing to take over. The call first watches the store for up to 25 seconds, and
   * rejects with INVALID_REQUEST if one of them is running.
   */
  async takeOverArchive(options: ReplicaChangeOptions = {}): Promise<readonly string[]> {
    return await this.#repairs.takeOverArchive(options);
  }

  /**
   * Gives up a lost object store, and continues with the empty one that all brokers are configured
   * with. Records that are on no broker's disk are gone for good, so preview them with `dryRun`.
   * Rejects with INVALID_REQUEST if a broker or its store does not respond.
   */
  async replaceArchive(options: ReplicaChangeOptions = {}): Promise<ArchiveReplacement> {
    return await this.#repairs.replaceArchive(options);
  }

  /** Raises or lowers the replication factor of a topic, which may be an internal one. */
  async alterReplicationFactor(
    name: string,
    replicationFactor: number,
    options: ReplicaChangeOptions = {},
  ): Promise<void> {
    await this.#repairs.alterReplicationFactor(name, replicationFactor, options);
  }

  #read<Options extends object>(call: keyof typeof ADMIN_OPTIONS, options: Options): Options {
    return takeOptions(ADMIN_OPTIONS[call], options);
  }

  #change<Options extends AdminCallOptions>(
    call: keyof typeof ADMIN_OPTIONS,
    options: Options,
    subject?: unknown,
  ): TakenChange<Options> {
    return takeChange(ADMIN_OPTIONS[call], options, subject);
  }

  #ask<M extends UnaryName<"AdminService">>(
    method: M,
    request: MethodRequest<"AdminService", M>,
    signal: AbortSignal | undefined,
  ): Promise<MethodResponse<"AdminService", M>> {
    const call = { service: "AdminService", method, request, effect: "read", signal } as const;
    return this.#cluster.callAny(call);
  }
}

function signalOnly({ signal }: AdminCallOptions): AdminCallOptions {
  return signal === undefined ? {} : { signal };
}
