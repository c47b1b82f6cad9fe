import { CodedError, present, sleep } from "@stratalog/base";
import { KAFKA_ERRORS, type RequestOf, type shareFetchApi } from "@stratalog/kafka-protocol";
import { type RefusedRange, WORKER_BYTES_MAX } from "@stratalog/queues";
import { checkShareMemberId, type JobSource, type QueueInfo } from "@stratalog/services";
import { type KafkaCall, noteTopic } from "../handler.ts";
import { visibleTopicName } from "../visible-topic.ts";
import { type AcknowledgedTopic, settlementsOf } from "./acknowledgements.ts";
import { ShareAnswer, type SharePlace } from "./share-answer.ts";
import { fetchFailure, leaderFailure, type ErrorFields, SUCCESS } from "./share-errors.ts";
import type { SessionOwner, ShareSession } from "./share-sessions.ts";

type FetchRequest = RequestOf<typeof shareFetchApi>;

/** Bound for the records of one answer, which are in memory until they are sent. */
const ANSWER_BYTES_MAX = 8 * 1024 * 1024;
/** Clients repeat a fetch at once, so one that has only errors waits this long. */
const ERROR_PAUSE_MS = 100;

/** A member of a share group as a worker of its queues, for one request. */
export class ShareWorker implements SessionOwner {
  readonly groupId: string;
  /** The holder of the member's locks, as people see it. */
  readonly worker: string;
  readonly answer: ShareAnswer;
  readonly #call: KafkaCall;

  /** Throws a CodedError when the caller may not be such a member. */
  constructor(request: Pick<FetchRequest, "groupId" | "memberId">, call: KafkaCall) {
    const memberId = request.memberId ?? "";
    this.groupId = request.groupId ?? "";
    call.services.access.demand(call.principal, "settleJobs", this.groupId);
    checkShareMemberId(memberId);
    const shownId = call.clientId.slice(0, WORKER_BYTES_MAX - memberId.length - 1);
    this.worker = `${shownId.replaceAll(/[^ -~]/g, "?")}/${memberId}`;
    this.answer = new ShareAnswer(call);
    this.#call = call;
  }

  /** Settles the acknowledged records. Every partition of `topics` gets a place in the answer. */
  async acknowledge(topics: readonly AcknowledgedTopic[]): Promise<void> {
    const named = topics.flatMap(({ topicId, partitions }) => {
      return partitions.map((partition) => ({ topicId, ...partition }));
    });
    const byPlace = Map.groupBy(named, (each) => `${each.topicId}/${each.partitionIndex}`);
    const settled = [...byPlace.values()].map(async (entries) => {
      const { topicId, partitionIndex: partition } = present(entries[0], "entry");
      const batches = entries.flatMap(({ acknowledgementBatches }) => acknowledgementBatches);
      const place = { topicId, partition };
      const acknowledged = batches.length === 0 ? SUCCESS : await this.#settle(place, batches);
      this.answer.note(place, { acknowledged });
    });
    await Promise.all(settled);
  }

  /** Locks records of the session's partitions, and waits for some. */
  async take(session: ShareSession, request: FetchRequest): Promise<void> {
    const { services, principal, signal, client } = this.#call;
    const { sources, hasFailed } = this.#sourcesOf(session);
    const maxWaitMs = Math.max(0, request.maxWaitMs);
    if (sources.length === 0) {
      if (session.partitions.size === 0) return;
      return await pause(hasFailed ? Math.min(maxWaitMs, ERROR_PAUSE_MS) : maxWaitMs, this.#call);
    }
    // An answer holds at most a second of the quota, so that records flow without long gaps.
    const quotaBytes = services.quotas.perSecond(principal, "fetch");
    const maxBytes = Math.max(1, Math.min(request.maxBytes, ANSWER_BYTES_MAX, quotaBytes));
    const wanted = { sources, worker: this.worker, maxJobs: request.maxRecords, maxBytes };
    const { taken, failures } = await services.work.take(
      { ...wanted, isByteLimitStrict: true, maxWaitMs, signal },
      principal,
    );
    if (client.closed.aborted) return services.work.release(taken);
    for (const jobs of taken) {
      this.answer.note({ topicId: jobs.queue.topicId, partition: jobs.partition }, { jobs });
      this.answer.noteLock(jobs.lockMs);
    }
    for (const { queue, partition, error } of failures) {
      if (error.code === "QUEUE_NOT_FOUND") continue;
      const fetched = fetchFailure(error, this.#call);
      this.answer.note({ topicId: queue.topicId, partition }, { fetched });
    }
    if (taken.length > 0 || failures.length === 0) return;
    await pause(Math.min(maxWaitMs, ERROR_PAUSE_MS), this.#call);
  }

  /**
   * Gives back what the member holds at this broker. As in Kafka the delivery counts, or a record
   * that makes its consumer close would come for ever.
   */
  async giveBack(): Promise<void> {
    const { work, queues } = this.#call.services;
    const { principal } = this.#call;
    const back = { worker: this.worker, action: "retry" } as const;
    const named = queues.list({ name: this.groupId }, { principal });
    // A lock that cannot be given back runs out.
    await Promise.allSettled(named.map(async (queue) => work.giveBack(queue, back, principal)));
  }

  async #settle(
    { topicId, partition }: SharePlace,
    batches: Parameters<typeof settlementsOf>[0],
  ): Promise<ErrorFields> {
    const { services, principal } = this.#call;
    try {
      const queue = this.#queueOn(topicId);
      if (queue === undefined) return UNKNOWN_TOPIC;
      const settlements = settlementsOf(batches, this.worker);
      const [refused] = await services.work.settle(queue, partition, settlements, principal);
      return refused === undefined ? SUCCESS : notHeld(refused);
    } catch (error) {
      if (!lacksQueue(error)) return leaderFailure(error, this.#call);
      return { errorCode: KAFKA_ERRORS.INVALID_RECORD_STATE, errorMessage: error.message };
    }
  }

  /**
   * The queues of a session. A topic without one is passed over: the member's heartbeat makes it, or
   * has made it and this broker has not heard of it yet.
   */
  #sourcesOf(session: ShareSession): {
    readonly sources: readonly JobSource[];
    readonly hasFailed: boolean;
  } {
    const sources: JobSource[] = [];
    let hasFailed = false;
    for (const [topicId, partitions] of session.partitions) {
      let fetched = UNKNOWN_TOPIC;
      try {
        const queue = this.#queueOn(topicId);
        if (queue !== undefined) {
          sources.push({ queue, partitions: [...partitions] });
          continue;
        }
      } catch (error) {
        if (lacksQueue(error)) continue;
        fetched = fetchFailure(CodedError.from(error), this.#call);
      }
      hasFailed = true;
      for (const partition of partitions) this.answer.note({ topicId, partition }, { fetched });
    }
    return { sources, hasFailed };
  }

  /** Undefined: there is no such topic, or the caller may not see it. */
  #queueOn(topicId: string): QueueInfo | undefined {
    const call = this.#call;
    const topic = visibleTopicName(topicId, call);
    if (topic === undefined) return undefined;
    noteTopic(call, "fetch", topic);
    const queue = call.services.work.resolve({ name: this.groupId, topic }, call.principal);
    this.answer.noteLock(queue.lockMs);
    return queue;
  }
}

const UNKNOWN_TOPIC: ErrorFields = { errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID, errorMessage: null };

/** Waits, unless the connection ends. */
async function pause(durationMs: number, { timers, signal }: KafkaCall): Promise<void> {
  if (durationMs > 0) await sleep(timers, durationMs, signal).catch(() => {});
}

function lacksQueue(error: unknown): error is CodedError {
  return CodedError.is(error) && error.code === "QUEUE_NOT_FOUND";
}

function notHeld({ offset, reason }: RefusedRange): ErrorFields {
  const why = reason === "lost" ? "this member has no lock on it" : "it is finished already";
  const errorMessage = `the record at offset ${offset} is not acknowledged: ${why}`;
  return { errorCode: KAFKA_ERRORS.INVALID_RECORD_STATE, errorMessage };
}
