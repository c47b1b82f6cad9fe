import { CodedError } from "@stratalog/base";
import type { Input, QueueChanges, QueueDescription as WireQueue } from "@stratalog/protocol";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import { aText, flag, oneOf, wholeNumberFrom } from "../../core/options/option-kind.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import type { AdminCallOptions } from "../admin/admin-types.ts";
import { RepairAdmin } from "../admin/repair-admin.ts";
import type { Cluster } from "../cluster.ts";
import { takeOptions } from "../take-options.ts";
import {
  requiredPart,
  callQueue,
  countsOf,
  errorOf,
  findQueue,
  nameFields,
} from "./queue-calls.ts";
import type {
  CreatedQueue,
  NewQueue,
  QueueBound,
  QueueDescription,
  QueueName,
  QueueSettings,
  QueueSummary,
} from "./queue-types.ts";
import { LOCK_MS } from "./work-options.ts";

const FIXED = "it cannot be changed; create another queue";

const SETTINGS: OptionSetOf<QueueSettings> = {
  owner: "alterQueue",
  code: "INVALID_CONFIG",
  rules: {
    lockMs: { kind: LOCK_MS, otherWords: ["lockDuration", "visibilityTimeout", "ackWait"] },
    attempts: {
      kind: wholeNumberFrom(1, 10_000),
      otherWords: ["maxAttempts", "retries", "maxDeliver", "maxReceiveCount"],
    },
    backoffMs: { kind: wholeNumberFrom(0), otherWords: ["backoff"] },
    maxBackoffMs: { kind: wholeNumberFrom(0), otherWords: ["backoffMaxMs"] },
    holdsRecords: { kind: flag, otherWords: ["hold"] },
    removeDone: { kind: flag, otherWords: ["removeOnComplete"] },
  },
  elsewhere: { orderBy: FIXED, from: FIXED, paused: "call pauseQueue or resumeQueue" },
};

/** Options of `createQueue`, with the names that other clients use for them. */
export const NEW_QUEUE_OPTIONS: OptionSetOf<NewQueue> = {
  owner: "createQueue",
  code: "INVALID_CONFIG",
  rules: {
    name: { kind: aText, isRequired: true, otherWords: ["queue"] },
    topic: { kind: aText },
    partitions: {
      kind: wholeNumberFrom(1, 2_000),
      otherWords: ["numPartitions", "partitionCount"],
    },
    replicationFactor: { kind: wholeNumberFrom(1, 65_535), otherWords: ["replicas"] },
    from: { kind: oneOf("earliest", "latest") },
    orderBy: {
      kind: oneOf("key", "none"),
      otherWords: ["fifo", "ordered", "order", "orderByKey", "orderedByKey", "fifoByKey"],
    },
    ...SETTINGS.rules,
    ifNotExists: { kind: flag },
  },
  elsewhere: { config: "create the topic first, or call alterConfig" },
};

/** The calls of `Admin` about queues. They need feature level 3. */
export class QueueAdmin extends RepairAdmin {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  /**
   * Creates a queue, and its topic when that is missing. Rejects with QUEUE_ALREADY_EXISTS, or
   * returns the existing one with `ifNotExists`.
   */
  async createQueue(queue: NewQueue, options: AdminCallOptions = {}): Promise<CreatedQueue> {
    const cluster = this.#cluster;
    const wanted = takeOptions(NEW_QUEUE_OPTIONS, queue, cluster.environment.logger);
    const request = {
      ...nameFields(wanted),
      partitionCount: wanted.partitions,
      replicationFactor: wanted.replicationFactor,
      fromLatest: wanted.from === "latest",
      orderedByKey: wanted.orderBy === "key",
      settings: changesOf(wanted),
    };
    try {
      const response = await callQueue(cluster, "createQueue", request, options.signal);
      return { ...summaryOf(response.queue), isNew: true };
    } catch (error) {
      const isThere = CodedError.is(error) && error.code === "QUEUE_ALREADY_EXISTS";
      if (!isThere || wanted.ifNotExists !== true) throw error;
      return { ...summaryOf(await findQueue(cluster, wanted, options.signal)), isNew: false };
    }
  }

  /** Changes the given settings. Jobs stay as they are. */
  async alterQueue(
    name: QueueName,
    changes: QueueSettings,
    options: AdminCallOptions = {},
  ): Promise<QueueSummary> {
    const wanted = takeOptions(SETTINGS, changes, this.#cluster.environment.logger);
    return await this.#alter(name, changesOf(wanted), options);
  }

  /** Lets a queue hand out nothing. Jobs can still be added, and those in hand finished. */
  pauseQueue(name: QueueName, options: AdminCallOptions = {}): Promise<QueueSummary> {
    return this.#alter(name, { paused: true }, options);
  }

  /** Lets a paused queue hand out jobs again. */
  resumeQueue(name: QueueName, options: AdminCallOptions = {}): Promise<QueueSummary> {
    return this.#alter(name, { paused: false }, options);
  }

  /** Deletes a queue and ends its workers. The topic and its records stay. */
  async deleteQueue(name: QueueName, options: AdminCallOptions = {}): Promise<void> {
    await callQueue(this.#cluster, "deleteQueue", nameFields(name), options.signal);
  }

  /** All queues by name, or those of one topic. */
  async listQueues(
    options: AdminCallOptions & { readonly topic?: string | undefined } = {},
  ): Promise<readonly QueueSummary[]> {
    const { topic, signal } = options;
    const { queues } = await callQueue(this.#cluster, "listQueues", { topic }, signal);
    return queues.map(summaryOf);
  }

  /** A queue's settings, and its state in each partition. Rejects with QUEUE_NOT_FOUND. */
  async describeQueue(name: QueueName, options: AdminCallOptions = {}): Promise<QueueDescription> {
    const answer = await callQueue(
      this.#cluster,
      "describeQueue",
      nameFields(name),
      options.signal,
    );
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
    { signal }: AdminCallOptions,
  ): Promise<QueueSummary> {
    const request = { ...nameFields(name), settings };
    return summaryOf((await callQueue(this.#cluster, "alterQueue", request, signal)).queue);
  }
}

function changesOf(settings: QueueSettings): Input<QueueChanges> {
  const { lockMs, attempts, backoffMs, maxBackoffMs, holdsRecords, removeDone } = settings;
  return { lockMs, attempts, backoffMs, maxBackoffMs, holdsRecords, removeDone };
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
    orderBy: queue.orderedByKey ? "key" : "none",
    isPaused: queue.paused,
    lockMs: queue.lockMs,
    attempts: queue.attempts,
    backoffMs: queue.backoffMs,
    maxBackoffMs: queue.maxBackoffMs,
    holdsRecords: queue.holdsRecords,
    removeDone: queue.removeDone,
  };
}
