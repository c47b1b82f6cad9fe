import { setTimeout as delay } from "node:timers/promises";
import type { Consumer, Stratalog, Worker } from "@stratalog/client";
import { expect } from "vitest";
import { replayAll } from "../kit/loads/acknowledged-load.ts";

const [INPUTS, RESULTS, JOBS] = ["inputs", "results", "jobs"];
/** Keeps the load small enough to run beside other tests. */
const PAUSE_MS = 300;
/** Errors that the restart of a broker may cause. */
const TRANSIENT = ["TRANSACTION_ABORTED", "OUTCOME_UNKNOWN"];

class Rollback extends Error {}

/**
 * Each client writes a record and a job in one transaction after another, and aborts every third.
 * All clients also share the jobs, and a `transform` of the records.
 */
export class TransactionalLoad implements AsyncDisposable {
  readonly #clients: readonly Stratalog[];
  /** By the index of the client that wrote them. */
  readonly #committed: string[][];
  /** Values of transactions that ended with OUTCOME_UNKNOWN. */
  readonly #undecided = new Set<string>();
  readonly #handled = new Set<string>();
  readonly #transformed = new Set<string>();
  readonly #errors: unknown[] = [];
  readonly #readers: (Consumer | Worker)[] = [];
  readonly #writers: Promise<unknown>[] = [];
  readonly #stop = new AbortController();

  private constructor(clients: readonly Stratalog[]) {
    this.#clients = clients;
    this.#committed = clients.map(() => []);
  }

  /** Creates the topics and the queue, and resolves when every client has committed something. */
  static async start(clients: readonly Stratalog[]): Promise<TransactionalLoad> {
    const admin = clients[0]!.admin();
    for (const name of [INPUTS, RESULTS]) await admin.createTopic({ name, partitions: 2 });
    await admin.createQueue({ name: JOBS, partitions: 2 });
    const load = new TransactionalLoad(clients);
    for (const [index, client] of clients.entries()) await load.#join(client, index);
    await load.more();
    return load;
  }

  /** Waits until a new transaction of every client is committed, and its job and record handled. */
  async more(): Promise<void> {
    const counts = this.#committed.map(({ length }) => length);
    const progress = () => {
      const values = counts.map((count, index) => this.#committed[index]![count] ?? "");
      return {
        errors: this.#errors,
        isCommitted: values.every((value) => value !== ""),
        isHandled: values.every((value) => this.#handled.has(value)),
        isTransformed: values.every((value) => this.#transformed.has(value)),
      };
    };
    await expect
      .poll(progress)
      .toEqual({ errors: [], isCommitted: true, isHandled: true, isTransformed: true });
  }

  /** Checks that each committed transaction has one record, one result and a finished job. */
  async stopAndVerify(): Promise<void> {
    await this.#stopWriting();
    const client = this.#clients[0]!;
    const valuesOf = async (topic: string) =>
      [...(await replayAll(client, topic)).values()].toSorted();
    const inputs = await valuesOf(INPUTS);
    const decided = inputs.filter((value) => !this.#undecided.has(value));
    expect(decided).toEqual(this.#committed.flat().toSorted());
    expect(await valuesOf(JOBS)).toEqual(inputs);
    await expect.poll(() => valuesOf(RESULTS)).toEqual(inputs);
    await expect.poll(() => client.queue({ name: JOBS }).peek()).toEqual([]);
    await this[Symbol.asyncDispose]();
    // A job may run twice when its leader is killed before the outcome is stored.
    expect([...this.#handled].toSorted()).toEqual(inputs);
    expect(await valuesOf(RESULTS)).toEqual(inputs);
    expect(this.#errors).toEqual([]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stopWriting();
    await Promise.all(this.#readers.splice(0).map((reader) => reader.close()));
  }

  async #stopWriting(): Promise<void> {
    this.#stop.abort();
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
    const consumer = client.consumer({ group: "copy", topics: [INPUTS], fromBeginning: true });
    consumer
      .transform({
        handler: (record) => {
          this.#transformed.add(record.text() ?? "");
          return [{ topic: RESULTS, value: record.value }];
        },
      })
      .catch(note);
    this.#readers.push(worker, consumer);
    this.#writers.push(this.#write(client, index).catch(note));
  }

  async #write(client: Stratalog, index: number): Promise<void> {
    await using producer = client.producer();
    const queue = client.queue({ name: JOBS });
    for (let count = 1; !this.#stop.signal.aborted; count++) {
      const value = `${index}-${count}`;
      try {
        await producer.transaction(async (tx) => {
          await Promise.all([tx.send({ topic: INPUTS, value }), tx.add(queue, { value })]);
          if (count % 3 === 0) throw new Rollback();
        });
        this.#committed[index]!.push(value);
      } catch (error) {
        // Each SDK has its own CodedError, so `instanceof` does not tell.
        const { code = "" } = error as { code?: string };
        if (code === "OUTCOME_UNKNOWN") this.#undecided.add(value);
        if (!(error instanceof Rollback) && !TRANSIENT.includes(code)) throw error;
      }
      await delay(PAUSE_MS);
    }
  }
}
