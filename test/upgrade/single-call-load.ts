import { setTimeout as delay } from "node:timers/promises";
import type { Stratalog, Worker } from "@stratalog/client";
import { expect } from "vitest";

const [JOBS, COUNTERS] = ["single-jobs", "counters"];
/** Keeps the load so small that each new job finds a worker waiting. */
const PAUSE_MS = 100;

/**
 * Each client adds one job at a time outside any transaction, and counts its jobs in an entity of
 * its own. These calls have fast paths, which must work beside released brokers or fall back.
 */
export class SingleCallLoad implements AsyncDisposable {
  readonly #clients: readonly Stratalog[];
  /** By the index of the client that added them. */
  readonly #added: string[][];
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

  /** Waits until a new job of every client has run. */
  async more(): Promise<void> {
    const next = this.#added.map(({ length }, index) => `${index}-${length}`);
    await expect
      .poll(() => [...this.#errors, ...next.filter((job) => !this.#handled.has(job))])
      .toEqual([]);
  }

  /** Checks that every job has run, and that each entity has each of its events once. */
  async stopAndVerify(): Promise<void> {
    await this.#stopWriting();
    const client = this.#clients[0]!;
    await expect.poll(() => client.queue({ name: JOBS }).peek()).toEqual([]);
    await this[Symbol.asyncDispose]();
    expect(this.#errors).toEqual([]);
    expect([...this.#handled].toSorted()).toEqual(this.#added.flat().toSorted());
    for (const [index, added] of this.#added.entries()) {
      const { events } = await client.stream({ topic: COUNTERS }).read(`${index}`);
      expect(events).toEqual(added.map((_, count) => ({ count })));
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

  async #write(client: Stratalog, index: number): Promise<void> {
    const queue = client.queue({ name: JOBS });
    const stream = client.stream({ topic: COUNTERS });
    const added = this.#added[index]!;
    while (!this.#isStopped) {
      const value = `${index}-${added.length}`;
      added.push(value);
      await queue.add({ value });
      await stream.update(`${index}`, {
        initial: 0,
        fold: (count) => count + 1,
        decide: (count) => [{ count }],
      });
      await delay(PAUSE_MS);
    }
  }
}
