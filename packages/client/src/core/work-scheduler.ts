import { assert } from "@stratalog/base";
import type { Work, WorkWindow } from "./work-window.ts";

/**
 * A "work" is one record to handle, and a "window" holds the works of one partition. This class
 * decides which works of all partitions start now: the ready ones, oldest first, at most
 * `concurrency` at a time.
 */
export class WorkScheduler<Item> {
  readonly #concurrency: number;
  #ready: Work<Item>[] = [];
  /** Index in `#ready` of the next work to take. */
  #head = 0;
  readonly #running = new Set<Work<Item>>();

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  /** The works that run. */
  get running(): ReadonlySet<Work<Item>> {
    return this.#running;
  }

  /** Queues a work if it is ready. */
  offer(work: Work<Item> | undefined): void {
    if (work?.state === "ready") this.#ready.push(work);
  }

  /** Starts the next work; undefined when none may be started now. */
  next(): Work<Item> | undefined {
    if (this.#running.size >= this.#concurrency) return undefined;
    const work = this.#takeReady();
    if (work === undefined) return undefined;
    work.window.start(work);
    this.#running.add(work);
    return work;
  }

  /** Finishes a work and queues its follower: the work that had to wait for it. */
  finish(work: Work<Item>): void {
    this.#freeSlot(work);
    this.offer(work.window.finish(work));
  }

  /** Sets a running work aside until `resume`, which frees its slot. Its followers keep waiting. */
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
    const wasRunning = this.#running.delete(work);
    assert(wasRunning, "a work ended that did not run");
  }

  /** The next ready work. Skips dropped works, and holds those of a paused window for `unpause`. */
  #takeReady(): Work<Item> | undefined {
    for (;;) {
      const work = this.#ready[this.#head];
      if (work === undefined) return undefined;
      this.#head++;
      if (this.#head * 2 >= this.#ready.length) {
        this.#ready = this.#ready.slice(this.#head);
        this.#head = 0;
      }
      if (work.state !== "ready") continue;
      if (!work.window.isPaused) return work;
      work.window.held.push(work);
    }
  }
}
