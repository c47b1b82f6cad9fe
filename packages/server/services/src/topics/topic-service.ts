import {
  type Clock,
  CodedError,
  present,
  type Random,
  randomUuid,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import {
  type ControllerCommand,
  type ControllerResponseOf,
  type DeletedTopicImage,
  erasureMsOf,
  idWindowMsOf,
  isProtected,
  type MetadataImage,
  type PartitionImage,
  pinnedDefaults,
  resolveTopicConfig,
  restorableTopics,
  snapshotOwnerOf,
  snapshotTopicsOf,
  storedTopic,
  topicByName,
  type TopicConfigOverrides,
  type TopicImage,
  topicsByName,
  metricsTwinOf,
  wantsKeyIndex,
} from "@stratalog/metadata";
import type { Access } from "../access/access.ts";
import { ANSWER_SHARE, type Call } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import {
  checkCurrent,
  checkFormed,
  followChange,
  waitForChange,
} from "../cluster/metadata-wait.ts";
import type { ClusterMetadata, Controller, Leaders } from "../ports/cluster.ts";
import type { DeletionBackups } from "../ports/deletion-backups.ts";
import type { GroupStates } from "../ports/group-states.ts";
import type { PartitionContents } from "../ports/partition-contents.ts";
import { checkGrowth } from "./check-growth.ts";
import { checkUnprotected } from "./check-unprotected.ts";
import { existingTopic, type PartitionFinder, unknownTopic } from "./partition-finder.ts";
import {
  changeCommand,
  checkSettingSizes,
  type TopicConfigChange,
  type TopicConfigService,
} from "./topic-config-service.ts";
import type { TopicRefusals } from "./topic-refusals.ts";
import { topicSettings, type TopicSettingDetails } from "./topic-settings.ts";
import { topicSizeBytes } from "./topic-size.ts";
import { describeTopic, isInternal, type TopicDetails } from "./topic-view.ts";
import type { TopicConditions } from "./topic-conditions.ts";

/** A deletion waits this long for its topic's size and for its erasures, and then goes ahead. */
const ANSWER_WAIT_MS = 2_000;

/** Defaults for a new topic. */
export interface TopicCreationDefaults {
  readonly partitionCount: number;
  /** Undefined: 3 in a cluster of three brokers or more, else 1. */
  readonly replicationFactor?: number;
  /**
   * This broker's defaults for topic settings, used in descriptions; they override the built-in
   * ones.
   */
  readonly config: TopicConfigOverrides;
}

/** A topic to create. */
export interface TopicCreation {
  readonly name: string;
  readonly partitionCount?: number | undefined;
  readonly replicationFactor?: number | undefined;
  /** In place of the two numbers above. Absent: the cluster chooses the brokers. */
  readonly placement?: ReplicaPlacement | undefined;
  readonly config: TopicConfigOverrides;
  /** Checks whether the topic could be created, without creating it. */
  readonly isDryRun: boolean;
}

/** The brokers that a client wants for each new partition, the preferred leader first. */
export type ReplicaPlacement = readonly (readonly number[])[];

/** A topic that was created, or that could be. */
export interface NewTopicDetails extends TopicDetails {
  readonly partitionCount: number;
  readonly settings: readonly TopicSettingDetails[];
}

/** A new total number of partitions. */
export interface TopicGrowth {
  readonly name: string;
  readonly partitionCount: number;
  readonly placement?: ReplicaPlacement | undefined;
  readonly conditions?: Pick<TopicConditions, "topicId">;
  /** Checks whether the topic could grow, without changing it. */
  readonly isDryRun?: boolean;
}

/** A topic after it has grown. */
export interface GrownTopic {
  readonly topic: TopicDetails;
  readonly previousPartitionCount: number;
}

/** A topic to delete, by name or by id. With both, only if the name still belongs to that topic. */
export interface TopicDeletionRequest {
  readonly name?: string;
  readonly topicId?: string;
  /** Leaves nothing to restore. It also applies to a topic that is deleted already. */
  readonly isFinal?: boolean;
  readonly isDryRun?: boolean;
}

/** A deleted topic to restore. */
export interface TopicUndeletion {
  readonly name: string;
  /** Absent: the latest deletion of the name. */
  readonly topicId?: string;
  readonly newName?: string;
  readonly isDryRun?: boolean;
}

/** A topic that is back, and its queues whose names other queues had taken meanwhile. */
export interface UndeletedTopicDetails {
  readonly topic: TopicDetails;
  readonly renamedQueues: readonly { readonly from: string; readonly to: string }[];
}

/** Filter of a list of topics, which is sorted by name. */
export interface TopicListing {
  readonly includeInternal: boolean;
  readonly prefix: string;
  /** Only names after this one. */
  readonly after: string;
  readonly limit: number;
}

export interface TopicServiceOptions {
  readonly access: Access;
  readonly finder: PartitionFinder;
  readonly metadata: ClusterMetadata;
  readonly leaders: Leaders;
  readonly controller: Controller;
  readonly backups: DeletionBackups;
  readonly contents: PartitionContents;
  readonly groupStates: GroupStates;
  readonly random: Random;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly defaults: TopicCreationDefaults;
  readonly topicConfig: Pick<TopicConfigService, "change">;
  readonly refusals: TopicRefusals;
}

/**
 * Changes topics through the controller, and describes them from this broker's copy of the
 * metadata. Rejects with CodedErrors.
 */
export class TopicService {
  readonly #options: TopicServiceOptions;

  constructor(options: TopicServiceOptions) {
    this.#options = options;
  }

  /**
   * Creates a topic, or only checks whether it could be created. Answers when the topic accepts
   * records, so that a client that creates many topics is not faster than the brokers.
   */
  create(creation: TopicCreation, call: Call): Promise<NewTopicDetails> {
    const request = { action: "create", topic: creation.name, principal: call.principal } as const;
    return this.#options.refusals.watch(request, () => this.#create(creation, call));
  }

  /**
   * The size to which a producer's batches may grow behind a backlog. 0 where brokers read a whole
   * batch for one of its records: for a key, a message id or a job.
   */
  backlogBatchBytes({ config, queues = [] }: TopicImage): number {
    if (wantsKeyIndex(config) || idWindowMsOf(config) > 0 || queues.length > 0) return 0;
    return resolveTopicConfig({ ...this.#options.defaults.config, ...config }).maxMessageBytes;
  }

  /** Whose snapshots a topic holds, and which other topics its erasures have to reach. */
  snapshotLinks(topic: TopicImage) {
    const { image } = this.#options.metadata;
    const hasErasure = erasureMsOf(topic.config) !== undefined;
    return {
      snapshotsOf: snapshotOwnerOf(image, topic),
      snapshotTopics: hasErasure ? snapshotTopicsOf(image, topic.name) : [],
    };
  }

  /** The controller's command for a topic that the caller may create. */
  creationCommand(creation: Omit<TopicCreation, "isDryRun">, call: Call) {
    const { access, metadata, random, defaults } = this.#options;
    checkFormed(metadata);
    const { name, config } = creation;
    access.demand(call.principal, "createTopic", name);
    this.#refuseHiddenTwin(name, call);
    checkSettingSizes(config);
    return {
      type: "create-topic",
      // `randomUuid` returns a plain text.
      topicId: randomUuid(random) as TopicId,
      name,
      ...layoutOf(creation, defaults),
      config: { ...pinnedDefaults(config, defaults.config), ...config },
    } as const;
  }

  async #create(creation: TopicCreation, call: Call): Promise<NewTopicDetails> {
    const { metadata, controller } = this.#options;
    const deadlineMs = this.#deadlineMs(call);
    const command = this.creationCommand(creation, call);
    const { config } = command;
    if (creation.isDryRun)
      return this.#basicDetails(dryRun(this.#options, command).response, config);
    const created = await controller.submit(command, { timeoutMs: call.timeoutMs });
    const basics = this.#basicDetails(created, config);
    // Searched by id, because this broker's copy may still have a deleted topic with the same name.
    const shown = (): TopicImage | undefined => metadata.image.topics.get(command.topicId);
    await this.#follow(call, () => shown() !== undefined);
    const topic = shown();
    // This broker is cut off from the controller, so the answer has only what the controller
    // returned.
    if (topic === undefined) return { ...basics, topicId: command.topicId };
    await this.#waitForLeaders(topic.partitions, deadlineMs);
    return { ...basics, ...this.#detailsOf(topic) };
  }

  /**
   * Deletes a topic. Resolves with the time until which it can be restored, unless the deletion is
   * final. For `spentMs`, see `PendingDeletion`.
   */
  async delete(
    deletion: TopicDeletionRequest,
    call: Call,
    spentMs = 0,
  ): Promise<{ readonly restorableUntilMs?: number | undefined }> {
    const { access, metadata, controller, backups, clock } = this.#options;
    const { isDryRun = false, isFinal = false, ...named } = deletion;
    checkFormed(metadata);
    const name = named.name ?? this.#options.finder.nameOf(named.topicId ?? "", call.principal);
    access.demand(call.principal, "deleteTopic", name);
    // The controller compares the ids, because this broker's copy may be outdated.
    const command = { type: "delete-topic", ...named, name, ...(isFinal && { isFinal }) } as const;
    if (isDryRun) return dryRun({ ...this.#options, nowMs: clock.wallMs() }, command).response;
    const existing = topicByName(metadata.image, name);
    const topic = (named.topicId ?? existing?.topicId) === existing?.topicId ? existing : undefined;
    // A refusal needs no upload. The controller decides, because the protection may just have ended.
    if (isProtected(topic?.config ?? {}))
      await checkUnprotected(this.#options, name, "it cannot be deleted", call);
    const waitMs = Math.ceil(Math.min(ANSWER_WAIT_MS, call.timeoutMs / 4));
    const [backupMs = 0, sizeBytes] = await Promise.all([
      topic && backups.backUp({ topic: name, spentMs }, call),
      topic && !isFinal ? topicSizeBytes(this.#options, topic, waitMs) : undefined,
    ]);
    // This comes last, so that it also finds the erasures that were made during the upload.
    const { dueMs: erasureDueMs } = (topic && (await backups.debtOf(topic, waitMs))) ?? {};
    const timeoutMs = Math.max(1, call.timeoutMs - backupMs);
    const measured = {
      ...command,
      ...(sizeBytes !== undefined && { sizeBytes }),
      ...(erasureDueMs !== undefined && { erasureDueMs }),
    };
    const deleted = await controller.submit(measured, { timeoutMs });
    await this.#follow({ ...call, timeoutMs }, () =>
      isFinal
        ? storedTopic(metadata.image, deleted.topicId) === undefined
        : !metadata.image.topics.has(deleted.topicId),
    );
    return deleted;
  }

  /** Brings a deleted topic back, or only checks whether it could come back. */
  async undelete(restore: TopicUndeletion, call: Call): Promise<UndeletedTopicDetails> {
    const { access, metadata, controller } = this.#options;
    const { isDryRun = false, ...wanted } = restore;
    const { name, newName = name } = wanted;
    checkFormed(metadata);
    access.demand(call.principal, "deleteTopic", name);
    if (newName !== name) {
      // Permissions go by name, so another name could open the records to the caller.
      access.demand(call.principal, "fetch", name);
      access.demand(call.principal, "createTopic", newName);
    }
    this.#refuseHiddenTwin(newName, call);
    const command = { type: "undelete-topic", ...wanted } as const;
    if (isDryRun) {
      const { response, image } = dryRun(this.#options, command);
      return { topic: this.#preview(newName, { image }), renamedQueues: response.renamedQueues };
    }
    const { topicId, renamedQueues } = await controller.submit(command, {
      timeoutMs: call.timeoutMs,
    });
    await this.#follow(call, () => metadata.image.topics.has(topicId));
    // This broker may be cut off from the controller, and still have the topic as deleted.
    const topic = storedTopic(metadata.image, topicId);
    if (topic === undefined) throw unknownTopic(metadata, newName);
    return { topic: this.#detailsOf({ ...topic, name: newName }), renamedQueues };
  }

  /** The deleted topics that the caller may describe: by name, and then the latest deletion first. */
  listDeleted(
    prefix: string,
    { principal }: Pick<Call, "principal">,
  ): readonly DeletedTopicImage[] {
    const { access, metadata } = this.#options;
    checkCurrent(metadata);
    return restorableTopics(metadata.image)
      .filter(
        ({ name }) => name.startsWith(prefix) && access.allows(principal, "describeTopic", name),
      )
      .toSorted((a, b) => {
        if (a.name !== b.name) return a.name < b.name ? -1 : 1;
        return b.deletion.deletedMs - a.deletion.deletedMs;
      });
  }

  describe(name: string, { principal }: Pick<Call, "principal">): TopicDetails {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    access.demand(principal, "describeTopic", name);
    return this.#describe(name);
  }

  /** One page of topics. */
  list(
    listing: TopicListing,
    { principal }: Pick<Call, "principal">,
  ): { readonly topics: readonly TopicImage[]; readonly hasMore: boolean } {
    const { access, metadata } = this.#options;
    checkFormed(metadata);
    const matching = topicsByName(metadata.image).filter(
      (topic) =>
        (listing.includeInternal || !isInternal(topic)) &&
        topic.name.startsWith(listing.prefix) &&
        topic.name > listing.after &&
        access.allows(principal, "describeTopic", topic.name),
    );
    const topics = matching.slice(0, listing.limit);
    return { topics, hasMore: topics.length < matching.length };
  }

  /**
   * Adds partitions to a topic; most keys then map to another partition. Answers when the new
   * partitions accept records.
   */
  addPartitions(growth: TopicGrowth, call: Call): Promise<GrownTopic> {
    const request = { action: "grow", topic: growth.name, principal: call.principal } as const;
    return this.#options.refusals.watch(request, () => this.#addPartitions(growth, call));
  }

  async #addPartitions(
    { name, partitionCount, placement, conditions, isDryRun = false }: TopicGrowth,
    call: Call,
  ): Promise<GrownTopic> {
    const { access, metadata, controller } = this.#options;
    checkFormed(metadata);
    access.demand(call.principal, "alterTopic", name);
    const deadlineMs = this.#deadlineMs(call);
    const growth = { name, partitionCount, ...(placement && { placement }) };
    const wanted = { type: "add-partitions", ...growth, ...conditions } as const;
    const command = await checkGrowth(this.#options, wanted, { ...call, deadlineMs });
    if (isDryRun) {
      const { response, image } = dryRun(this.#options, command);
      const { previousPartitionCount } = response;
      return { topic: this.#preview(name, { image }), previousPartitionCount };
    }
    const grown = await controller.submit(command, { timeoutMs: call.timeoutMs });
    await this.#follow(call, () => {
      const topic = topicByName(metadata.image, name);
      return topic === undefined || topic.partitions.length >= grown.partitionCount;
    });
    const { previousPartitionCount } = grown;
    const partitions = topicByName(metadata.image, name)?.partitions ?? [];
    await this.#waitForLeaders(partitions.slice(previousPartitionCount), deadlineMs);
    return { topic: this.#describe(name), previousPartitionCount };
  }

  /** Sets and resets configuration. A dry run describes the topic as it would be. */
  async alterConfig(change: TopicConfigChange, call: Call): Promise<TopicDetails> {
    await this.#options.topicConfig.change(change, call);
    const { name, isDryRun = false } = change;
    if (!isDryRun) return this.#describe(name);
    return this.#preview(name, dryRun(this.#options, changeCommand(change, this.#options)));
  }

  /** What is known of a new topic without this broker's metadata; its partitions are not listed. */
  #basicDetails(
    created: ControllerResponseOf<{ readonly type: "create-topic" } & ControllerCommand>,
    config: TopicConfigOverrides,
  ): NewTopicDetails {
    const { name, partitionCount, replicationFactor } = created;
    const { defaults } = this.#options;
    const settings = topicSettings({ replicationFactor, config }, defaults.config);
    const basics = { name, isInternal: false, partitions: [], config: [] };
    return { ...basics, partitionCount, replicationFactor, settings };
  }

  #describe(name: string): TopicDetails {
    return this.#detailsOf(existingTopic(this.#options.metadata, name));
  }

  #detailsOf(topic: TopicImage): TopicDetails {
    const { leaders, defaults } = this.#options;
    return describeTopic(topic, leaders, defaults.config);
  }

  /** A topic as a dry run has left it. */
  #preview(name: string, { image }: { readonly image: MetadataImage }): TopicDetails {
    return this.#detailsOf(present(topicByName(image, name), "the topic of an accepted change"));
  }

  /** Waits until this broker's copy of the metadata shows a change, or the wait times out. */
  #follow({ timeoutMs }: Call, isDone: () => boolean): Promise<void> {
    const { metadata, timers } = this.#options;
    return followChange(metadata, { timers, timeoutMs }, isDone);
  }

  /** The controller's refusal of `a.b` beside `a_b` names the other topic, which may be hidden. */
  #refuseHiddenTwin(name: string, { principal }: Call): void {
    const { access, metadata } = this.#options;
    if (metadata.image.access.mode !== "enforce") return;
    const twin = metricsTwinOf(metadata.image, name);
    if (twin === undefined || access.allows(principal, "describeTopic", twin)) return;
    throw new CodedError("INVALID_TOPIC", `the name ${name} is not available; choose another`);
  }

  /** Latest time to answer a call, on the monotonic clock. */
  #deadlineMs({ timeoutMs }: Call): number {
    return this.#options.clock.monotonicMs() + timeoutMs * ANSWER_SHARE;
  }

  /** Waits for the leaders of new partitions, except those without a majority of live replicas. */
  async #waitForLeaders(partitions: readonly PartitionImage[], untilMs: number): Promise<void> {
    const { metadata, leaders, clock, timers } = this.#options;
    const { brokers } = metadata.image;
    const awaited = partitions.filter(({ replicas }) => {
      const live = replicas.filter(({ brokerId }) => brokers.get(brokerId)?.isFenced === false);
      return live.length * 2 > replicas.length;
    });
    const haveLeaders = (): boolean => {
      // Each election calls this, so partitions that have a leader are not looked at again.
      awaited.length = awaited.findLastIndex(({ group }) => !leaders.leaderOf(group)) + 1;
      return awaited.length === 0;
    };
    const timeoutMs = Math.max(0, untilMs - clock.monotonicMs());
    await waitForChange(leaders, haveLeaders, { timers, timeoutMs });
  }
}

/** The fields of the command that say how many partitions and replicas a new topic has. */
function layoutOf(creation: Omit<TopicCreation, "isDryRun">, defaults: TopicCreationDefaults) {
  const { placement } = creation;
  if (placement === undefined) {
    const partitionCount = creation.partitionCount ?? defaults.partitionCount;
    const replicationFactor = creation.replicationFactor ?? defaults.replicationFactor;
    return { partitionCount, ...(replicationFactor !== undefined && { replicationFactor }) };
  }
  if ((creation.partitionCount ?? creation.replicationFactor) === undefined) return { placement };
  throw new CodedError(
    "INVALID_REQUEST",
    "give either the replicas of each partition, or a number of partitions and a replication factor",
  );
}
