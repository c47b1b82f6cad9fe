import { CodedError, decodeUtf8, type ErrorCode } from "@stratalog/base";
import type {
  BusyKey as WireBusyKey,
  Input,
  QueueChanges,
  QueueDescription as WireQueue,
  QueueThrottle as WireThrottle,
} from "@stratalog/protocol";
import { asBuffer } from "../../runtime/as-buffer.ts";
import type { DryRunOptions } from "../../core/options/dry-run.ts";
import { takeOptions } from "../../core/options/option-check.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { MethodRequest, MethodResponse } from "../../ports/transport.ts";
import { takeChange, type TakenChange } from "../../admin/admin-call.ts";
import { ADMIN_OPTIONS } from "../../admin/admin-options.ts";
import type {
  AdminCallOptions,
  AdminChangeOptions,
  TopicDescription,
} from "../../admin/admin-types.ts";
import {
  checkDifferences,
  comparePartitionCount,
  compareTopic,
  type FoundTopic,
} from "../../admin/existing-settings.ts";
import { warnOfRisks } from "../../admin/setting-warnings.ts";
import { askForTopic, findTopic } from "../../admin/topic-changes.ts";
import { windowMsOf } from "../../admin/topic-settings.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { NEW_QUEUE_OPTIONS, ALTER_QUEUE_OPTIONS, withRetrySettings } from "./new-queue-options.ts";
import {
  requiredPart,
  callQueue,
  countsOf,
  errorOf,
  findQueue,
  nameFields,
} from "../queue-calls.ts";
import { refuseUnclearStart } from "./queue-start.ts";
import {
  awaitsProtection,
  completeTopic,
  hasTopicOptions,
  prepareExistingTopic,
} from "./queue-topic-options.ts";
import type {
  BusyKey,
  CreatedQueue,
  NewQueue,
  QueueBound,
  QueueDescription,
  QueueName,
  QueueSettings,
  QueueSummary,
  QueueThrottle,
} from "../queue-types.ts";
import {
  changesToWire,
  compareQueueSettings,
  fixedSettingsToWire,
  settingsFromWire,
} from "./setting-messages.ts";

/** After these errors of a topic's description, the creation makes the topic or fails by itself. */
const LEFT_TO_CREATION: readonly ErrorCode[] = [
  "UNKNOWN_TOPIC_OR_PARTITION",
  "INVALID_TOPIC",
  "ACCESS_DENIED",
];

/** Implements the calls of `Admin` for queues. */
export class QueueAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async createQueue(queue: NewQueue, options: AdminChangeOptions): Promise<CreatedQueue> {
    const cluster = this.#cluster;
    const taken = takeOptions(NEW_QUEUE_OPTIONS, queue);
    const wanted = withRetrySettings(taken);
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.createQueue, options, taken);
    const request = {
      ...nameFields(wanted),
      partitionCount: wanted.partitions,
      replicationFactor: wanted.replicationFactor,
      fromLatest: wanted.from === "latest",
      messageIdWindowMs: windowMsOf(wanted.deduplication),
      ...fixedSettingsToWire(wanted),
      settings: changesToWire(queue, wanted),
    };
    try {
      const existing = await this.#topicToCheck(wanted, signal);
      if (existing !== undefined) {
        // A queue that exists is found here, so a restart depends on no partition's leader.
        const { hasFormerQueues } = await this.#validate({ createQueue: request }, signal);
        // Brokers of 0.11.0 do not say whether the topic has had queues.
        if (wanted.from === undefined && hasFormerQueues !== false) {
          const place = { name: wanted.name, topic: existing.topic.name };
          await refuseUnclearStart(cluster, place, signal);
        }
        await prepareExistingTopic(cluster, wanted, existing, { signal, isDryRun });
      }
      const response = isDryRun
        ? await this.#validate({ createQueue: request }, signal)
        : await callQueue(cluster, "createQueue", request, signal);
      const created = summaryOf(response.queue);
      if (!isDryRun) await completeTopic(cluster, wanted, created.topic, signal);
      await this.#warnOfRisks(created, signal);
      return { ...created, isNew: true };
    } catch (error) {
      const isThere = CodedError.is(error) && error.code === "QUEUE_ALREADY_EXISTS";
      if (!isThere || wanted.ifNotExists !== true) throw error;
      const found = await findQueue(cluster, wanted, signal).catch((failure: unknown) => {
        // The name is taken on another topic than the one that was asked for.
        throw CodedError.is(failure) && failure.code === "QUEUE_NOT_FOUND" ? error : failure;
      });
      await this.#adopt(queue, wanted, found, { signal, isDryRun });
      return { ...summaryOf(found), isNew: false };
    }
  }

  async alterQueue(
    name: QueueName,
    changes: QueueSettings & DryRunOptions,
    options: AdminChangeOptions,
  ): Promise<QueueSummary> {
    const wanted = takeOptions(ALTER_QUEUE_OPTIONS, changes);
    const change = takeChange(ADMIN_OPTIONS.alterQueue, options, name, wanted);
    const fields = changesToWire(changes, withRetrySettings(wanted));
    const altered = await this.#alter(name, fields, change);
    if (wanted.removeDone === true || wanted.holdsRecords === true) {
      await this.#warnOfRisks(altered, change.signal);
    }
    return altered;
  }

  async pauseQueue(name: QueueName, options: AdminChangeOptions): Promise<QueueSummary> {
    const change = takeChange(ADMIN_OPTIONS.pauseQueue, options, name);
    return await this.#alter(name, { paused: true }, change);
  }

  async resumeQueue(name: QueueName, options: AdminChangeOptions): Promise<QueueSummary> {
    const change = takeChange(ADMIN_OPTIONS.resumeQueue, options, name);
    return await this.#alter(name, { paused: false }, change);
  }

  async deleteQueue(name: QueueName, options: AdminChangeOptions): Promise<void> {
    const cluster = this.#cluster;
    const { signal, isDryRun } = takeChange(ADMIN_OPTIONS.deleteQueue, options, name);
    if (isDryRun) await this.#validate({ deleteQueue: nameFields(name) }, signal);
    else await callQueue(cluster, "deleteQueue", nameFields(name), signal);
  }

  async listQueues(
    options: AdminCallOptions & { readonly topic?: string },
  ): Promise<readonly QueueSummary[]> {
    const { topic, signal } = takeOptions(ADMIN_OPTIONS.listQueues, options);
    const { queues } = await callQueue(this.#cluster, "listQueues", { topic }, signal);
    return queues.map(summaryOf);
  }

  async describeQueue(name: QueueName, options: AdminCallOptions): Promise<QueueDescription> {
    const { signal } = takeOptions(ADMIN_OPTIONS.describeQueue, options);
    const answer = await callQueue(this.#cluster, "describeQueue", nameFields(name), signal);
    const partitions = answer.partitions.map((state) =>
      publicResult({
        partition: state.partition,
        leader: state.leader,
        counts: countsOf(state.counts),
        startOffset: toPublicOffset(state.startOffset),
        doneOffset: toPublicOffset(state.doneOffset),
        endOffset: toPublicOffset(state.endOffset),
        lostCount: state.lostCount,
        bounds: state.bounds as readonly QueueBound[],
      }),
    );
    return {
      ...summaryOf(answer.queue),
      counts: countsOf(answer.counts),
      bounds: [...new Set(partitions.flatMap(({ bounds }) => bounds))],
      ...(answer.throttle && { throttle: throttleOf(answer.throttle) }),
      ...(answer.queue?.fairByKey === true && { busiestKeys: answer.busiestKeys.map(busyKeyOf) }),
      partitions,
      failures: answer.failures.map((each) => ({
        partition: each.partition,
        error: errorOf(each),
      })),
    };
  }

  async #alter(
    name: QueueName,
    settings: Input<QueueChanges>,
    { signal, isDryRun }: TakenChange<unknown>,
  ): Promise<QueueSummary> {
    const request = { ...nameFields(name), settings };
    const { queue } = isDryRun
      ? await this.#validate({ alterQueue: request }, signal)
      : await callQueue(this.#cluster, "alterQueue", request, signal);
    return summaryOf(queue);
  }

  #validate(
    change: MethodRequest<"QueueService", "validateQueueChange">,
    signal: AbortSignal | undefined,
  ): Promise<MethodResponse<"QueueService", "validateQueueChange">> {
    return callQueue(this.#cluster, "validateQueueChange", change, signal);
  }

  async #warnOfRisks(queue: QueueSummary, signal: AbortSignal | undefined): Promise<void> {
    const topic = queue.removeDone ? await this.#topicIfKnown(queue, signal) : undefined;
    if (topic === undefined) return;
    warnOfRisks(this.#cluster.environment.logger, topic, [{ name: "remove.done", value: "true" }]);
  }

  /** The topic of a queue that is to be created, if it exists and the call depends on it. */
  async #topicToCheck(
    wanted: NewQueue,
    signal: AbortSignal | undefined,
  ): Promise<FoundTopic | undefined> {
    if (wanted.from !== undefined && !hasTopicOptions(wanted)) return undefined;
    try {
      return await findTopic(this.#cluster, wanted.topic || wanted.name, signal);
    } catch (error) {
      if (LEFT_TO_CREATION.includes(CodedError.from(error).code)) return undefined;
      throw error;
    }
  }

  /** Checks that an existing queue and its topic have, or once had, what the call names. */
  async #adopt(
    given: QueueSettings,
    wanted: NewQueue,
    queue: WireQueue,
    { signal, isDryRun }: Pick<TakenChange<unknown>, "signal" | "isDryRun">,
  ): Promise<void> {
    const cluster = this.#cluster;
    const { deduplication, removeDone, deletionProtection } = wanted;
    const needsTopic = (deduplication ?? removeDone) !== undefined || deletionProtection === true;
    const found = needsTopic ? await findTopic(cluster, queue.topic, signal) : undefined;
    checkDifferences(cluster.environment.logger, `queue ${queue.name}`, [
      comparePartitionCount(wanted.partitions, queue.partitionCount),
      ...compareQueueSettings(given, wanted, queue),
      ...(found ? compareTopic({ name: queue.topic, deduplication, removeDone }, found) : []),
    ]);
    // The instance that has created the queue may not have protected its topic yet.
    if (!isDryRun && found !== undefined && awaitsProtection(wanted, found)) {
      await completeTopic(cluster, { name: queue.name, deletionProtection }, queue.topic, signal);
    }
  }

  /** Only warnings need the topic, so a failure to describe it must not fail the call. */
  #topicIfKnown(
    { topic }: QueueSummary,
    signal: AbortSignal | undefined,
  ): Promise<TopicDescription | undefined> {
    return askForTopic(this.#cluster, topic, signal).catch(() => undefined);
  }
}

/** A queue of the wire as users see it. */
export function summaryOf(wire: WireQueue | null): QueueSummary {
  const queue = requiredPart(wire);
  return {
    name: queue.name,
    topic: queue.topic,
    partitionCount: queue.partitionCount,
    origin: queue.joined ? "joined" : "created",
    from: queue.fromLatest ? "latest" : "earliest",
    isPaused: queue.paused,
    ...settingsFromWire(queue),
  };
}

function busyKeyOf({ key, partition, waiting, locked, atLimit }: WireBusyKey): BusyKey {
  const text = key === undefined ? null : decodeUtf8(key);
  return {
    key: text,
    keyBytes: key ? asBuffer(key) : null,
    partition,
    waiting,
    locked,
    isAtLimit: atLimit,
  };
}

function throttleOf({ reason, untilMs }: WireThrottle): QueueThrottle {
  return { reason: reason as QueueThrottle["reason"], ...(untilMs !== undefined && { untilMs }) };
}
