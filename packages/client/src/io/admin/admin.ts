import { CodedError } from "@stratalog/base";
import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { MethodRequest, MethodResponse, UnaryName } from "../../ports/transport.ts";
import type { Cluster } from "../cluster.ts";
import { innerOffset } from "../consume/committer.ts";
import type { OffsetCommit } from "../consume/consumer-options.ts";
import { callCoordinator } from "../group-calls.ts";
import { listOffsets, offsetSpecOf } from "../list-offsets.ts";
import type {
  AdminCallOptions,
  ChangeUpgradeOptions,
  ClusterDescription,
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
import { takeOptions } from "../take-options.ts";
import {
  describeCompaction,
  type DescribeCompactionOptions,
  type PartitionCompaction,
} from "./compaction.ts";
import { type BatchImport, importBatches } from "./import-batches.ts";
import { deleteRecords } from "./delete-records.ts";
import { describeArchive, describeTopicArchive } from "./describe-archive.ts";
import { changeDrain, describeDrain } from "./drain.ts";
import { groupLag, planReset, refuseMembers } from "./group-offsets.ts";
import { describeKeyIndex, type KeyIndexDescription } from "./key-index.ts";
import { NEW_TOPIC_OPTIONS } from "./new-topic-options.ts";
import { replicationOf, type ReplicationDescription } from "./replication.ts";
import { listTopicClients } from "./topic-clients.ts";
import { TransactionAdmin } from "./transaction-admin.ts";
import { changeUpgrade, describeUpgrade } from "./upgrade.ts";
import { verifyArchive } from "./verify-archive.ts";
import { brokerDescription, groupDescription, topicDescription } from "./describe.ts";

const BROKER_TIMEOUT_MS = 2_000;
const PAGE_SIZE = 1_000;
/** 100,000 topics, more than a cluster holds: a limit against a broker that never ends the list. */
const PAGES_MAX = 100;

/**
 * Creates, changes and describes topics, groups, queues, transactions and the cluster, through any
 * broker. It need not be closed. Made by `Stratalog.admin`.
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
  async createTopic(topic: NewTopic, options: AdminCallOptions = {}): Promise<CreatedTopic> {
    const wanted = takeOptions(NEW_TOPIC_OPTIONS, topic, this.#cluster.environment.logger);
    try {
      const response = await this.#call("createTopic", "change", options, {
        name: wanted.name,
        partitionCount: wanted.partitions,
        replicationFactor: wanted.replicationFactor,
        config: entries(wanted.config),
        validateOnly: wanted.validateOnly,
      });
      return { ...topicDescription(response.topic), isNew: true };
    } catch (error) {
      const isThere = CodedError.is(error) && error.code === "TOPIC_ALREADY_EXISTS";
      if (!isThere || wanted.ifNotExists !== true) throw error;
      // Another client may have created it just now, so this waits until a broker knows the topic.
      await this.#cluster.topic(wanted.name, options.signal);
      return { ...(await this.describeTopic(wanted.name, options)), isNew: false };
    }
  }

  /** Deletes a topic and its records permanently. */
  async deleteTopic(name: string, options: AdminCallOptions = {}): Promise<void> {
    await this.#call("deleteTopic", "change", options, { name });
  }

  /** Everything about a topic. Rejects with UNKNOWN_TOPIC_OR_PARTITION. */
  async describeTopic(name: string, options: AdminCallOptions = {}): Promise<TopicDescription> {
    const response = await this.#call("describeTopic", "read", options, { name });
    return topicDescription(response.topic);
  }

  /** All topics by name, or those whose names begin with `prefix`. */
  async listTopics(
    options: AdminCallOptions & {
      readonly prefix?: string;
      readonly includeInternal?: boolean;
    } = {},
  ): Promise<readonly TopicSummary[]> {
    const { prefix, includeInternal } = options;
    const topics: TopicSummary[] = [];
    let pageToken = "";
    for (let page = 0; page < PAGES_MAX; page++) {
      const request = { prefix, includeInternal, pageSize: PAGE_SIZE, pageToken };
      const response = await this.#call("listTopics", "read", options, request);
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
    options: AdminCallOptions = {},
  ): Promise<{ readonly topic: TopicDescription; readonly warning: string }> {
    const request = { name, partitionCount: partitions };
    const response = await this.#call("addPartitions", "change", options, request);
    return { topic: topicDescription(response.topic), warning: response.warning };
  }

  /**
   * Sets some configuration values of a topic and resets others to their defaults; the rest stays.
   */
  async alterConfig(
    name: string,
    changes: {
      readonly set?: Readonly<Record<string, string>>;
      readonly reset?: readonly string[];
    },
    options: AdminCallOptions = {},
  ): Promise<TopicDescription> {
    const request = { name, set: entries(changes.set), reset: changes.reset };
    const response = await this.#call("alterTopicConfig", "change", options, request);
    return topicDescription(response.topic);
  }

  /** The Kafka clients that use a topic now, one for each connection. */
  async listTopicClients(
    topic: string,
    options: AdminCallOptions = {},
  ): Promise<readonly TopicClient[]> {
    return await listTopicClients(this.#cluster, topic, options);
  }

  /** The brokers, the controller, and the numbers of topics and partitions. */
  async describeCluster(options: AdminCallOptions = {}): Promise<ClusterDescription> {
    const response = await this.#call("describeCluster", "read", options, {});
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
    const described = await this.describeCluster(options);
    const limits = { ...options, brokerTimeoutMs: BROKER_TIMEOUT_MS };
    return replicationOf(this.#cluster, described, limits);
  }

  /** The leaderships of a broker, and whether it is drained. */
  async describeDrain(brokerId: number, options: AdminCallOptions = {}): Promise<DrainDescription> {
    return await describeDrain(this.#cluster, brokerId, options);
  }

  /**
   * Drains a broker for maintenance, for at most a day from now on: its leaderships move away, and
   * none comes back until the time is over, `endDrain` is called, or the broker is restarted.
   * Resolves before they have moved; `describeDrain` tells how many are left.
   */
  async startDrain(
    brokerId: number,
    durationMs: number,
    options: AdminCallOptions = {},
  ): Promise<DrainDescription> {
    return await changeDrain(this.#cluster, { brokerId, durationMs }, options);
  }

  /** Ends the drain of a broker. Its leaderships return by themselves. */
  async endDrain(brokerId: number, options: AdminCallOptions = {}): Promise<DrainDescription> {
    return await changeDrain(this.#cluster, { brokerId, durationMs: 0 }, options);
  }

  /** The feature level of the cluster, and what the next one waits for. */
  async describeUpgrade(options: AdminCallOptions = {}): Promise<UpgradeDescription> {
    return await describeUpgrade(this.#cluster, options);
  }

  /**
   * Raises the feature level or holds it. After "finish", brokers of older releases no longer
   * start. "finish" rejects with UNSUPPORTED_VERSION while a broker runs an older release.
   */
  async changeUpgrade(
    action: UpgradeAction,
    options: ChangeUpgradeOptions = {},
  ): Promise<UpgradeDescription> {
    return await changeUpgrade(this.#cluster, action, options);
  }

  /** Looks up offsets; "latest" is confirmed by each partition's quorum. */
  async listOffsets(
    lookup: OffsetLookup,
    options: AdminCallOptions = {},
  ): Promise<readonly PartitionOffset[]> {
    const { topic, at } = lookup;
    const known = await this.#cluster.topic(topic, options.signal);
    const partitions = lookup.partitions ?? known.leaders.map((_leader, index) => index);
    const spec = offsetSpecOf(at);
    const questions = partitions.map((partition) => ({ topic, partition, at: spec }));
    const found = await listOffsets(this.#cluster, questions, options.signal);
    return found.map(({ partition, offset }) =>
      publicResult({ topic, partition, offset: toPublicOffset(offset) }),
    );
  }

  /**
   * Deletes the first records of a topic's partitions on all replicas, for good, and returns the
   * first offset that is left in each. After an error some partitions may be done; a repeated call
   * does the rest. Rejects with OFFSET_OUT_OF_RANGE for an offset above the end.
   */
  async deleteRecords(
    topic: string,
    options: DeleteRecordsOptions,
  ): Promise<readonly PartitionOffset[]> {
    return await deleteRecords(this.#cluster, topic, options);
  }

  /**
   * Appends batches of another log at their own offsets, as `strata import` does. After a failure
   * the beginning may be stored: WRONG_EXPECTED_OFFSET tells where the partition ends.
   */
  importBatches(range: BatchImport, options: AdminCallOptions = {}): Promise<void> {
    return importBatches(this.#cluster, range, options.signal);
  }

  /** How far each partition is compacted; empty for a topic without the policy "compact". */
  async describeCompaction(
    topic: string,
    options: DescribeCompactionOptions = {},
  ): Promise<readonly PartitionCompaction[]> {
    return await describeCompaction(this.#cluster, topic, options);
  }

  /** The state of a topic's key index, with the progress of its build and its size. */
  describeKeyIndex(topic: string, options: AdminCallOptions = {}): Promise<KeyIndexDescription> {
    return describeKeyIndex(this.#cluster, topic, options.signal);
  }

  /** Local and archived bytes of each partition; empty for a topic without an archive. */
  async describeTopicArchive(
    topic: string,
    options: DescribeTopicArchiveOptions = {},
  ): Promise<readonly PartitionArchive[]> {
    return await describeTopicArchive(this.#cluster, topic, options);
  }

  /**
   * Whether each broker can use the object store, and how far the archived topics are in it. A
   * broker that does not answer within two seconds is listed in `silentBrokers`. Rejects with
   * UNSUPPORTED_VERSION below feature level 3.
   */
  async describeArchive(options: DescribeArchiveOptions = {}): Promise<ArchiveDescription> {
    return await describeArchive(this.#cluster, options);
  }

  /**
   * Lets the brokers check that the store has an object for every archived offset of a topic. It
   * changes nothing. Rejects with INVALID_REQUEST for a topic without an archive.
   */
  async verifyArchive(
    topic: string,
    options: VerifyArchiveOptions = {},
  ): Promise<ArchiveVerification> {
    return await verifyArchive(this.#cluster, topic, options);
  }

  /** The groups of all brokers that answer, by name. */
  async listGroups(
    options: AdminCallOptions & { readonly prefix?: string } = {},
  ): Promise<readonly GroupSummary[]> {
    await this.#cluster.refresh([], options.signal);
    const limits = { timeoutMs: this.#cluster.options.requestTimeoutMs, signal: options.signal };
    const request = { prefix: options.prefix };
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
    const response = await callCoordinator(this.#cluster, groupId, {
      method: "describeGroup",
      request: { groupId },
      signal: options.signal,
    });
    return groupDescription(response);
  }

  /**
   * The lag of a group in each partition that a member owns or that has a committed offset. Rejects
   * with GROUP_NOT_FOUND.
   */
  async groupLag(groupId: string, options: AdminCallOptions = {}): Promise<readonly GroupLag[]> {
    const group = await this.describeGroup(groupId, options);
    return await groupLag(this.#cluster, group, options.signal);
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
    const group = await this.#groupIfAny(groupId, options);
    return await planReset(this.#cluster, group, { ...options, groupId });
  }

  /**
   * Sets the offsets of a group, in all partitions or none (10,000 at most), and returns the
   * changes. The group must have no members (GROUP_NOT_EMPTY); it is created if needed. Check with
   * `planOffsetReset` first.
   */
  async resetOffsets(
    groupId: string,
    options: OffsetResetOptions,
  ): Promise<readonly PartitionReset[]> {
    const plan = await this.planOffsetReset(groupId, options);
    const offsets = plan.map(({ topic, partition, to }) => ({ topic, partition, offset: to }));
    try {
      await this.commitOffsets(groupId, offsets, options);
    } catch (error) {
      // A member may have joined since the plan was made.
      refuseMembers(await this.#groupIfAny(groupId, options), groupId);
      throw error;
    }
    return plan;
  }

  /** Deletes a group and its offsets. Rejects with GROUP_NOT_EMPTY while it has members. */
  async deleteGroup(groupId: string, options: AdminCallOptions = {}): Promise<void> {
    await callCoordinator(this.#cluster, groupId, {
      method: "deleteGroup",
      request: { groupId },
      signal: options.signal,
    });
  }

  /** Sets offsets of a group without members; creates the group if needed. */
  async commitOffsets(
    groupId: string,
    offsets: readonly OffsetCommit[],
    options: AdminCallOptions = {},
  ): Promise<void> {
    await callCoordinator(this.#cluster, groupId, {
      method: "commitOffsets",
      request: { groupId, offsets: offsets.map(innerOffset) },
      signal: options.signal,
    });
  }

  async #groupIfAny(
    groupId: string,
    options: AdminCallOptions,
  ): Promise<GroupDescription | undefined> {
    try {
      return await this.describeGroup(groupId, options);
    } catch (error) {
      if (CodedError.is(error) && error.code === "GROUP_NOT_FOUND") return undefined;
      throw error;
    }
  }

  async #call<M extends UnaryName<"AdminService">>(
    method: M,
    effect: "read" | "change",
    options: AdminCallOptions,
    request: MethodRequest<"AdminService", M>,
  ): Promise<MethodResponse<"AdminService", M>> {
    const { signal } = options;
    return await this.#cluster.callAny({
      service: "AdminService",
      method,
      request,
      effect,
      signal,
    });
  }
}

/** Settings as text for the wire. JavaScript programs may also pass numbers and booleans. */
function entries(
  config: Readonly<Record<string, string>> | undefined,
): readonly { readonly name: string; readonly value: string }[] {
  return Object.entries(config ?? {}).map(([name, value]: [string, unknown]) => {
    if (typeof value === "string") return { name, value };
    if (typeof value === "number" || typeof value === "boolean") return { name, value: `${value}` };
    throw new CodedError("INVALID_REQUEST", `config: ${name} has no value; give text`);
  });
}
