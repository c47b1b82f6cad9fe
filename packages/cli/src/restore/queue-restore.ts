import {
  ALTERABLE_QUEUE_SETTINGS,
  CodedError,
  FIXED_QUEUE_SETTINGS,
  mapConcurrently,
  pickQueueSettings,
  present,
} from "@stratalog/base";
import { importError, type ImportTarget } from "@stratalog/kafka-import";
import type { ScheduleImage } from "@stratalog/metadata";
import type { RestoredQueue, TopicRestorePlan } from "./topic-restore-plan.ts";

const PARTITIONS = { concurrency: 8 };

/** Brings back the queues and schedules of a topic that is being restored. Each step can be repeated. */
export class QueueRestore {
  readonly #target: ImportTarget;
  readonly #plan: TopicRestorePlan;

  constructor(target: ImportTarget, plan: TopicRestorePlan) {
    this.#target = target;
    this.#plan = plan;
  }

  /** Throws if a queue could not be created. It changes nothing. */
  async check(): Promise<void> {
    const { admin, retrier, call } = this.#target;
    const { name: topic, queues } = this.#plan;
    if (queues.length === 0) return;
    const alternative = "restore only the records with --as";
    const names = queues.flatMap(({ queue }) => (queue.origin === "created" ? queue.name : []));
    const all = await retrier.retry(() => admin.listQueues(call));
    const taken = all.find((one) => one.topic !== topic && names.includes(one.name));
    if (taken === undefined) return;
    const problem = `queue ${taken.name} is now on topic ${taken.topic}`;
    throw importError("QUEUE_ALREADY_EXISTS", `${problem}: delete that queue, or ${alternative}`);
  }

  /**
   * Creates the queues paused. That precedes the records, because a service that starts meanwhile
   * would create its queue itself, and run the finished jobs.
   */
  async create(): Promise<void> {
    const { admin, retrier, call } = this.#target;
    const { name: topic, queues } = this.#plan;
    for (const { queue } of queues) {
      const settings = pickQueueSettings(ALTERABLE_QUEUE_SETTINGS, "wire", ({ field }) =>
        field === "removesDone" ? undefined : queue[field],
      );
      const isNew = await this.#target.createQueue({
        queue: queue.name,
        topic,
        fromLatest: queue.from === "latest",
        shareGroup: queue.origin === "joined",
        ...pickQueueSettings(FIXED_QUEUE_SETTINGS, "wire", ({ field }) => queue[field]),
        settings: { ...settings, paused: true },
      });
      if (!isNew) await retrier.retry(() => admin.pauseQueue({ name: queue.name, topic }, call));
    }
  }

  /** Gives the queues their jobs and schedules, and resumes them. All records must be there. */
  async start(): Promise<void> {
    const { admin, retrier, call } = this.#target;
    const { name: topic, queues } = this.#plan;
    for (const restored of queues) {
      await this.#importJobs(restored);
      for (const schedule of restored.schedules) await this.#setSchedule(restored, schedule);
    }
    for (const { name, isPaused } of queues.map(({ queue }) => queue)) {
      if (!isPaused) await retrier.retry(() => admin.resumeQueue({ name, topic }, call));
    }
  }

  async #importJobs({ queue, jobs: byPartition }: RestoredQueue): Promise<void> {
    await mapConcurrently(this.#plan.partitions, PARTITIONS, (place) => {
      const { scannedTo, unfinished, dead } = present(byPartition[place.partition], "the jobs");
      const deaths = dead.map(({ offset, count, retry, ...death }) => {
        return { offset, count, death: { ...death, ...retry } };
      });
      const jobs = [...unfinished, ...deaths].toSorted((a, b) => a.offset - b.offset);
      return this.#target.importJobs(place, { queue: queue.name, scannedTo, jobs });
    });
  }

  async #setSchedule(
    { queue }: RestoredQueue,
    { name, timing, job }: ScheduleImage,
  ): Promise<void> {
    const request = {
      queue: queue.name,
      topic: this.#plan.name,
      name,
      ...(timing.type === "cron"
        ? { cron: timing.cron, timeZone: timing.timeZone }
        : { everyMs: timing.everyMs }),
      job: {
        key: bytesOf(job.key),
        value: bytesOf(job.value),
        headers: job.headers.map(({ key, value }) => ({ key, value: bytesOf(value) })),
      },
    };
    try {
      await this.#target.request((connection, limits) =>
        connection.call("QueueService", "setSchedule", request, limits),
      );
    } catch (error) {
      const { code, message } = CodedError.from(error);
      if (code !== "INVALID_REQUEST") throw error;
      // An old backup may have timings that are refused now, and those must not keep the topic closed.
      const schedule = `schedule ${name} of queue ${queue.name}`;
      this.#target.note(
        `warning: set ${schedule} again yourself, because it is refused: ${message}`,
      );
    }
  }
}

function bytesOf(base64: string | undefined): Uint8Array | undefined {
  return base64 === undefined ? undefined : Buffer.from(base64, "base64");
}
