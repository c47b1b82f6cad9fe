import {
  CodedError,
  FIXED_QUEUE_SETTINGS,
  pickQueueSettings,
  present,
  type Random,
  randomUuid,
  type SomeQueueSettings,
} from "@stratalog/base";
import {
  allQueues,
  checkQueueName,
  type ControllerCommand,
  hasFormerQueues,
  needsOnePartition,
  type PlacedQueue,
  type QueueChangeFields,
  queueRetention,
  topicByName,
  type TopicImage,
} from "@stratalog/metadata";
import type { CancelOptions, CancelOutcome } from "@stratalog/queues";
import type { Access } from "../access/access.ts";
import type { Call, DryRunCall } from "../call.ts";
import { dryRun } from "../cluster/dry-run.ts";
import { checkFormed, followChange } from "../cluster/metadata-wait.ts";
import { checkGroupId } from "../groups/group-service.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ClusterMetadata, Controller } from "../ports/cluster.ts";
import type { ActivityCounts, ActivityWindow, QueueActivity } from "../ports/queue-activity.ts";
import { checkUnprotected } from "../topics/check-unprotected.ts";
import { existingTopic } from "../topics/partition-finder.ts";
import type { TopicService } from "../topics/topic-service.ts";
import type { JobAddress, JobChoice, JobListing, JobPage, JobTally } from "./job-query.ts";
import { checkedChanges, type QueueChanges, showsChanges } from "./queue-changes.ts";
import type { QueueFinder, QueueOperation } from "./queue-finder.ts";
import { type QueueInfo, queueInfo, type QueueName } from "./queue-info.ts";
import {
  type PartitionFailure,
  QueuePartitions,
  type QueuePartitionsOptions,
} from "./queue-partitions.ts";
import { type FoundJob, type JobTarget, TargetedJob } from "./targeted-job.ts";
import { type OutcomeAnswer, type OutcomeQuery, waitForJobs } from "./wait-for-jobs.ts";
import { type QueueDetails, type QueueReset, WholeQueue } from "./whole-queue.ts";

/** A queue to create. */
export interface QueueCreation extends QueueName, QueueChanges, SomeQueueSettings {
  /** Default: earliest. */
  readonly from?: "earliest" | "latest" | undefined;
  /** For a topic that is missing. One that exists must have these numbers. */
  readonly partitionCount?: number | undefined;
  readonly replicationFactor?: number | undefined;
  /** The deduplication window of a topic that is missing. */
  readonly messageIdWindowMs?: number | undefined;
  /** Default: created. A restore or an import also brings back the queues that joins have made. */
  readonly origin?: QueueInfo["origin"] | undefined;
}

/** A share group's subscription to a topic. */
export interface QueueJoin {
  readonly name: string;
  readonly topic: string;
  /** Where the queue begins if the join makes it. */
  readonly from: "earliest" | "latest";
}

export interface QueueServiceOptions extends QueuePartitionsOptions {
  readonly access: Access;
  readonly finder: QueueFinder;
  readonly metadata: ClusterMetadata;
  readonly controller: Controller;
  readonly topics: Pick<TopicService, "creationCommand">;
  readonly recoder: BatchRecoder;
  readonly queueActivity: QueueActivity;
  readonly random: Random;
}

type CreateQueue = Extract<ControllerCommand, { readonly type: "create-queue" }>;
type AlterQueue = Extract<ControllerCommand, { readonly type: "alter-queue" }>;

/**
 * What operators do with queues. Any broker answers for a whole queue: settings are the
 * controller's, and jobs are asked of the partitions' leaders. Rejects with CodedErrors.
 */
export class QueueService {
  readonly #options: QueueServiceOptions;

  constructor(options: QueueServiceOptions) {
    this.#options = options;
  }

  /** The cluster's feature level, from which clients tell what they may ask of a queue. */
  get featureLevel(): number {
    return this.#options.metadata.image.featureLevel;
  }

  /** Creates a queue, and its topic when that is missing. The topic's default name is the queue's. */
  async create(creation: QueueCreation, call: DryRunCall): Promise<QueueInfo> {
    const { finder, metadata, topics } = this.#options;
    const { name, from = "earliest", origin = "created" } = creation;
    const topic = creation.topic === undefined || creation.topic === "" ? name : creation.topic;
    checkFormed(metadata);
    finder.demand({ name, topic }, "manageQueue", call.principal);
    if (origin === "joined") checkGroupId(name);
    const invalid = origin === "joined" ? undefined : checkQueueName(name);
    if (invalid !== undefined) throw new CodedError("INVALID_GROUP_ID", invalid);
    const changes = this.#checkedChanges(topic, creation, call);
    const keys = {
      isOrderedByKey: false,
      ...pickQueueSettings(FIXED_QUEUE_SETTINGS, "field", ({ field }) => creation[field]),
    };
    const queue = { name, topic, origin, from, ...keys, changes } as const;
    const existing = topicByName(metadata.image, topic);
    if (existing !== undefined) {
      checkLayout(existing, creation);
      return await this.#create(queue, call);
    }
    const { replicationFactor, messageIdWindowMs: windowMs = 0 } = creation;
    const config = windowMs === 0 ? {} : { "message.id.window.ms": String(windowMs) };
    const partitionCount = creation.partitionCount ?? (needsOnePartition(changes) ? 1 : undefined);
    const wanted = { name: topic, partitionCount, replicationFactor, config };
    return await this.#create({ ...queue, newTopic: topics.creationCommand(wanted, call) }, call);
  }

  /** The queue of a share group on a topic. The right to work on it is enough to make it. */
  async join({ name, topic, from }: QueueJoin, call: Call): Promise<QueueInfo> {
    const { finder, metadata } = this.#options;
    checkFormed(metadata);
    finder.demand({ name, topic }, "takeJobs", call.principal);
    existingTopic(metadata, topic);
    const found = finder.find({ name, topic });
    if (found !== undefined) return queueInfo(found);
    checkGroupId(name);
    const queue = { name, topic, origin: "joined", from, isOrderedByKey: false } as const;
    return await this.#create({ ...queue, changes: {} }, call);
  }

  async alter(name: QueueName, wanted: QueueChanges, call: DryRunCall): Promise<QueueInfo> {
    const { finder, controller } = this.#options;
    const { topic, queue } = finder.named(name, "manageQueue", call.principal);
    const address = { topicId: topic.topicId, number: queue.number };
    const changes = this.#checkedChanges(topic.name, wanted, call);
    const command = { type: "alter-queue", ...address, changes } as const;
    if (call.isDryRun === true) return this.#preview(topic.name, command);
    // Its deadline counts from now, so that a silent leader cannot make the call time out.
    const partitions = new QueuePartitions(this.#options, topic.name, call);
    const altered = await controller.submit(command, { timeoutMs: call.timeoutMs });
    await this.#follow(call, () => {
      const shown = finder.current(address);
      return shown === undefined || showsChanges(queueInfo(shown), changes);
    });
    if (changes.isPaused === false) {
      await new WholeQueue({ topic, queue }, partitions).endHold();
    }
    const info = queueInfo({ topic, queue: altered.queue });
    return { ...info, removesDone: changes.removesDone ?? info.removesDone };
  }

  /** Deletes a queue with what it knows of its jobs. The topic and its records stay. */
  async delete(name: QueueName, call: DryRunCall): Promise<void> {
    const { finder, controller } = this.#options;
    const { topic, queue } = finder.named(name, "manageQueue", call.principal);
    const address = { topicId: topic.topicId, number: queue.number };
    const command = { type: "delete-queue", ...address } as const;
    if (call.isDryRun === true) return void dryRun(this.#options, command);
    await controller.submit(command, { timeoutMs: call.timeoutMs });
    await this.#follow(call, () => finder.current(address) === undefined);
  }

  /** The queues that the caller may describe, by name and then by topic. */
  list(
    filter: { readonly name?: string | undefined; readonly topic?: string | undefined },
    { principal }: Pick<Call, "principal">,
  ): readonly QueueInfo[] {
    const { finder, metadata } = this.#options;
    const { name = "", topic = "" } = filter;
    checkFormed(metadata);
    return allQueues(metadata.image)
      .filter((each) => name === "" || each.queue.name === name)
      .filter((each) => topic === "" || each.topic.name === topic)
      .filter((each) => finder.isVisible(each, principal))
      .map(queueInfo);
  }

  /** A queue's settings. Those who may add jobs get them too, because they must find the topic. */
  info(name: QueueName, { principal }: Pick<Call, "principal">): QueueInfo {
    const { access, finder } = this.#options;
    const found = finder.find(name);
    if (found && access.allows(principal, "produce", found.topic.name))
      return queueInfo(finder.meant(name, found));
    return queueInfo(finder.named(name, "describeQueue", principal));
  }

  async describe(name: QueueName, call: Call): Promise<QueueDetails> {
    const { finder } = this.#options;
    const placed = finder.named(name, "describeQueue", call.principal);
    // Keys are part of the records, so they need the same permissions as `peek`.
    const showsKeys = finder.allows(placed, "handleJobs", call.principal);
    const partitions = new QueuePartitions(this.#options, placed.topic.name, call);
    return await new WholeQueue(placed, partitions).describe({ showsKeys });
  }

  /** This broker's share of the queue's history. */
  activity(name: QueueName, window: ActivityWindow, { principal }: Call): ActivityCounts {
    const { finder, queueActivity } = this.#options;
    return queueActivity.read(finder.named(name, "describeQueue", principal).queue.queueId, window);
  }

  /** One page of the jobs that are not done. */
  async peek(name: QueueName, listing: JobListing, call: Call): Promise<JobPage> {
    return await this.#whole(name, "handleJobs", call).peek(listing, this.#options.recoder);
  }

  /** Makes dead jobs wait again, with all their attempts. */
  async revive(name: QueueName, choice: JobChoice, call: Call): Promise<JobTally> {
    return await this.#whole(name, "handleJobs", call).revive(choice);
  }

  /** Removes jobs that no worker holds. */
  async purge(name: QueueName, choice: JobChoice, call: Call): Promise<JobTally> {
    return await (await this.#toDropJobs(name, call)).purge(choice);
  }

  /** Removes one job, unless a worker has it. "not-found": it is done, or there is no such record. */
  async cancel(
    name: QueueName,
    job: JobAddress,
    call: Call,
  ): Promise<"cancelled" | "locked" | "not-found"> {
    return await this.#whole(name, "handleJobs", call).cancel(job);
  }

  /** Like `cancel`, but also for the jobs of a key, and for locked jobs. */
  async cancelJobs(
    name: QueueName,
    target: JobTarget,
    options: CancelOptions,
    call: Call,
  ): Promise<CancelOutcome> {
    const { finder } = this.#options;
    const placed = finder.named(name, "handleJobs", call.principal);
    return await this.#targeted(placed, target, call).cancel(options);
  }

  /**
   * Looks up one job. Its record and its error's message, which may quote the record, are only for
   * callers who may peek. A key can be tried by them, and by those who may add jobs.
   */
  async get(
    name: QueueName,
    target: JobTarget,
    { hasRecord }: { readonly hasRecord: boolean },
    call: Call,
  ): Promise<FoundJob | undefined> {
    const { access, finder, recoder } = this.#options;
    const { principal } = call;
    const placed = finder.named(name, "describeQueue", principal);
    if (!("offset" in target) && !access.allows(principal, "produce", placed.topic.name)) {
      finder.demand(queueInfo(placed), "handleJobs", principal);
    }
    const mayPeek = finder.allows(placed, "handleJobs", principal);
    const job = await this.#targeted(placed, target, call).get(hasRecord && mayPeek, recoder);
    if (mayPeek || job === undefined || job.state === "finished") return job;
    return { ...job, failure: job.failure && { code: job.failure.code, message: "" } };
  }

  /** Tells which of some jobs have ended and how, with the permissions of `get`. */
  wait(name: QueueName, query: OutcomeQuery, call: Call): Promise<OutcomeAnswer> {
    return waitForJobs(this.#options, name, query, call);
  }

  /** Forgets all jobs and locks of partitions, and begins them again. */
  async reset(
    name: QueueName,
    to: QueueReset,
    call: Call,
  ): Promise<{ readonly failures: readonly PartitionFailure[] }> {
    return await (await this.#toDropJobs(name, call)).reset(to);
  }

  /** Answers when the leaders have opened the queue, so that "latest" misses no later record. */
  async #create(
    wanted: Omit<CreateQueue, "type" | "queueId">,
    call: DryRunCall,
  ): Promise<QueueInfo> {
    const { finder, controller, random, clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + call.timeoutMs;
    const command = { type: "create-queue", queueId: randomUuid(random), ...wanted } as const;
    if (call.isDryRun === true) return this.#preview(wanted.topic, command);
    const { topicId, queue } = await controller.submit(command, { timeoutMs: call.timeoutMs });
    const shown = (): PlacedQueue | undefined => finder.current({ topicId, number: queue.number });
    const rest = (): Call => ({
      ...call,
      timeoutMs: Math.max(0, deadlineMs - clock.monotonicMs()),
    });
    await this.#follow(rest(), () => shown() !== undefined);
    const placed = shown();
    // This broker is cut off from the controller, so the answer has only what that returned.
    if (placed === undefined) {
      const { queueId: _, firstPartitionCount: partitionCount, ...settings } = queue;
      const { topic, changes } = wanted;
      return {
        ...settings,
        topic,
        topicId,
        partitionCount,
        removesDone: changes.removesDone ?? false,
      };
    }
    // A new topic's first elections may take long. The queue exists even if no partition answers.
    const leaderWaitMs = wanted.newTopic === undefined ? undefined : Infinity;
    const partitions = new QueuePartitions(this.#options, wanted.topic, rest(), leaderWaitMs);
    await partitions.tryAll(placed.topic.partitions, (queues) => queues.describe(queue.number));
    return queueInfo(placed);
  }

  /** The queue as a command would leave it. */
  #preview(topicName: string, command: CreateQueue | AlterQueue): QueueInfo {
    const { response, image } = dryRun(this.#options, command);
    const topic = present(topicByName(image, topicName), "the topic of an accepted queue");
    return {
      ...queueInfo({ topic, queue: response.queue }),
      hasFormerQueues: hasFormerQueues(topic),
    };
  }

  #checkedChanges(topic: string, wanted: QueueChanges, { principal }: Call): QueueChangeFields {
    const { access } = this.#options;
    if (wanted.removesDone !== undefined) access.demand(principal, "alterTopic", topic);
    return checkedChanges(wanted);
  }

  #whole(name: QueueName, operation: QueueOperation, call: Call): WholeQueue {
    const placed = this.#options.finder.named(name, operation, call.principal);
    return new WholeQueue(placed, new QueuePartitions(this.#options, placed.topic.name, call));
  }

  /** With `remove.done`, a job that its queue drops loses its record too. */
  async #toDropJobs(name: QueueName, call: Call): Promise<WholeQueue> {
    const { topic, queue } = this.#options.finder.named(name, "manageQueue", call.principal);
    const partitions = new QueuePartitions(this.#options, topic.name, call);
    if (queue.holdsRecords && queueRetention(topic.config).removesDone) {
      const refused = `queue ${queue.name} cannot drop jobs (remove.done would delete their records)`;
      await checkUnprotected(this.#options, topic.name, refused, call);
    }
    return new WholeQueue({ topic, queue }, partitions);
  }

  #targeted(placed: PlacedQueue, target: JobTarget, call: Call): TargetedJob {
    const partitions = new QueuePartitions(this.#options, placed.topic.name, call);
    return new TargetedJob(placed, partitions, target);
  }

  #follow({ timeoutMs }: Call, isDone: () => boolean): Promise<void> {
    const { metadata, timers } = this.#options;
    return followChange(metadata, { timers, timeoutMs }, isDone);
  }
}

/** Refuses numbers that an existing topic does not have, unless the queue exists too. */
function checkLayout(topic: TopicImage, creation: QueueCreation): void {
  // Applications create their queues at every start, and expect QUEUE_ALREADY_EXISTS.
  if (topic.queues?.some(({ name }) => name === creation.name) === true) return;
  const { length } = topic.partitions;
  const { partitionCount = length, replicationFactor = topic.replicationFactor } = creation;
  if (partitionCount === length && replicationFactor === topic.replicationFactor) return;
  throw new CodedError(
    "INVALID_REQUEST",
    `topic ${topic.name} exists, with ${length} partitions and replication factor ` +
      `${topic.replicationFactor}; leave these numbers out, or change the topic first`,
  );
}
