import { nextTick } from "node:process";
import { type Clock, type Random, SeededRandom } from "@stratalog/base";
import { settle } from "@stratalog/base/testing";
import { EventHeap } from "./event-heap.ts";
import { Trace } from "./trace.ts";

export interface ScheduleOptions {
  /**
   * The order among events of the same instant. `first`: before the others, in the order of
   * scheduling. `drawn` (default): at random.
   */
  readonly order?: "first" | "drawn";
  /** Appears in the trace. */
  readonly label?: string;
}

const TIE_RANGE = 0x1_0000_0000;

/**
 * One run of a simulated world: virtual time, and events in an order that only the seed decides.
 * Between two events all promises that can settle do so. Code under test may await anything that an
 * event resolves.
 */
export class SimKernel implements Clock {
  readonly seed: number;
  readonly random: Random;
  readonly trace = new Trace();
  readonly #ties: Random;
  readonly #events = new EventHeap();
  readonly #settle: () => Promise<void>;
  #nowMs = 0;
  #sequence = 0;
  #eventCount = 0;
  /** Called after every event; throws when a rule is broken. */
  onEvent: (() => void) | undefined;

  /**
   * A world that awaits only its own events is `closed`. It needs no turn of the real event loop
   * between two events.
   */
  constructor(seed: number, world: "open" | "closed" = "open") {
    this.#settle = world === "closed" ? afterMicrotasks : settle;
    this.seed = seed;
    this.random = new SeededRandom(seed);
    this.#ties = this.random.fork("ties");
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.#nowMs);
  }

  /** Events that have run. */
  get eventCount(): number {
    return this.#eventCount;
  }

  /** Runs `task` `delayMs` (≥ 0) from now. */
  schedule(delayMs: number, task: () => void, options: ScheduleOptions = {}): void {
    this.#events.push({
      timeMs: this.#nowMs + Math.max(0, delayMs),
      tieBreak: options.order === "first" ? -1 : this.#ties.below(TIE_RANGE),
      sequence: this.#sequence++,
      label: options.label ?? "",
      run: task,
    });
  }

  /**
   * Moves time forward without running an event, as if the whole world had been suspended. The
   * events that fell due then run in their order, so a periodic task runs once for the whole time.
   */
  skip(durationMs: number): void {
    this.#nowMs += durationMs;
  }

  /** Ends the run with `error`. For promise callbacks, whose throws would not reach `run`. */
  fail(error: unknown): void {
    this.schedule(0, () => {
      throw error;
    });
  }

  /** Adds a line to the trace, with the time. */
  note(line: string): void {
    this.trace.add(`${this.#nowMs.toFixed(3)} ${line}`);
  }

  /** Runs the next event; false when there is none. */
  async step(): Promise<boolean> {
    if (!this.#runNext()) return false;
    await this.#settle();
    this.onEvent?.();
    return true;
  }

  #runNext(): boolean {
    const event = this.#events.pop();
    if (event === undefined) return false;
    this.#nowMs = Math.max(this.#nowMs, event.timeMs);
    this.#eventCount++;
    if (event.label !== "") this.note(event.label);
    event.run();
    return true;
  }

  /**
   * Runs events until `durationMs` have passed or the condition holds. Returns whether it holds.
   */
  async run(durationMs: number, isDone: () => boolean = () => false): Promise<boolean> {
    let isOver = false;
    this.schedule(durationMs, () => {
      isOver = true;
    });
    while (!isDone()) {
      if (isOver || !(await this.step())) return isDone();
    }
    return true;
  }

  /** Like `run`, for a world without promises; many times as fast. */
  runSynchronously(durationMs: number, isDone: () => boolean = () => false): boolean {
    let isOver = false;
    this.schedule(durationMs, () => {
      isOver = true;
    });
    while (!isDone()) {
      if (isOver || !this.#runNext()) return isDone();
      this.onEvent?.();
    }
    return true;
  }
}

/** Waits for all microtasks: Node runs a `nextTick` from a microtask only when none is left. */
async function afterMicrotasks(): Promise<void> {
  await Promise.resolve();
  await new Promise((resolve) => {
    nextTick(resolve);
  });
}
