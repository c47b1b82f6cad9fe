import type { AbortedJob } from "@stratalog/queues";
import type { AbortNotice, AbortSource, JobDelivery, WorkerOnStream } from "./work-stream.ts";

/** Collects the aborted jobs that one worker's stream must hear of. */
export class AbortWatch {
  readonly #worker: Pick<WorkerOnStream, "queue" | "worker">;
  readonly #onNews: () => void;
  readonly #watched = new Map<number, { readonly queues: AbortSource; stop(): void }>();
  /** By address, so that a worker which does not read its stream collects no repeats. */
  readonly #notices = new Map<string, AbortNotice>();

  constructor(worker: Pick<WorkerOnStream, "queue" | "worker">, onNews: () => void) {
    this.#worker = worker;
    this.#onNews = onNews;
  }

  get hasNews(): boolean {
    return this.#notices.size > 0;
  }

  /** Watches these partitions. Their earlier aborts are repeated, in case one was missed. */
  watch(
    partitions: readonly number[],
    queuesOf: (partition: number) => AbortSource | undefined,
  ): void {
    this.close();
    for (const partition of partitions) {
      const queues = queuesOf(partition);
      if (queues === undefined) continue;
      const note = (): void => this.#note(partition, (job) => job.worker === this.#worker.worker);
      this.#watched.set(partition, { queues, stop: queues.onAbort(note) });
      note();
    }
  }

  /** Repeats the aborts of these locks, which may have been taken under another name. */
  noteLocks(partition: number, tokens: readonly number[]): void {
    if (tokens.length > 0) this.#note(partition, ({ token }) => tokens.includes(token));
  }

  /** The notices for a message. One that has overtaken its job is sent again with the delivery. */
  take(deliveries: readonly JobDelivery[]): readonly AbortNotice[] {
    for (const { locks } of deliveries) {
      for (const { partition, token } of locks) this.noteLocks(partition, [token]);
    }
    if (!this.hasNews) return [];
    const notices = [...this.#notices.values()];
    this.#notices.clear();
    return notices;
  }

  close(): void {
    for (const watched of this.#watched.values()) watched.stop();
    this.#watched.clear();
  }

  #note(partition: number, isMeant: (job: AbortedJob) => boolean): void {
    const jobs = this.#watched.get(partition)?.queues.abortedJobs(this.#worker.queue.number) ?? [];
    for (const { token, offset } of jobs.filter(isMeant)) {
      this.#notices.set(`${partition}/${offset}`, { partition, token, offset });
      this.#onNews();
    }
  }
}
