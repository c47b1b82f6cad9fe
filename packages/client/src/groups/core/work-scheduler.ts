import { assert } from "@stratalog/base";
import type { Work, WorkWindow } from "./work-window.ts";

/**
 * A "work" is one record to handle, and a "window" holds the works of one partition. This class
 * decides which works of all partitions start now: the ready ones, oldest first, at most
 * `concurrency` at a time. Every record passes through here, so the works themselves hold the
 * queue's links, and nothing is allocated or hashed.
 */
export class WorkScheduler<Item> {
  readonly #concurrency: number;
  #firstReady: Work<Item> | undefined;
  #lastReady: Work<Item> | undefined;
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
    return this.#running.length < this.#concurrency && this.#firstReady === undefined;
  }

  /** Queues a work if it is ready. */
  offer(work: Work<Item> | undefined): void {
    if (work?.state !== "ready") return;
    if (this.#lastReady === undefined) this.#firstReady = work;
    else this.#lastReady.nextReady = work;
    this.#lastReady = work;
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
    for (const work of window.held.splice(0)) this.offer(work);
  }

  #freeSlot(work: Work<Item>): void {
    assert(this.#running[work.slot] === work, "a work ended that did not run");
    const last = this.#running.pop();
    if (last === undefined || last === work) return;
    last.slot = work.slot;
    this.#running[last.slot] = last;
  }

  /** The next ready work. Skips dropped works, and holds those of a paused window for `unpause`. */
  #takeReady(): Work<Item> | undefined {
    for (;;) {
      const work = this.#firstReady;
      if (work === undefined) return undefined;
      this.#firstReady = work.nextReady;
      work.nextReady = undefined;
      if (work === this.#lastReady) this.#lastReady = undefined;
      if (work.state !== "ready") continue;
      if (!work.window.isPaused) return work;
      work.window.held.push(work);
    }
  }
}
