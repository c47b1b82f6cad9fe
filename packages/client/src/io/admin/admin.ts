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
 * Creates, changes and describes topics, groups, queues, transactions and the cluster, through any
 * broker. It need not be closed. Made by `Stratalog.admin`. With `dryRun`, a call checks its change
 * and does not make it; the few calls that cannot do so refuse the option.
 */
export class Admin extends TransactionAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  /**
   * Creates a topic. Rejects with TOPIC_ALREADY_EXISTS, or returns the existing one with
   * `ifNotExists`.
   */
  async createTopic(topic: NewTopic, options: AdminChangeOptions = {}): Promise<CreatedTopic> {
    return await createTopic(this.#cluster, topic, options);
  }

  /** Deletes a topic and its records permanently. */
  async deleteTopic(name: string, options: AdminChangeOptions = {}): Promise<void> {
    await deleteTopic(this.#cluster, name, options);
  }

  /** Everything about a topic. Rejects with UNKNOWN_TOPIC_OR_PARTITION. */
  async describeTopic(name: string, options: AdminCallOptions = {}): Promise<TopicDescription> {
    return await askForTopic(this.#cluster, name, this.#read("describeTopic", options).signal);
  }

  /** All topics by name, or those whose names begin with `prefix`. */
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
   * Grows a topic to `partitions` in all. The warning tells the consequence: new records of a key
   * may go to another partition.
   */
  async addPartitions(
    name: string,
    partitions: number,
    options: AdminChangeOptions = {},
  ): Promise<{ readonly topic: TopicDescription; readonly warning: string }> {
    return await addPartitions(this.#cluster, { name, partitionCount: partitions }, options);
  }

  /**
   * Sets some configuration values of a topic and resets others to their defaults; the rest stays.
   */
  async alterConfig(
    name: string,
    changes: ConfigChanges,
    options: AdminChangeOptions = {},
  ): Promise<TopicDescription> {
    return await alterConfig(this.#cluster, name, changes, options);
  }

  /** The Kafka clients that use a topic now, one for each connection. */
  async listTopicClients(
    topic: string,
    options: AdminCallOptions = {},
  ): Promise<readonly TopicClient[]> {
    return await listTopicClients(this.#cluster, topic, this.#read("listTopicClients", options));
  }

  /** The brokers, the controller, and the numbers of topics and partitions. */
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
   * The replication state of every partition, from its leader. A broker that does not answer within
   * two seconds is listed in `silentBrokers`.
   */
  async describeReplication(options: AdminCallOptions = {}): Promise<ReplicationDescription> {
    const taken = this.#read("describeReplication", options);
    const described = await this.describeCluster(signalOnly(taken));
    const limits = { ...signalOnly(taken), brokerTimeoutMs: BROKER_TIMEOUT_MS };
    return replicationOf(this.#cluster, described, limits);
  }

  /** The leaderships of a broker, and whether it is drained. */
  async describeDrain(brokerId: number, options: AdminCallOptions = {}): Promise<DrainDescription> {
    return await describeDrain(this.#cluster, brokerId, this.#read("describeDrain", options));
  }

  /**
   * Drains a broker for maintenance, for at most a day from now on: its leaderships move away, and
   * none comes back until the time is over, `endDrain` is called, or the broker is restarted.
   * Resolves before they have moved; `describeDrain` tells how many are left.
   */
  async startDrain(
    brokerId: number,
    durationMs: number,
    options: AdminChangeOptions = {},
  ): Promise<DrainDescription> {
    const change = this.#change("startDrain", options);
    return await changeDrain(this.#cluster, { brokerId, durationMs }, change);
  }

  /** Ends the drain of a broker. Its leaderships return by themselves. */
  async endDrain(brokerId: number, options: AdminChangeOptions = {}): Promise<DrainDescription> {
    const change = this.#change("endDrain", options);
    return await changeDrain(this.#cluster, { brokerId, durationMs: 0 }, change);
  }

  /** The feature level of the cluster, and what the next one waits for. */
  async describeUpgrade(options: AdminCallOptions = {}): Promise<UpgradeDescription> {
    return await describeUpgrade(this.#cluster, this.#read("describeUpgrade", options));
  }

  /**
   * Raises the feature level or holds it. After "finish", brokers of older releases no longer
   * start. "finish" rejects with UNSUPPORTED_VERSION while a broker runs an older release.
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

  /** Looks up offsets; "latest" is confirmed by each partition's quorum. */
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
   * Deletes the first records of a topic's partitions on all replicas, for good, and returns the
   * first offset that is left in each. After an error some partitions may be done; a repeated call
   * does the rest. Rejects with OFFSET_OUT_OF_RANGE for an offset above the end. A dry run returns
   * the offsets that would be left; it does not check permissions, nor whether an open transaction
   * or the deduplication window still needs the records.
   */
  deleteRecords(topic: string, options: DeleteRecordsOptions): Promise<readonly PartitionOffset[]>;
  async deleteRecords(topic: string, options: DeleteRecordsOptions, further?: unknown) {
    const change = this.#change("deleteRecords", withTrailingDryRun(options, further));
    return await deleteRecords(this.#cluster, topic, change);
  }

  /**
   * Appends batches of another log at their own offsets, as `strata import` does. After a failure
   * the beginning may be stored: WRONG_EXPECTED_OFFSET tells where the partition ends.
   */
  async importBatches(range: BatchImport, options: AdminCallOptions = {}): Promise<void> {
    await importBatches(this.#cluster, range, this.#change("importBatches", options, range).signal);
  }

  /** How far each partition is compacted; empty for a topic without the policy "compact". */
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

  /** The state of a topic's key index, with the progress of its build and its size. */
  async describeKeyIndex(
    topic: string,
    options: AdminCallOptions = {},
  ): Promise<KeyIndexDescription> {
    const { signal } = this.#read("describeKeyIndex", options);
    return await describeKeyIndex(this.#cluster, topic, signal);
  }

  /** Local and archived bytes of each partition; empty for a topic without an archive. */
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
   * Whether each broker can use the object store, and how far the archived topics are in it. A
   * broker that does not answer within two seconds is listed in `silentBrokers`. Rejects with
   * UNSUPPORTED_VERSION below feature level 3.
   */
  async describeArchive(options: DescribeArchiveOptions = {}): Promise<ArchiveDescription> {
    return await describeArchive(this.#cluster, this.#read("describeArchive", options));
  }

  /**
   * Lets the brokers check that the store has an object for every archived offset of a topic. It
   * changes nothing. Rejects with INVALID_REQUEST for a topic without an archive.
   */
  async verifyArchive(
    topic: string,
    options: VerifyArchiveOptions = {},
  ): Promise<ArchiveVerification> {
    return await verifyArchive(this.#cluster, topic, this.#read("verifyArchive", options));
  }

  /** The groups of all brokers that answer, by name. */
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

  /** Everything about a group. Rejects with GROUP_NOT_FOUND. */
  async describeGroup(groupId: string, options: AdminCallOptions = {}): Promise<GroupDescription> {
    return await askForGroup(this.#cluster, groupId, this.#read("describeGroup", options).signal);
  }

  /**
   * The lag of a group in each partition that a member owns or that has a committed offset. Rejects
   * with GROUP_NOT_FOUND.
   */
  async groupLag(groupId: string, options: AdminCallOptions = {}): Promise<readonly GroupLag[]> {
    const { signal } = this.#read("groupLag", options);
    return await groupLag(this.#cluster, await askForGroup(this.#cluster, groupId, signal), signal);
  }

  /**
   * What `resetOffsets` would set; changes nothing. Offsets outside a partition become its nearest
   * end. Rejects with GROUP_NOT_EMPTY while the group has members, and with INVALID_REQUEST when
   * there is no partition to set or no offset to shift.
   */
  async planOffsetReset(
    groupId: string,
    options: OffsetResetOptions,
  ): Promise<readonly PartitionReset[]> {
    const change = this.#change("planOffsetReset", options);
    return await resetOffsets(this.#cluster, groupId, { ...change, isDryRun: true });
  }

  /**
   * Sets the offsets of a group, in all partitions or none (10,000 at most), and returns the
   * changes. The group must have no members (GROUP_NOT_EMPTY); it is created if needed. A dry run
   * is the same as `planOffsetReset`.
   */
  resetOffsets(groupId: string, options: OffsetResetOptions): Promise<readonly PartitionReset[]>;
  async resetOffsets(groupId: string, options: OffsetResetOptions, further?: unknown) {
    const change = this.#change("resetOffsets", withTrailingDryRun(options, further));
    return await resetOffsets(this.#cluster, groupId, change);
  }

  /** Deletes a group and its offsets. Rejects with GROUP_NOT_EMPTY while it has members. */
  async deleteGroup(groupId: string, options: AdminChangeOptions = {}): Promise<void> {
    await deleteEmptyGroup(this.#cluster, groupId, this.#change("deleteGroup", options));
  }

  /** Sets offsets of a group without members; creates the group if needed. */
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
