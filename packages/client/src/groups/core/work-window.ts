import { assert } from "@stratalog/base";

/** Which records must be processed in order: those of a partition, those of a key, or none. */
export type WorkOrder = "partition" | "key" | "none";

/** A "work": the handling of one record, from when it enters the window until it is done. */
export interface Work<Item> {
  readonly window: WorkWindow<Item>;
  readonly offset: number;
  /** It may be unset once the work is done. */
  item: Item;
  /** Works with the same key run one after the other. Undefined unless the order is by key. */
  readonly key: string | undefined;
  /** The work that waits for this one. */
  follower: Work<Item> | undefined;
  nextInWindow: Work<Item> | undefined;
  /** The next of its window's ready works, while this one is queued. */
  nextReady: Work<Item> | undefined;
  /** Its index among the scheduler's running works, while it runs. */
  slot: number;
  /** Where to continue when this work and all before it are done. */
  nextOffset: number;
  /** "waiting": for an earlier work. "suspended": until a retry. */
  state: "waiting" | "ready" | "running" | "suspended" | "done" | "dropped";
}

/**
 * A sliding window over the records of one partition that are being handled. Decides which may
 * start, and tracks up to which offset all are done.
 *
 * Invariants: `doneTo` never passes a record that is not done. Of the works that must run in order,
 * at most one is ready, running or suspended. The window begins at the oldest work that is not done
 * and holds at most `limit` works.
 *
 * A work that has left the window links to no other. Otherwise one that has reached V8's old
 * generation would keep every later record alive until the next full garbage collection.
 */
export class WorkWindow<Item> {
  readonly #order: WorkOrder;
  readonly #limit: number;
  readonly #onDropped: ((item: Item) => void) | undefined;
  readonly #onPassed: ((item: Item) => void) | undefined;
  readonly #newestByKey = new Map<string, Work<Item>>();
  #oldest: Work<Item> | undefined;
  #newest: Work<Item> | undefined;
  #size = 0;
  /** Every record below is done. */
  #doneTo: number;
  /** Every record below was added. */
  #takenTo: number;
  /** No record at or above has started. */
  #startedTo: number;
  #unfinished = 0;
  #isClosed = false;
  /** Whether the scheduler starts none of its works now. */
  isPaused = false;
  /** The queue of its ready works. Only the scheduler uses this field and the next three. */
  firstReady: Work<Item> | undefined;
  lastReady: Work<Item> | undefined;
  /** Whether it is in the line of windows that wait for their turn. */
  isInLine = false;
  nextInLine: WorkWindow<Item> | undefined;

  constructor(options: {
    readonly offset: number;
    readonly order: WorkOrder;
    readonly limit: number;
    /** Called once for each work that is dropped before it is done. */
    readonly onDropped?: (item: Item) => void;
    /** Called in order for each work that `doneTo` passes. */
    readonly onPassed?: ((item: Item) => void) | undefined;
  }) {
    this.#order = options.order;
    this.#limit = options.limit;
    this.#onDropped = options.onDropped;
    this.#onPassed = options.onPassed;
    this.#doneTo = options.offset;
    this.#takenTo = options.offset;
    this.#startedTo = options.offset;
  }

  /** Every record before this offset is done. */
  get doneTo(): number {
    return this.#doneTo;
  }

  /** Every record before this offset was added; reading continues here. */
  get takenTo(): number {
    return this.#takenTo;
  }

  /** No work at or after this offset was ever started. */
  get startedTo(): number {
    return this.#startedTo;
  }

  /** The number of works from the oldest that is not done. */
  get size(): number {
    return this.#size;
  }

  /** Whether another work may be added. */
  get hasRoom(): boolean {
    return !this.#isClosed && this.#size < this.#limit;
  }

  /** Whether every work is done or dropped. */
  get isIdle(): boolean {
    return this.#unfinished === 0;
  }

  /** Whether every record before an offset is done. */
  isDoneUpTo(offset: number): boolean {
    return offset <= (this.#oldest?.offset ?? this.#takenTo);
  }

  /** Adds a record; its work is "ready" unless it waits for another. */
  add(offset: number, recordKey: string | undefined, item: Item): Work<Item> {
    assert(this.hasRoom, "a window takes no more than its limit");
    assert(offset >= this.#takenTo, "an offset was taken twice");
    const key = this.#order === "key" ? recordKey : undefined;
    const before = this.#predecessorOf(key);
    const work: Work<Item> = {
      window: this,
      offset,
      item,
      key,
      follower: undefined,
      nextInWindow: undefined,
      nextReady: undefined,
      slot: 0,
      nextOffset: offset + 1,
      state: before === undefined ? "ready" : "waiting",
    };
    if (before !== undefined) before.follower = work;
    if (key !== undefined) this.#newestByKey.set(key, work);
    if (this.#newest === undefined) this.#oldest = work;
    else this.#newest.nextInWindow = work;
    this.#newest = work;
    this.#size++;
    this.#unfinished++;
    this.#takenTo = offset + 1;
    return work;
  }

  /** Notes that no record exists between the last one and `offset`: a batch may end in a gap. */
  skipTo(offset: number): void {
    if (offset <= this.#takenTo) return;
    this.#takenTo = offset;
    if (this.#newest === undefined) this.#doneTo = offset;
    else this.#newest.nextOffset = offset;
  }

  start(work: Work<Item>): void {
    assert(work.state === "ready", "a work was started that is not ready");
    work.state = "running";
    this.#startedTo = Math.max(this.#startedTo, work.offset + 1);
  }

  /** Finishes a work. Returns the work that waited for it and is ready now. */
  finish(work: Work<Item>): Work<Item> | undefined {
    assert(work.state === "running", "a work was finished that is not running");
    work.state = "done";
    this.#unfinished--;
    this.#advance();
    // A work may wait long behind a slow one, and its item would keep a whole batch in memory.
    const isWaiting = work.offset >= this.#doneTo;
    if (isWaiting && this.#onPassed === undefined) work.item = undefined as never;
    const { follower, key } = work;
    work.follower = undefined;
    if (key !== undefined && follower === undefined) this.#newestByKey.delete(key);
    if (follower === undefined || follower.state !== "waiting") return undefined;
    follower.state = "ready";
    return follower;
  }

  /**
   * Accepts no more works and drops those after the last started one. Earlier ones still run.
   * Otherwise `doneTo` would stop before them, and later records that are done would be handled
   * again.
   */
  close(): void {
    this.#isClosed = true;
    this.#drop((work) => work.offset >= this.#startedTo);
  }

  /** Like `close`, but a retry runs only if a later work is done or running. */
  closeAtGaps(): void {
    let lastOffset = -1;
    for (let work = this.#oldest; work !== undefined; work = work.nextInWindow) {
      if (work.state === "done" || work.state === "running") lastOffset = work.offset;
    }
    this.#isClosed = true;
    this.#drop((work) => work.offset > lastOffset);
  }

  /** Accepts no more works and drops all that are not running. */
  abandon(): void {
    this.#isClosed = true;
    this.#drop((work) => work.state !== "running");
  }

  #drop(isDropped: (work: Work<Item>) => boolean): void {
    for (let work = this.#oldest; work !== undefined; work = work.nextInWindow) {
      const isOpen = work.state !== "done" && work.state !== "dropped";
      if (!isOpen || work.state === "running" || !isDropped(work)) continue;
      work.state = "dropped";
      this.#unfinished--;
      this.#onDropped?.(work.item);
    }
  }

  /** The unfinished work that a new one has to wait for. */
  #predecessorOf(key: string | undefined): Work<Item> | undefined {
    if (this.#order === "partition") return this.#newest;
    return key === undefined ? undefined : this.#newestByKey.get(key);
  }

  #advance(): void {
    for (let work = this.#oldest; work?.state === "done"; work = this.#oldest) {
      this.#doneTo = work.nextOffset;
      this.#oldest = work.nextInWindow;
      work.nextInWindow = undefined;
      if (--this.#size === 0) this.#newest = undefined;
      this.#onPassed?.(work.item);
    }
  }
}
