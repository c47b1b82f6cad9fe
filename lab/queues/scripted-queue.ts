import { setTimeout as delay } from "node:timers/promises";
import { present } from "@stratalog/base";
import type { Queue, QueueSummary, Stratalog } from "@stratalog/client";
import type { Crew } from "./crew.ts";
import type { AddedJob, History } from "./history.ts";
import type { Script } from "./script.ts";
import { violationsOf } from "./violations.ts";

/** A job before it is added. */
export interface PlannedJob extends Omit<Script, "id"> {
  readonly key: string;
  readonly delayMs?: number | undefined;
  readonly priority?: number | undefined;
}

/** Bounds and no claims. */
const DELIVERY_MS_MAX = 600_000;
const STANDSTILL_MS_MAX = 120_000;
const POLL_MS = 500;
const SHOWN_MAX = 10;

/** A queue whose jobs tell the workers what to do. It remembers them, and judges their runs. */
export class ScriptedQueue {
  readonly queue: Queue;
  readonly #summary: QueueSummary;
  readonly #jobs: AddedJob[] = [];
  #nextId = 0;

  constructor(client: Stratalog, summary: QueueSummary) {
    const producer = { deliveryTimeoutMs: DELIVERY_MS_MAX };
    this.queue = client.queue({ name: summary.name, producer });
    this.#summary = summary;
  }

  async add(planned: readonly PlannedJob[]): Promise<void> {
    const jobs = planned.map(({ key, delayMs, priority, ...script }) => {
      const at = delayMs === undefined ? undefined : Date.now() + delayMs;
      return { key, at, priority, value: { id: this.#nextId++, ...script } satisfies Script };
    });
    for (const [index, { partition, offset }] of (await this.queue.addBatch(jobs)).entries()) {
      const { key, at, value } = present(jobs[index], "the job of a result");
      this.#jobs.push({ id: value.id, partition, offset: Number(offset), key, dueMs: at });
    }
  }

  /** Waits until only dead jobs are left, or their number has stood still for long. */
  async drain(crew: Crew): Promise<void> {
    let [leastCount, movedMs] = [Infinity, performance.now()];
    while (performance.now() - movedMs < STANDSTILL_MS_MAX) {
      crew.check();
      const { waiting, delayed, locked, retrying } = await this.queue.counts();
      const count = waiting + delayed + locked + retrying;
      if (count === 0) return;
      if (count < leastCount) [leastCount, movedMs] = [count, performance.now()];
      await delay(POLL_MS);
    }
  }

  /** Resolves with the queue's history; rejects when that breaks a promise. */
  async judge(crew: Crew): Promise<History> {
    const { name, attempts, orderBy } = this.#summary;
    const listed = await this.queue.peek({ max: Infinity, records: false });
    const left = listed.map(({ partition, offset, state, failedCount }) => {
      return { partition, offset: Number(offset), state, failedCount };
    });
    const [jobs, runs] = [this.#jobs, crew.runs(name)];
    const history = { isOrderedByKey: orderBy === "key", attempts, jobs, runs, left };
    const violations = violationsOf(history);
    if (violations.length === 0) return history;
    const shown = violations.slice(0, SHOWN_MAX).map(({ kind, evidence }) => {
      return [kind, ...evidence.map((item) => JSON.stringify(item))].join("\n    ");
    });
    throw new Error([`${violations.length} violations in queue ${name}`, ...shown].join("\n  "));
  }
}
