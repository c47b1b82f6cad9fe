import { assert } from "@stratalog/base";
import type { Work, WorkWindow } from "./work-window.ts";

/**
 * A "work" is one record to handle, and a "window" holds the works of one partition. This class
 * decides which works of all partitions start now, at most `concurrency` at a time. The windows
 * take turns, so that none waits for another's backlog, and each starts its oldest ready work.
 * Every record passes through here, so works and windows hold the links, and nothing is allocated
 * or hashed.
 */
export class WorkScheduler<Item> {
  readonly #concurrency: number;
  #firstInLine: WorkWindow<Item> | undefined;
  #lastInLine: WorkWindow<Item> | undefined;
  readonly #running: Work<Item>[] = [];

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  /** The works that run, in no order. */
  get running(): readonly Work<Item>[] {
    return this.#running;
  }

  /** Whether another work could start, but none is ready. */
  get isStarved(): boolean {
    return this.#running.length < this.#concurrency && this.#firstInLine === undefined;
  }

  /** Whether that would be so if there were only the works that `counts` selects. */
  isStarvedWithOnly(counts: (work: Work<Item>) => boolean): boolean {
    for (let window = this.#firstInLine; window !== undefined; window = window.nextInLine) {
      if (window.firstReady !== undefined && counts(window.firstReady)) return false;
    }
    return this.#running.filter(counts).length < this.#concurrency;
  }

  /** Queues a work if it is ready. */
  offer(work: Work<Item> | undefined): void {
    if (work?.state !== "ready") return;
    const { window } = work;
    if (window.lastReady === undefined) window.firstReady = work;
    else window.lastReady.nextReady = work;
    window.lastReady = work;
    this.#lineUp(window);
  }

  /** Starts the next work; undefined when none may be started now. */
  next(): Work<Item> | undefined {
    if (this.#running.length >= this.#concurrency) return undefined;
    const work = this.#takeReady();
    if (work === undefined) return undefined;
    work.window.start(work);
    work.slot = this.#running.length;
    this.#running.push(work);
    return work;
  }

  /** Finishes a work and queues its follower: the work that had to wait for it. */
  finish(work: Work<Item>): void {
    this.#freeSlot(work);
    this.offer(work.window.finish(work));
  }

  /** Suspends a running work until `resume`, and frees its slot. Its followers keep waiting. */
  suspend(work: Work<Item>): void {
    this.#freeSlot(work);
    work.state = "suspended";
  }

  /** Queues a suspended work again. */
  resume(work: Work<Item>): void {
    if (work.state !== "suspended") return;
    work.state = "ready";
    this.offer(work);
  }

  /** Ends a work that is not done, because its partition was revoked or the run ended. */
  discard(work: Work<Item>): void {
    this.#freeSlot(work);
    // `abandon` drops no running work, so this one must leave that state first.
    work.state = "suspended";
    work.window.abandon();
  }

  /** Starts no work of a window until `unpause`. */
  pause(window: WorkWindow<Item>): void {
    window.isPaused = true;
  }

  unpause(window: WorkWindow<Item>): void {
    window.isPaused = false;
    this.#lineUp(window);
  }

  #freeSlot(work: Work<Item>): void {
    assert(this.#running[work.slot] === work, "a work ended that did not run");
    const last = this.#running.pop();
    if (last === undefined || last === work) return;
    last.slot = work.slot;
    this.#running[last.slot] = last;
  }

  #lineUp(window: WorkWindow<Item>): void {
    if (window.isInLine || window.isPaused || window.firstReady === undefined) return;
    window.isInLine = true;
    if (this.#lastInLine === undefined) this.#firstInLine = window;
    else this.#lastInLine.nextInLine = window;
    this.#lastInLine = window;
  }

  /** The next ready work. Skips dropped works, and a paused window leaves the line until `unpause`. */
  #takeReady(): Work<Item> | undefined {
    for (let window; (window = this.#firstInLine) !== undefined;) {
      this.#firstInLine = window.nextInLine;
      if (window === this.#lastInLine) this.#lastInLine = undefined;
      window.nextInLine = undefined;
      window.isInLine = false;
      const work = window.firstReady;
      if (work === undefined || window.isPaused) continue;
      window.firstReady = work.nextReady;
      work.nextReady = undefined;
      if (work === window.lastReady) window.lastReady = undefined;
      this.#lineUp(window);
      if (work.state === "ready") return work;
    }
    return undefined;
  }
}
