import { setTimeout as delay } from "node:timers/promises";
import type { Stratalog, Worker } from "@stratalog/client";
import { expect } from "vitest";
import { type Acknowledged, missing, replayAll } from "../kit/loads/acknowledged-load.ts";

const [JOBS, COUNTERS] = ["single-jobs", "counters"];
/** Keeps the load so small that each new job finds a worker waiting. */
const PAUSE_MS = 300;
/** More than there are partitions, so that two concurrent updates can share a batch. */
const COUNTERS_PER_JOB = 4;
/** An update reads its entity's whole history, so new entities take over after this many jobs. */
const JOBS_PER_COUNTER = 20;
const DAY_MS = 86_400_000;

/**
 * Each client adds one job at a time outside any transaction, and counts it in entities for which
 * all clients compete. These calls have fast paths, which must work beside released brokers or fall
 * back.
 */
export class SingleCallLoad implements AsyncDisposable {
  readonly #clients: readonly Stratalog[];
  /** By the index of the client that added them. */
  readonly #added: string[][];
  readonly #acknowledged: Acknowledged[] = [];
  /** Jobs that stay in the queue, so that each release takes over the state of the other. */
  readonly #delayed: string[] = [];
  /** The acknowledged events of each entity. */
  readonly #events = new Map<string, { count: number; value: string }[]>();
  readonly #firstUpdates = new Map<string, Promise<unknown>>();
  readonly #counted = new Set<string>();
  readonly #handled = new Set<string>();
  readonly #errors: unknown[] = [];
  readonly #workers: Worker[] = [];
  readonly #writers: Promise<unknown>[] = [];
  #isStopped = false;

  private constructor(clients: readonly Stratalog[]) {
    this.#clients = clients;
    this.#added = clients.map(() => []);
  }

  /** Creates the queue and the topic, and resolves when a job of every client has run. */
  static async start(clients: readonly Stratalog[]): Promise<SingleCallLoad> {
    const admin = clients[0]!.admin();
    await admin.createQueue({ name: JOBS, partitions: 3 });
    await admin.createTopic({ name: COUNTERS, partitions: 3, keyIndex: true });
    const load = new SingleCallLoad(clients);
    for (const [index, client] of clients.entries()) await load.#join(client, index);
    await load.more();
    return load;
  }

  /** Leaves a delayed job, and waits until a new job of every client has run and is counted. */
  async more(): Promise<void> {
    for (const client of this.#clients) {
      const value = `delayed-${this.#delayed.length}`;
      this.#delayed.push(value);
      await this.#add(client, { value, delayMs: DAY_MS });
    }
    const next = this.#added.map(({ length }, index) => `${index}-${length}`);
    const isPending = (job: string) => !this.#handled.has(job) || !this.#counted.has(job);
    await expect.poll(() => [...this.#errors, ...next.filter(isPending)]).toEqual([]);
  }

  /**
   * Checks that each job is stored once and has run unless it is delayed, and that each update is
   * stored once and has seen all earlier ones.
   */
  async stopAndVerify(): Promise<void> {
    await this.#stopWriting();
    const client = this.#clients[0]!;
    const queue = client.queue({ name: JOBS });
    await expect
      .poll(async () => (await queue.peek()).map(({ state }) => state))
      .toEqual(this.#delayed.map(() => "delayed"));
    await this[Symbol.asyncDispose]();
    expect(this.#errors).toEqual([]);
    expect([...this.#handled].toSorted()).toEqual(this.#added.flat().toSorted());
    const jobs = await replayAll(client, JOBS);
    expect(missing(this.#acknowledged, jobs)).toEqual([]);
    expect(jobs.size).toBe(this.#acknowledged.length);
    for (const [key, events] of this.#events) {
      const ordered = events.toSorted((a, b) => a.count - b.count);
      expect(ordered.map(({ count }) => count)).toEqual([...ordered.keys()]);
      expect((await client.stream({ topic: COUNTERS }).read(key)).events).toEqual(ordered);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopWriting();
    await Promise.all(this.#workers.splice(0).map((worker) => worker.close()));
  }

  async #stopWriting(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#writers);
  }

  async #join(client: Stratalog, index: number): Promise<void> {
    const note = (error: unknown) => this.#errors.push(error);
    const worker = await client.queue({ name: JOBS }).work({
      concurrency: 4,
      lockMs: 10_000,
      handler: (job) => this.#handled.add(job.text() ?? ""),
    });
    worker.finished.catch(note);
    this.#workers.push(worker);
    this.#writers.push(this.#write(client, index).catch(note));
  }

  async #add(client: Stratalog, job: { value: string; delayMs?: number }): Promise<void> {
    const { partition, offset } = await client.queue({ name: JOBS }).add(job);
    this.#acknowledged.push({ partition, offset, value: job.value });
  }

  async #write(client: Stratalog, index: number): Promise<void> {
    const stream = client.stream({ topic: COUNTERS });
    const added = this.#added[index]!;
    while (!this.#isStopped) {
      const value = `${index}-${added.length}`;
      added.push(value);
      await this.#add(client, { value });
      const round = Math.floor(this.#counted.size / JOBS_PER_COUNTER);
      const updates = Array.from({ length: COUNTERS_PER_JOB }, async (_, counter) => {
        const key = `${round}-${counter}`;
        // A creation that loses to another while a broker fails has an unknown outcome.
        const first = this.#firstUpdates.get(key);
        if (first !== undefined) await first;
        const update = stream.update(key, {
          initial: 0,
          fold: (count) => count + 1,
          decide: (count) => [{ count, value }],
        });
        if (first === undefined) this.#firstUpdates.set(key, update);
        const { state } = await update;
        this.#events.set(key, [...(this.#events.get(key) ?? []), { count: state - 1, value }]);
      });
      await Promise.all(updates);
      this.#counted.add(value);
      await delay(PAUSE_MS);
    }
  }
}
