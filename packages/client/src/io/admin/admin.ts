import { CodedError } from "@stratalog/base";
import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../../ports/transport.ts";
import type { Cluster } from "../cluster.ts";
import type { OffsetCommit } from "../consume/consumer-options.ts";
import { listOffsets, offsetSpecOf } from "../list-offsets.ts";
import type {
  AdminCallOptions,
  AdminChangeOptions,
  ChangeUpgradeOptions,
  ClusterDescription,
  ConfigChanges,
  CreatedTopic,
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
  TopicDescription,
  TopicSummary,
  TopicClient,
  UpgradeAction,
  UpgradeDescription,
} from "./admin-types.ts";
import type {
  ArchiveDescription,
  ArchiveVerification,
  DescribeArchiveOptions,
  DescribeTopicArchiveOptions,
  PartitionArchive,
  VerifyArchiveOptions,
} from "./archive-types.ts";
import { takeChange, type TakenChange, takeRead, withTrailingDryRun } from "./admin-call.ts";
import { ADMIN_OPTIONS, OFFSET_LOOKUP } from "./admin-options.ts";
import {
  describeCompaction,
  type DescribeCompactionOptions,
  type PartitionCompaction,
} from "./compaction.ts";
import { type BatchImport, importBatches } from "./import-batches.ts";
import { deleteRecords } from "./delete-records.ts";
import { describeArchive, describeTopicArchive } from "./describe-archive.ts";
import { changeDrain, describeDrain } from "./drain.ts";
import { askForGroup, commitOffsets, deleteEmptyGroup, resetOffsets } from "./group-changes.ts";
import { groupLag } from "./group-offsets.ts";
import { describeKeyIndex, type KeyIndexDescription } from "./key-index.ts";
import { replicationOf, type ReplicationDescription } from "./replication.ts";
import {
  addPartitions,
  alterConfig,
  createTopic,
  deleteTopic,
  askForTopic,
} from "./topic-changes.ts";
import { listTopicClients } from "./topic-clients.ts";
import { TransactionAdmin } from "./transaction-admin.ts";
import { changeUpgrade, describeUpgrade } from "./upgrade.ts";
import { verifyArchive } from "./verify-archive.ts";
import { brokerDescription } from "./describe.ts";

const BROKER_TIMEOUT_MS = 2_000;
const PAGE_SIZE = 1_000;
/** 100,000 topics, more than a cluster holds: a limit against a broker that never ends the list. */
const PAGES_MAX = 100;

/**
 * Manages topics, consumer groups, queues, transactions and the cluster. Created by
 * {@link Stratalog.admin}. It does not need to be closed.
 *
 * With `dryRun`, a call checks its change without making it. The few calls that cannot do this
 * reject the option.
 */
export class Admin extends TransactionAdmin {
  readonly #cluster: Cluster;

  /** Use {@link Stratalog.admin} instead of calling this. */
  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  /**
   * Creates a topic. If the topic exists, the call rejects with TOPIC_ALREADY_EXISTS, or with
   * `ifNotExists` returns the existing topic.
   */
  async createTopic(topic: NewTopic, options: AdminChangeOptions = {}): Promise<CreatedTopic> {
    return await createTopic(this.#cluster, topic, options);
  }

  /** Deletes a topic and its records permanently. */
  async deleteTopic(name: string, options: AdminChangeOptions = {}): Promise<void> {
    await deleteTopic(this.#cluster, name, options);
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
    const topics: TopicSummary[] = [];
    let pageToken = "";
    for (let page = 0; page < PAGES_MAX; page++) {
      const request = { prefix, includeInternal, pageSize: PAGE_SIZE, pageToken };
      const response = await this.#ask("listTopics", request, signal);
      for (const { internal, ...topic } of response.topics) {
        topics.push({ ...topic, isInternal: internal });
      }
      pageToken = response.nextPageToken;
      if (pageToken === "") return topics;
    }
    throw new CodedError("INTERNAL", `the list of topics does not end after ${PAGES_MAX} pages`);
  }

  /**
   * Increases a topic's number of partitions to `partitions` in total. New records of a key may
   * then go to a different partition, which the returned `warning` points out.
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
      topicCount: response.topicCount,
      partitionCount: response.partitionCount,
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
    const { topic, at, partitions: wanted } = takeRead(this.#cluster, OFFSET_LOOKUP, lookup);
    const known = await this.#cluster.topic(topic, signal);
    const partitions = wanted ?? known.leaders.map((_leader, index) => index);
    const spec = offsetSpecOf(at);
    const questions = partitions.map((partition) => ({ topic, partition, at: spec }));
    const found = await listOffsets(this.#cluster, questions, signal);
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
   * open transaction or the deduplication window still needs the records.
   */
  deleteRecords(topic: string, options: DeleteRecordsOptions): Promise<readonly PartitionOffset[]>;
  async deleteRecords(topic: string, options: DeleteRecordsOptions, further?: unknown) {
    const change = this.#change("deleteRecords", withTrailingDryRun(options, further));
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
   * broker that does not respond within two seconds is listed in `silentBrokers`. Rejects with
   * UNSUPPORTED_VERSION below feature level 3.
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
   * Returns a group's lag in each partition that has an owner or a committed offset. Rejects with
   * GROUP_NOT_FOUND if the group does not exist.
   */
  async groupLag(groupId: string, options: AdminCallOptions = {}): Promise<readonly GroupLag[]> {
    const { signal } = this.#read("groupLag", options);
    return await groupLag(this.#cluster, await askForGroup(this.#cluster, groupId, signal), signal);
  }

  /**
   * Returns what `resetOffsets` would set, without changing anything. An offset outside a partition
   * is moved to the nearest valid one. Rejects with GROUP_NOT_EMPTY if the group has members, and
   * with INVALID_REQUEST if there is no partition to reset or no offset to shift.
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
   * group is created if necessary. Rejects with GROUP_NOT_EMPTY if it has members. A dry run is the
   * same as `planOffsetReset`.
   */
  resetOffsets(groupId: string, options: OffsetResetOptions): Promise<readonly PartitionReset[]>;
  async resetOffsets(groupId: string, options: OffsetResetOptions, further?: unknown) {
    const change = this.#change("resetOffsets", withTrailingDryRun(options, further));
    return await resetOffsets(this.#cluster, groupId, change);
  }

  /** Deletes a group and its offsets. Rejects with GROUP_NOT_EMPTY if it has members. */
  async deleteGroup(groupId: string, options: AdminChangeOptions = {}): Promise<void> {
    await deleteEmptyGroup(this.#cluster, groupId, this.#change("deleteGroup", options));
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

  #read<Options extends object>(call: keyof typeof ADMIN_OPTIONS, options: Options): Options {
    return takeRead(this.#cluster, ADMIN_OPTIONS[call], options);
  }

  #change<Options extends AdminCallOptions>(
    call: keyof typeof ADMIN_OPTIONS,
    options: Options,
    subject?: unknown,
  ): TakenChange<Options> {
    return takeChange(this.#cluster, ADMIN_OPTIONS[call], options, subject);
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
