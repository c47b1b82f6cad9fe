import type { Stratalog, Worker } from "@stratalog/client";
import { expect } from "vitest";

const TICK = { name: "tick", everyMs: 1_000 };

/**
 * A schedule that fires every second. One client sets it and runs all of its jobs, so progress also
 * shows that the workers of that SDK get jobs.
 */
export class ScheduleLoad implements AsyncDisposable {
  readonly #client: Stratalog;
  readonly #name: string;
  /** The scheduled time of each job that has run, by its offset. */
  readonly #handled = new Map<bigint, number | undefined>();
  readonly #errors: unknown[] = [];
  #worker: Worker | undefined;
  #firstMs = 0;

  private constructor(client: Stratalog, name: string) {
    this.#client = client;
    this.#name = name;
  }

  /** Creates a queue with this name, its schedule and its worker. */
  static async start(client: Stratalog, name: string): Promise<ScheduleLoad> {
    await client.admin().createQueue({ name, partitions: 1 });
    const load = new ScheduleLoad(client, name);
    await load.#queue.schedule(TICK);
    load.#firstMs = (await load.#status()).firstMs;
    load.#worker = await load.#queue.work({
      lockMs: 10_000,
      handler: (job) => void load.#handled.set(job.offset, job.scheduledAt?.getTime()),
    });
    load.#worker.finished.catch((error: unknown) => load.#errors.push(error));
    return load;
  }

  /** Sets the schedule again, as a service does at its start, and waits until a new job has run. */
  async more(): Promise<void> {
    await this.#queue.schedule(TICK);
    const { runCount } = await this.#status();
    await expect
      .poll(() => ({ errors: this.#errors, hasRun: this.#handled.size > runCount }))
      .toEqual({ errors: [], hasRun: true });
  }

  /** Checks that each time is counted once and has at most one job, and that every job has run. */
  async stopAndVerify(): Promise<void> {
    const { firstMs, runCount, lastRun } = await this.#status();
    expect(firstMs).toBe(this.#firstMs);
    await this.#queue.unschedule(TICK.name);
    await expect.poll(() => this.#queue.peek()).toEqual([]);
    await this[Symbol.asyncDispose]();
    expect(this.#errors).toEqual([]);
    const offsets: bigint[] = [];
    for await (const { offset } of this.#client.replay({ topic: this.#name })) offsets.push(offset);
    expect([...this.#handled.keys()]).toEqual(offsets);
    const times = [...this.#handled.values()].map(Number);
    expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
    expect(times.filter((timeMs) => (timeMs - firstMs) % TICK.everyMs !== 0)).toEqual([]);
    expect(times[runCount - 1]).toBe(lastRun?.scheduledMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker?.close();
  }

  get #queue() {
    return this.#client.queue({ name: this.#name });
  }

  /** `firstMs` is computed from the counts, so it shifts if a time is forgotten or used twice. */
  async #status() {
    const [schedule] = await this.#queue.schedules();
    const { nextRunMs, runCount, skippedCount, missedCount, lastRun } = schedule!;
    expect(nextRunMs).toBeDefined();
    const firstMs = nextRunMs! - (runCount + skippedCount + missedCount) * TICK.everyMs;
    return { firstMs, runCount, lastRun };
  }
}
