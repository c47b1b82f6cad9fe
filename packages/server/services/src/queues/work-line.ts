import { afterPeriod, CodedError, type Timer, type Timers } from "@stratalog/base";
import type { PartitionQueues, TakenJobs, TakeRequest } from "@stratalog/queues";
import type { ClusterMetadata } from "../ports/cluster.ts";
import { deletedQueue, type QueueFinder } from "./queue-finder.ts";
import type { QueueRef } from "./queue-info.ts";

/** No callback says that a replica has opened or closed, so a line checks at this interval. */
const REFRESH_MS = 500;
/** A line outlives its last worker by this many refreshes: workers come back after each answer. */
const IDLE_REFRESHES_MAX = 20;
/** A woken watcher has this long to take the jobs before the line wakes the next one. */
const TELL_PAUSE_MS = 25;

/** A worker's place in a line. */
export interface Waiter {
  /** Takes from the line's `ready` partitions. Absent: the worker only watches for jobs. */
  readonly serve?: (() => void) | undefined;
  wants(partition: number): boolean;
  /** For a waiter without `serve`. */
  tell(): void;
  /** A partition cannot serve; without one, the queue is gone. */
  fail(error: CodedError, partition?: number): void;
}

export interface WorkLineOptions {
  readonly finder: QueueFinder;
  readonly metadata: ClusterMetadata;
  readonly timers: Timers;
  /** This broker has begun or ceased to serve a partition of the queue. */
  readonly onLedChanged: () => void;
}

/**
 * The workers that wait for one queue on this broker. They are served in the order of their
 * arrival, and only as long as a partition has something, so one job costs the same with ten
 * waiting workers as with ten thousand.
 */
export class WorkLine {
  readonly queue: QueueRef;
  /** Partitions that may have jobs, in the order in which they are served. */
  readonly ready = new Set<number>();
  readonly #options: WorkLineOptions;
  readonly #onClose: () => void;
  readonly #replicas = new Map<number, { readonly queues: PartitionQueues; stop(): void }>();
  /** Partitions that have not refused since they last answered. */
  readonly #serving = new Set<number>();
  readonly #takingWorkers = new Set<Waiter>();
  readonly #watchers = new Set<Waiter>();
  readonly #stopListening: () => void;
  #refreshTimer: Timer | undefined;
  #tellTimer: Timer | undefined;
  #idleCount = 0;
  #ledCount: number | undefined;

  constructor(options: WorkLineOptions, queue: QueueRef, onClose: () => void) {
    this.queue = queue;
    this.#options = options;
    this.#onClose = onClose;
    this.#stopListening = options.metadata.onChange(() => {
      if (options.finder.current(queue) === undefined) this.#close();
    });
    this.#refresh();
  }

  /** Adds a waiter at the end, and serves it at once if there is something. */
  enter(waiter: Waiter): void {
    this.#idleCount = 0;
    if (waiter.serve === undefined) {
      this.#watchers.add(waiter);
      if (this.#hasJobsFor(waiter)) waiter.tell();
      return;
    }
    this.#takingWorkers.add(waiter);
    // Earlier workers want none of the ready partitions, or they would have been served.
    waiter.serve();
    this.#endTellPause();
    this.#tellWatcher();
  }

  leave(waiter: Waiter): void {
    this.#takingWorkers.delete(waiter);
    this.#watchers.delete(waiter);
  }

  /**
   * For a worker that names a partition: why it is not on this broker. One that is here and has
   * not answered yet counts as ready, so that a take can say who leads.
   */
  probe(partition: number): CodedError | undefined {
    if (this.#serving.has(partition)) return undefined;
    if (this.#follow(partition) === undefined) {
      return this.#options.finder.absence(this.queue, partition);
    }
    this.ready.add(partition);
    return undefined;
  }

  /** Takes jobs from a ready partition. It stays ready, at the end, if it had jobs. */
  take(partition: number, request: TakeRequest): Promise<TakenJobs | undefined> | undefined {
    this.ready.delete(partition);
    try {
      const shared = { ...request, waitingWorkerCount: Math.max(1, this.#takingWorkers.size) };
      const taking = this.#replicas.get(partition)?.queues.take(this.queue.number, shared);
      this.#serving.add(partition);
      if (taking !== undefined) this.ready.add(partition);
      return taking;
    } catch (error) {
      this.#serving.delete(partition);
      this.#fail(CodedError.from(error), partition);
      return undefined;
    }
  }

  #dispatch(): void {
    for (const waiter of this.#takingWorkers) {
      if (this.ready.size === 0) return;
      waiter.serve?.();
    }
    this.#tellWatcher();
  }

  #tellWatcher(): void {
    if (this.#tellTimer !== undefined) return;
    for (const watcher of this.#watchers) {
      if (this.ready.size === 0) return;
      if (!this.#hasJobsFor(watcher)) continue;
      this.#tellTimer = this.#options.timers.after(TELL_PAUSE_MS, () => {
        this.#endTellPause();
        this.#tellWatcher();
      });
      watcher.tell();
      return;
    }
  }

  #endTellPause(): void {
    this.#tellTimer?.cancel();
    this.#tellTimer = undefined;
  }

  #hasJobsFor(watcher: Waiter): boolean {
    if (this.#options.finder.current(this.queue)?.queue.isPaused !== false) return false;
    for (const partition of this.ready) {
      const status = this.#replicas.get(partition)?.queues.status(this.queue.number);
      if (status === undefined || status.throttle !== undefined) continue;
      if (status.counts.waiting > 0 && watcher.wants(partition)) return true;
    }
    return false;
  }

  #fail(error: CodedError, partition?: number): void {
    for (const waiter of this.#takingWorkers) waiter.fail(error, partition);
    for (const waiter of this.#watchers) waiter.fail(error, partition);
  }

  /** Listens to the partition's present replica on this broker, if there is one. */
  #follow(partition: number): PartitionQueues | undefined {
    const queues = this.#options.finder.local(this.queue, partition);
    const known = this.#replicas.get(partition);
    if (known?.queues === queues) return queues;
    known?.stop();
    this.#replicas.delete(partition);
    this.#serving.delete(partition);
    this.ready.delete(partition);
    if (queues === undefined) {
      this.#fail(this.#options.finder.absence(this.queue, partition), partition);
      return undefined;
    }
    const stop = queues.onWork(() => {
      this.ready.add(partition);
      this.#dispatch();
    });
    this.#replicas.set(partition, { queues, stop });
    return queues;
  }

  #refresh(): void {
    const { finder, timers } = this.#options;
    const count = finder.current(this.queue)?.topic.partitions.length ?? 0;
    let ledCount = 0;
    for (let partition = 0; partition < count; partition++) {
      const isLed = this.#follow(partition)?.status(this.queue.number) !== undefined;
      if (isLed && !this.#serving.has(partition)) this.ready.add(partition);
      if (isLed) ledCount++;
    }
    if (ledCount !== (this.#ledCount ?? ledCount)) this.#options.onLedChanged();
    this.#ledCount = ledCount;
    this.#dispatch();
    this.#refreshTimer = afterPeriod(timers, REFRESH_MS, () => {
      this.#idleCount =
        this.#takingWorkers.size + this.#watchers.size > 0 ? 0 : this.#idleCount + 1;
      if (this.#idleCount < IDLE_REFRESHES_MAX) this.#refresh();
      else this.#close();
    });
  }

  #close(): void {
    this.#onClose();
    this.#stopListening();
    this.#refreshTimer?.cancel();
    this.#endTellPause();
    for (const replica of this.#replicas.values()) replica.stop();
    this.#fail(deletedQueue(this.queue));
  }
}
