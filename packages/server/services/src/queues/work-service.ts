import { type Clock, present, type Random, type Timers } from "@stratalog/base";
import type { PartitionQueues, RefusedRange, Settlement } from "@stratalog/queues";
import type { Access } from "../access/access.ts";
import type { Principal } from "../access/principal.ts";
import type { Quotas } from "../access/quotas.ts";
import type { Call } from "../call.ts";
import { ResponseBudget } from "../fetch/response-budget.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ClusterMetadata, Leaders } from "../ports/cluster.ts";
import type { ServiceMetrics } from "../ports/service-metrics.ts";
import { type DecodedJob, decodeJobs } from "./decode-jobs.ts";
import { checkHold } from "./hold-check.ts";
import { LayoutWatch } from "./layout-watch.ts";
import { LongPoll, type LongPollOptions } from "./long-poll.ts";
import type { QueueFinder } from "./queue-finder.ts";
import { type QueueInfo, queueInfo, type QueueName, type QueueRef } from "./queue-info.ts";
import type { QueueJoin, QueueService } from "./queue-service.ts";
import type { ResultWriter } from "./results/result-writer.ts";
import { WorkLine } from "./work-line.ts";
import {
  checkJobsRequest,
  checkProgress,
  checkSettlement,
  checkWhole,
  checkWorker,
  type JobsAnswer,
  type JobsRequest,
  type PartitionJobs,
  type WorkRequest,
} from "./work-request.ts";
import { WorkSession } from "./work-session.ts";
import type { AbortSource, OwnJobsNotice, QueueLayout, WorkerOnStream } from "./work-stream.ts";

/** The streams of all workers of a queue share one look at its partitions in this time. */
const LAYOUT_AGE_MS = 100;

export interface WorkServiceOptions {
  readonly finder: QueueFinder;
  readonly queues: Pick<QueueService, "join">;
  readonly resultWriter: ResultWriter;
  readonly access: Access;
  readonly quotas: Quotas;
  readonly metadata: ClusterMetadata;
  readonly leaders: Pick<Leaders, "onChange">;
  readonly metrics: ServiceMetrics;
  readonly recoder: BatchRecoder;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
}

/** All jobs that a worker holds. */
export interface JobsInHand {
  readonly worker: string;
  readonly action: "retry" | "release";
  /** Default: all that this broker leads. */
  readonly partitions?: readonly number[] | undefined;
}

/** Hands the jobs of this broker's partitions to workers. Rejects with CodedErrors. */
export class WorkService {
  readonly #options: WorkServiceOptions;
  readonly #pollOptions: LongPollOptions;
  /** By the topic's image, which changes with its partitions, and the queue's number. */
  readonly #layouts = new WeakMap<object, Map<number, QueueLayout & { readonly atMs: number }>>();
  /** By topic id and queue number. */
  readonly #lines = new Map<string, WorkLine>();
  readonly #holdListeners = new Map<() => void, QueueRef>();
  /** Ends each worker's newest stream, by topic id, queue number and worker id. */
  readonly #streamEnds = new Map<string, () => void>();
  readonly #layoutWatch: LayoutWatch;

  constructor(options: WorkServiceOptions) {
    this.#options = options;
    this.#layoutWatch = new LayoutWatch(options.timers);
    for (const source of [options.metadata, options.leaders, options.access]) {
      source.onChange(() => this.#layoutWatch.noteChange());
    }
    this.#pollOptions = {
      ...options,
      lineOf: (queue) => this.#lineOf(queue),
      release: (taken) => this.release(taken),
    };
  }

  /** The queue of a name, for a caller that may work on it. */
  resolve(name: QueueName, principal: Principal): QueueInfo {
    return queueInfo(this.#options.finder.named(name, "takeJobs", principal));
  }

  /** Serves a worker's stream. Throws when the worker may not work on the queue. */
  openSession(worker: WorkerOnStream): WorkSession {
    checkWhole("workerId", worker.workerId, 1);
    return new WorkSession(this, this.#options.timers, worker);
  }

  /** Tells the worker's earlier stream that it is replaced, and calls back when this one is. */
  onReplaced({ queue, workerId }: WorkerOnStream, callback: () => void): () => void {
    if (workerId === undefined) return () => {};
    const key = `${queue.topicId}/${queue.number}/${workerId}`;
    this.#streamEnds.get(key)?.();
    this.#streamEnds.set(key, callback);
    return () => {
      if (this.#streamEnds.get(key) === callback) this.#streamEnds.delete(key);
    };
  }

  /** The jobs of a partition that are locked for a worker whose rights have been checked. */
  lockedFor({ queue, workerId }: WorkerOnStream, partition: number): readonly OwnJobsNotice[] {
    if (workerId === undefined) return [];
    const ranges = this.#options.finder.local(queue, partition)?.lockedFor(queue.number, workerId);
    return ranges?.map((range) => ({ ...range, partition })) ?? [];
  }

  /** What this broker serves of a queue, for a caller that may still work on it. */
  layoutOf(queue: QueueRef, principal: Principal): QueueLayout {
    const { finder, clock } = this.#options;
    finder.check(queue, "takeJobs", principal);
    const { topic, queue: settings } = present(
      finder.current(queue),
      "the queue has just been checked",
    );
    const atMs = clock.monotonicMs();
    const layouts = this.#layouts.get(topic) ?? new Map<number, QueueLayout & { atMs: number }>();
    const known = layouts.get(queue.number);
    if (known !== undefined && atMs - known.atMs < LAYOUT_AGE_MS) return known;
    const partitions = this.#ledPartitions(queue);
    const { rate, maxRunning, isUniqueByKey = false, isFairByKey = false } = settings;
    const layout = {
      partitionCount: topic.partitions.length,
      partitions,
      terms: partitions.map((each) => finder.local(queue, each)?.termOf(queue.number) ?? 0),
      forbidsPrefetch:
        settings.attempts === 1 ||
        rate !== undefined ||
        maxRunning !== undefined ||
        isUniqueByKey ||
        isFairByKey,
      supportsHold: true,
      atMs,
    };
    this.#layouts.set(topic, layouts.set(queue.number, layout));
    return layout;
  }

  /** Calls back when `layoutOf` may have another result. Returns a function that unsubscribes. */
  onLayoutChange(callback: () => void): () => void {
    return this.#layoutWatch.add(callback);
  }

  /** The queue of a share group on a topic, which is made when there is none. */
  join(join: QueueJoin, call: Call): Promise<QueueInfo> {
    return this.#options.queues.join(join, call);
  }

  /** Waits for jobs and locks them. A user over its quota of fetched bytes waits for that first. */
  async take(request: JobsRequest, principal: Principal): Promise<JobsAnswer> {
    const { quotas, metrics } = this.#options;
    checkJobsRequest(request);
    // The first source with jobs gets the whole credit.
    const wait = { ...request, sources: this.#rotated(request.sources) };
    const poll = new LongPoll(this.#pollOptions, wait, request, principal);
    const { taken: locked, failures } = await poll.run();
    const taken =
      request.isByteLimitStrict === true ? this.#keepWithin(locked, request.maxBytes) : locked;
    for (const { batches, bytes } of taken) {
      quotas.charge(principal, "fetch", bytes);
      metrics.fetched(batches.length, bytes);
    }
    return { taken, failures };
  }

  /** Waits like `take`, but locks nothing. Resolves with whether a take has something to say. */
  async awaitWork(request: WorkRequest, principal: Principal): Promise<boolean> {
    const outcome = await new LongPoll(this.#pollOptions, request, undefined, principal).run();
    return outcome.hasWork || outcome.failures.length > 0;
  }

  /** Resolves with the jobs that were not the holder's. All others are settled. */
  async settle(
    queue: QueueRef,
    partition: number,
    settlements: readonly Settlement[],
    principal: Principal,
  ): Promise<readonly RefusedRange[]> {
    const queues = this.#held(queue, partition, principal);
    const { resultWriter } = this.#options;
    settlements.forEach(checkSettlement);
    for (const settlement of settlements) {
      if (settlement.result !== undefined) resultWriter.check(settlement);
      if (settlement.action !== "progress" && settlement.progress === undefined) continue;
      checkProgress(settlement);
    }
    const settle = () => this.#settleNow(queues, queue, settlements, principal);
    if (!this.keepsResults(queue)) return await settle();
    return await resultWriter.store(queues, { queue, partition, settlements, principal }, settle);
  }

  keepsResults(queue: QueueRef): boolean {
    return this.#options.finder.current(queue)?.queue.keepResultsMs !== undefined;
  }

  #settleNow(
    queues: PartitionQueues,
    queue: QueueRef,
    settlements: readonly Settlement[],
    principal: Principal,
  ): Promise<readonly RefusedRange[]> {
    const holds = settlements.filter(({ holdsQueue }) => holdsQueue === true);
    if (holds.length === 0) return queues.settle(queue.number, settlements);
    const { partitionCount } = this.layoutOf(queue, principal);
    for (const hold of holds) checkHold(hold, { name: queue.name, partitionCount });
    const settling = queues.settle(queue.number, settlements);
    // Prefetched jobs start within milliseconds, so the workers hear of a hold before it commits.
    if (queues.status(queue.number)?.throttle?.reason === "held") this.#announceHold(queue);
    return settling;
  }

  /** Calls back when a worker puts a queue on hold. Returns a function that unsubscribes. */
  onHold(queue: QueueRef, callback: () => void): () => void {
    this.#holdListeners.set(callback, queue);
    return () => void this.#holdListeners.delete(callback);
  }

  /** Lets locks last their whole time again. Resolves with the tokens of those that have ended. */
  async renew(
    queue: QueueRef,
    partition: number,
    tokens: readonly number[],
    principal: Principal,
  ): Promise<readonly number[]> {
    const queues = this.#held(queue, partition, principal);
    for (const token of tokens) checkWhole("token", token, 0);
    return await queues.renew(queue.number, tokens);
  }

  /** Where to learn of a partition's aborted jobs, for a caller whose rights have been checked. */
  abortsOf(queue: QueueRef, partition: number): AbortSource | undefined {
    return this.#options.finder.local(queue, partition);
  }

  /** Gives back everything that a worker holds. */
  async giveBack(queue: QueueRef, jobs: JobsInHand, principal: Principal): Promise<void> {
    const { worker, action } = jobs;
    this.#options.finder.check(queue, "settleJobs", principal);
    checkWorker(worker);
    const partitions = jobs.partitions ?? this.#ledPartitions(queue);
    await Promise.all(
      partitions.map(async (partition) => {
        await this.#local(queue, partition).giveBack(queue.number, worker, action);
      }),
    );
  }

  /** Gives back jobs that were taken and cannot be delivered. No attempt is counted. */
  release(taken: readonly PartitionJobs[]): void {
    const { finder } = this.#options;
    for (const { queue, partition, token, jobs } of taken) {
      if (finder.current(queue) === undefined) continue;
      const settlements = jobs.map(({ offset, count }): Settlement => {
        return { offset, count, holder: { token }, action: "release" };
      });
      // After a failure the lock runs out.
      finder
        .local(queue, partition)
        ?.settle(queue.number, settlements)
        .catch(() => {});
    }
  }

  /** Decodes the taken jobs that fit in one response, and releases the others. */
  async decode(taken: readonly PartitionJobs[], maxBytes: number): Promise<readonly DecodedJob[]> {
    const budget = new ResponseBudget(maxBytes);
    const decoded: (readonly DecodedJob[])[] = [];
    for (const locked of taken) {
      const { jobs, surplus } = await decodeJobs(locked, this.#options.recoder, budget);
      decoded.push(jobs);
      if (surplus !== undefined) this.release([surplus]);
    }
    return decoded.flat();
  }

  #announceHold({ topicId, number }: QueueRef): void {
    for (const [callback, queue] of this.#holdListeners) {
      if (queue.topicId === topicId && queue.number === number) callback();
    }
  }

  #held(queue: QueueRef, partition: number, principal: Principal): PartitionQueues {
    this.#options.finder.check(queue, "settleJobs", principal);
    return this.#local(queue, partition);
  }

  #local(queue: QueueRef, partition: number): PartitionQueues {
    const { finder } = this.#options;
    const queues = finder.local(queue, partition);
    if (queues === undefined) throw finder.absence(queue, partition);
    return queues;
  }

  #ledPartitions(queue: QueueRef): readonly number[] {
    const { finder } = this.#options;
    const all = finder.current(queue)?.topic.partitions.map(({ partition }) => partition) ?? [];
    return all.filter((each) => finder.local(queue, each)?.status(queue.number) !== undefined);
  }

  /** Keeps the jobs of one partition and of those that fit beside it, and releases the rest. */
  #keepWithin(locked: readonly PartitionJobs[], maxBytes: number): readonly PartitionJobs[] {
    const kept: PartitionJobs[] = [];
    let leftBytes = maxBytes;
    for (const jobs of this.#rotated(locked)) {
      if (kept.length > 0 && jobs.bytes > leftBytes) {
        this.release([jobs]);
      } else {
        kept.push(jobs);
        leftBytes -= jobs.bytes;
      }
    }
    return kept;
  }

  /** Starts a list at a random item, so that none starves where the first is preferred. */
  #rotated<T>(items: readonly T[]): readonly T[] {
    if (items.length < 2) return items;
    const first = Math.floor(this.#options.random.fraction() * items.length);
    return [...items.slice(first), ...items.slice(0, first)];
  }

  #lineOf(queue: QueueRef): WorkLine {
    const key = `${queue.topicId}/${queue.number}`;
    return this.#lines.getOrInsertComputed(key, () => {
      const onLedChanged = (): void => this.#layoutWatch.noteChange();
      return new WorkLine({ ...this.#options, onLedChanged }, queue, () => this.#lines.delete(key));
    });
  }
}
