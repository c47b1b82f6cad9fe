import { type Job, json, type Worker } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import type { QueueWorld } from "../queue-world.ts";
import type { HandlerStart } from "../rules/ledger-queue.ts";
import type { SimResult } from "../rules/outcome-ledger.ts";

const RETRY_MS = 150;
const STEER_MS_MAX = 1_000;
const BLOCK_MS_MAX = 2_500;
const CONCURRENCIES = [1, 2, 3, 8];
/** A worker prefetches only while its handlers are quick. */
const PACES_MS = [
  [0, 0, 0, 1],
  [0, 0, 20, 20, 100, 500, 1_500],
  [0, 100, 700, 2_000],
];
const VERDICTS = ["done", "done", "done", "done", "done", "throw", "retry", "release"] as const;

/** An application around `queue.work`. Until the faults end it fails, blocks, pauses and closes. */
export class SdkWorker {
  readonly #run: QueueWorld;
  readonly #process: ClientProcess;
  readonly #paceMs: readonly number[];
  #worker: Worker | undefined;

  constructor(run: QueueWorld, process: ClientProcess) {
    this.#run = run;
    this.#process = process;
    this.#paceMs = run.world.dice.pick(PACES_MS);
  }

  /** Never resolves. When the queue is deleted, it waits for another one of that name. */
  async work(name: string): Promise<void> {
    const { dice } = this.#run.world;
    const queue = this.#process.sdk().queue({ name, result: json<SimResult>() });
    for (;;) {
      try {
        const worker = await queue.work({
          name: this.#process.instance,
          concurrency: dice.pick(CONCURRENCIES),
          lockMs: dice.oneIn(8) ? 1_500 : undefined,
          drainTimeoutMs: dice.pick([0, 200]),
          handler: (job) => this.#handle(job),
        });
        this.#worker = worker;
        await this.#steer(worker);
        await worker.finished;
      } catch (error) {
        expectedCode(error);
      }
      this.#worker = undefined;
      await this.#process.sleep(RETRY_MS);
    }
  }

  async #steer(worker: Worker): Promise<void> {
    const { world, coverage } = this.#run;
    const { dice } = world;
    for (;;) {
      await Promise.race([worker.finished, this.#process.sleep(dice.below(STEER_MS_MAX))]);
      worker.resume();
      if (!world.isStormy) return;
      if (dice.oneIn(10)) break;
      if (dice.oneIn(3)) {
        worker.concurrency = dice.pick(CONCURRENCIES);
        coverage.add("concurrency changed");
      } else if (dice.oneIn(4)) {
        world.spawn(worker.pause());
        coverage.add("worker paused");
      }
    }
    coverage.add("worker closed");
    await worker.close({ timeoutMs: 2_000 });
  }

  async #handle(job: Job): Promise<SimResult> {
    const { world, answers } = this.#run;
    world.cluster.note(`${this.#process.instance} starts ${job.address} under ${job.token}`);
    const start = this.#run.judge(() => {
      must(this.#worker?.isPaused !== true, `a paused worker starts no job: ${job.address}`);
      return answers.checkStarted(job);
    });
    if (start !== undefined && world.isStormy) await this.#misbehave(job, start);
    return { offset: Number(job.offset), token: job.token };
  }

  /** The handler ignores its signal, and so goes on after its lock is lost. */
  async #misbehave(job: Job, start: HandlerStart): Promise<void> {
    const { dice } = this.#run.world;
    if (dice.oneIn(20)) this.#block();
    if (dice.oneIn(10)) job.progress(1);
    await this.#process.sleep(dice.pick(this.#paceMs));
    const delay = dice.oneIn(3) ? { delayMs: dice.pick([0, 50, 900]) } : {};
    const error = Object.assign(new Error("it failed"), { code: dice.pick(["A", "B"]) });
    const verdict = dice.oneIn(20) ? "fail" : dice.pick(VERDICTS);
    if (verdict === "throw") throw error;
    if (verdict === "fail") await job.fail(error);
    if (verdict === "retry") await job.retry({ ...delay, error });
    if (verdict !== "release") return;
    start.isGivenBack = true;
    await job.release(delay);
  }

  /** Stops the event loop, a few milliseconds from now. */
  #block(): void {
    const { dice, kernel } = this.#run.world;
    const { node } = this.#process;
    this.#run.coverage.add("worker blocked");
    node.schedule(dice.below(5), () => {
      node.pause();
      kernel.schedule(dice.below(BLOCK_MS_MAX), () => node.resume());
    });
  }
}
