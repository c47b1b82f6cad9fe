// Workers with the real pace and verdicts, on a real queue partition, in simulated time.
import { present } from "@stratalog/base";
import { EndpointPace } from "../../packages/cli/src/queue/core/endpoint-pace.ts";
import type { JobVerdict } from "../../packages/cli/src/queue/core/job-verdict.ts";
import type { PushReply } from "../../packages/cli/src/queue/core/push-verdict.ts";
import type { QueueDefinition } from "../../packages/features/queues/src/core/queue-definition.ts";
import {
  QueueHarness,
  type TestJob,
} from "../../packages/features/queues/src/testing/queue-harness.ts";

/** The settings of a queue that is created without any. */
const DEFAULTS = { attempts: 5, backoffMs: 1_000, backoffMaxMs: 3_600_000, lockMs: 3_600_000 };
/** How soon an idle worker sees a job that has become ready. */
const IDLE_MS = 100;

/** A request as the endpoint sees it. Jobs are numbered from 0 in the order of adding. */
export interface Push {
  readonly job: number;
  readonly attempt: number;
  readonly atMs: number;
}

/** How an endpoint replies, and how long it takes. */
export type Reply = Pick<PushReply, "end" | "retryAfterMs"> & { readonly afterMs: number };
export type Endpoint = (push: Push) => Reply;

interface Worker {
  readonly pace: EndpointPace;
  runningCount: number;
}

interface Options {
  readonly concurrency?: number;
  readonly workerCount?: number;
  readonly queue?: Partial<QueueDefinition>;
}

/** A queue whose jobs are pushed to an endpoint. */
export class PushedBacklog {
  readonly pushes: Push[] = [];
  /** When each job that is done has finished. */
  readonly doneAtMs = new Map<number, number>();
  /** The states that the paces have been in. */
  readonly states = new Set<string>();
  /** How often a worker has taken a job only to give it back. */
  passedCount = 0;
  nowMs = 0;
  endpoint: Endpoint;
  readonly #harness: QueueHarness;
  readonly #concurrency: number;
  readonly #attempts: number;
  #workers: Worker[];
  readonly #replies: { readonly atMs: number; readonly deliver: () => Promise<unknown> }[] = [];

  private constructor(harness: QueueHarness, endpoint: Endpoint, options: Options) {
    const { concurrency = 10, workerCount = 1, queue } = options;
    this.#harness = harness;
    this.endpoint = endpoint;
    this.#concurrency = concurrency;
    this.#attempts = queue?.attempts ?? DEFAULTS.attempts;
    this.#workers = Array.from({ length: workerCount }, () => this.#newWorker());
  }

  static async open(jobs: number | readonly TestJob[], endpoint: Endpoint, options: Options = {}) {
    const harness = await QueueHarness.open({ ...DEFAULTS, ...options.queue });
    const backlog = new PushedBacklog(harness, endpoint, options);
    await backlog.add(jobs);
    return backlog;
  }

  add(jobs: number | readonly TestJob[]): Promise<void> {
    return this.#harness.add(typeof jobs === "number" ? Array(jobs).fill({}) : jobs);
  }

  /** Replaces the workers with ones that remember nothing. */
  restartWorkers(): void {
    this.#workers = this.#workers.map(() => this.#newWorker());
  }

  async deadCount(): Promise<number> {
    return (await this.#harness.counts())["dead"] ?? 0;
  }

  /** The time at which the last job was done. */
  get lastDoneMs(): number {
    return Math.max(...this.doneAtMs.values());
  }

  async run(durationMs: number): Promise<void> {
    const endMs = this.nowMs + durationMs;
    while (this.nowMs < endMs) {
      let nextMs = endMs;
      for (const worker of this.#workers) {
        nextMs = Math.min(nextMs, this.nowMs + (await this.#takeJobs(worker)));
      }
      this.#replies.sort((a, b) => a.atMs - b.atMs);
      nextMs = Math.min(nextMs, this.#replies[0]?.atMs ?? Infinity);
      await this.#harness.pass(nextMs - this.nowMs);
      this.nowMs = nextMs;
      if (this.#replies[0]?.atMs === nextMs) await this.#replies.shift()?.deliver();
    }
  }

  #newWorker(): Worker {
    return { pace: new EndpointPace(this.#concurrency), runningCount: 0 };
  }

  /** Takes jobs as the command's loop does. Resolves to the time until it can take another. */
  async #takeJobs(worker: Worker): Promise<number> {
    const { pace } = worker;
    while (worker.runningCount < this.#concurrency) {
      const waitMs = pace.waitMs(this.nowMs);
      if (waitMs > 0) return waitMs;
      const taken = await this.#harness.take(1);
      if (taken === undefined) return IDLE_MS;
      const { offset, attempt, attempts = this.#attempts } = present(taken.jobs[0], "a job");
      const job = { address: String(offset), attempt, attempts };
      const settle = (verdict: JobVerdict) => this.#harness.settle(taken, settlementOf(verdict));
      if (!pace.accepts(job, this.nowMs)) {
        this.passedCount++;
        await settle({ action: "release" });
        continue;
      }
      const request = pace.onSent(job);
      const push = { job: offset, attempt, atMs: this.nowMs };
      const { afterMs, ...reply } = this.endpoint(push);
      const error = { code: String(reply.end), message: "" };
      const deliver = () => {
        const verdict = pace.onReply(request, { ...reply, error }, attempts, this.nowMs);
        if (verdict.action === "done") this.doneAtMs.set(offset, this.nowMs);
        this.states.add(pace.state);
        worker.runningCount--;
        return settle(verdict);
      };
      this.pushes.push(push);
      this.#replies.push({ atMs: this.nowMs + afterMs, deliver });
      worker.runningCount++;
    }
    return Infinity;
  }
}

function settlementOf(verdict: JobVerdict): Parameters<QueueHarness["settle"]>[1] {
  if (verdict.action === "done") return { action: "done" };
  if (!("error" in verdict)) return { action: "release", yields: true };
  const { action, delayMs, error: failure } = verdict;
  return action === "spare"
    ? { action: "release", yields: true, delayMs }
    : { action, delayMs, failure };
}
