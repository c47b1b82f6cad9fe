/** The name of the queue on every side. */
export const QUEUE = "jobs";

/** Servers that have the queue. Crosses to the load processes as JSON. */
export interface Target {
  readonly kind: "stratalog" | "bullmq" | "nats";
  /** Ports on 127.0.0.1. */
  readonly ports: readonly number[];
}

/** A job, which every client sends as JSON. */
export interface Document {
  /** When `add` was called, on the machine's monotonic clock; 0 for jobs that are not timed. */
  readonly addedMs: number;
  readonly note: string;
}

/** A queue through its own library, with the settings that suit it. */
export interface QueueClient {
  /** Calls of `addBulk` that may be open at a time. */
  readonly openBulksMax: number;
  /** Resolves when the servers have acknowledged the job. */
  add(job: Document): Promise<unknown>;
  addBulk(jobs: readonly Document[]): Promise<unknown>;
  /** Starts a worker. A job is done when the handler has returned. */
  work(handler: (job: Document) => void): Promise<unknown>;
  /** Jobs that are not done, as the servers count them. */
  countLeft(): Promise<number>;
}
