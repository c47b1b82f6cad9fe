import type { Clock, Random, Timer, Timers } from "@stratalog/base";
import type { SimKernel } from "./sim-kernel.ts";

/** The state of a simulated machine. */
export type SimNodeState = "running" | "paused" | "down";

/**
 * One machine's process in a simulation, with its time, timers and randomness. A crash drops
 * everything that it scheduled. A pause holds due tasks back, and a resume runs them in order, like
 * a stopped process that continues with overdue timers and full sockets.
 */
export class SimNode {
  readonly id: number;
  readonly kernel: SimKernel;
  readonly timers: Timers;
  readonly clock: Clock;
  /** What this machine's clocks show more than the kernel's. Set `monotonicMs` only while down. */
  readonly skew = { wallMs: 0, monotonicMs: 0 };
  /** Called before each task of the process, for measurements. */
  onTask: (() => void) | undefined;
  #random: Random;
  #state: SimNodeState = "down";
  #runNumber = 0;
  #held: (() => void)[] = [];

  constructor(kernel: SimKernel, id: number) {
    this.kernel = kernel;
    this.id = id;
    this.clock = {
      wallMs: () => kernel.wallMs() + this.skew.wallMs,
      monotonicMs: () => kernel.monotonicMs() + this.skew.monotonicMs,
    };
    this.timers = {
      after: (delayMs, task) => this.#after(delayMs, task),
      endOfTurn: (task) => this.schedule(0, task),
      endOfStep: (task) => this.schedule(0, task),
    };
    this.#random = kernel.random.fork(`node ${id}`);
  }

  get state(): SimNodeState {
    return this.#state;
  }

  /** Number of the process's run; grows with each boot. */
  get runNumber(): number {
    return this.#runNumber;
  }

  /** Randomness of this run. */
  get random(): Random {
    return this.#random;
  }

  /** Starts a new process. */
  boot(): void {
    this.#runNumber++;
    this.#state = "running";
    this.#held = [];
    // The label seeds the fork: rewording it changes the history of every recorded seed.
    this.#random = this.kernel.random.fork(`node ${this.id} life ${this.#runNumber}`);
  }

  /** Ends the process: no scheduled task runs. */
  crash(): void {
    this.#state = "down";
    this.#held = [];
  }

  /** Pauses the process: due tasks wait. */
  pause(): void {
    if (this.#state === "running") this.#state = "paused";
  }

  /** Continues the process with all tasks that fell due, in order. */
  resume(): void {
    if (this.#state !== "paused") return;
    this.#state = "running";
    const held = this.#held;
    this.#held = [];
    for (const run of held) this.#scheduleHere(0, run, "first");
  }

  /** Runs `task` in this run of the process, `delayMs` from now. */
  schedule(delayMs: number, task: () => void): void {
    this.#scheduleHere(delayMs, task, "drawn");
  }

  /** Runs `task` now, or when the process resumes: for input that has arrived. */
  scheduleNow(task: () => void): void {
    if (this.#state === "paused") this.#held.push(task);
    else if (this.#state === "running") this.#run(task);
  }

  #run(task: () => void): void {
    this.onTask?.();
    task();
  }

  #scheduleHere(delayMs: number, task: () => void, order: "first" | "drawn"): void {
    const runNumber = this.#runNumber;
    this.kernel.schedule(
      delayMs,
      () => {
        if (this.#runNumber !== runNumber || this.#state === "down") return;
        if (this.#state === "paused") this.#held.push(task);
        else this.#run(task);
      },
      { order },
    );
  }

  #after(delayMs: number, task: () => void): Timer {
    let isCancelled = false;
    this.schedule(delayMs, () => {
      if (!isCancelled) task();
    });
    return {
      cancel: () => {
        isCancelled = true;
      },
    };
  }
}
