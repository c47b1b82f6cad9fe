import { assert } from "@stratalog/base";

/** Which records must be processed in order: those of a partition, those of a key, or none. */
export type WorkOrder = "partition" | "key" | "none";

/** A "work": the handling of one record, from when it enters the window until it is done. */
export interface Work<Item> {
  readonly window: WorkWindow<Item>;
  readonly offset: number;
  readonly item: Item;
  /**
   * Works of one lane (one key, or the whole partition) run one after the other. Undefined for a
   * work that waits for no other.
   */
  readonly lane: string | undefined;
  /** The next work of its lane. */
  follower: Work<Item> | undefined;
  /** Where to continue when this work and all before it are done. */
  nextOffset: number;
  /** "waiting": for an earlier work of its lane. "suspended": until a retry. */
  state: "waiting" | "ready" | "running" | "suspended" | "done" | "dropped";
}

const WHOLE_PARTITION = "";

/**
 * A sliding window over the records of one partition that are being handled. Decides which may
 * start, and tracks up to which offset all are done.
 *
 * Invariants: `doneTo` never passes a record that is not done. At most one work of a lane is ready,
 * running or suspended. The window begins at the oldest work that is not done and holds at most
 * `limit` works.
 */
export class WorkWindow<Item> {
  readonly #order: WorkOrder;
  readonly #limit: number;
  readonly #onDropped: ((item: Item) => void) | undefined;
  readonly #onPassed: ((item: Item) => void) | undefined;
  /** The last work of each lane. */
  readonly #lanes = new Map<string, Work<Item>>();
  #works: Work<Item>[] = [];
  /** Index in `#works` of the oldest work that is not done. */
  #head = 0;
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
  /** Ready works that wait while it is paused. */
  readonly held: Work<Item>[] = [];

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

  /** Whether another work may be added. */
  get hasRoom(): boolean {
    return !this.#isClosed && this.#works.length - this.#head < this.#limit;
  }

  /** Whether every work is done or dropped. */
  get isIdle(): boolean {
    return this.#unfinished === 0;
  }

  /** Whether every record before an offset is done. */
  isDoneUpTo(offset: number): boolean {
    const oldest = this.#works[this.#head];
    return offset <= (oldest?.offset ?? this.#takenTo);
  }

  /** Adds a record; its work is "ready" unless it waits for another. */
  add(offset: number, key: string | undefined, item: Item): Work<Item> {
    assert(this.hasRoom, "a window takes no more than its limit");
    assert(offset >= this.#takenTo, () => `offset ${offset} was taken already`);
    const lane = this.#laneOf(key);
    const before = lane === undefined ? undefined : this.#lanes.get(lane);
    const work: Work<Item> = {
      window: this,
      offset,
      item,
      lane,
      follower: undefined,
      nextOffset: offset + 1,
      state: before === undefined ? "ready" : "waiting",
    };
    if (before !== undefined) before.follower = work;
    if (lane !== undefined) this.#lanes.set(lane, work);
    this.#works.push(work);
    this.#unfinished++;
    this.#takenTo = offset + 1;
    return work;
  }

  /** Notes that no record exists between the last one and `offset`: a batch may end in a gap. */
  skipTo(offset: number): void {
    if (offset <= this.#takenTo) return;
    this.#takenTo = offset;
    const last = this.#works.at(-1);
    if (last === undefined || this.#head === this.#works.length) this.#doneTo = offset;
    else last.nextOffset = offset;
  }

  start(work: Work<Item>): void {
    assert(work.state === "ready", () => `a work that is ${work.state} was started`);
    work.state = "running";
    this.#startedTo = Math.max(this.#startedTo, work.offset + 1);
  }

  /** Finishes a work. Returns the work that waited for it and is ready now. */
  finish(work: Work<Item>): Work<Item> | undefined {
    assert(work.state === "running", () => `a work that is ${work.state} was finished`);
    work.state = "done";
    this.#unfinished--;
    this.#advance();
    const { follower, lane } = work;
    if (lane !== undefined && this.#lanes.get(lane) === work) this.#lanes.delete(lane);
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

  /** Accepts no more works and drops all that are not running. */
  abandon(): void {
    this.#isClosed = true;
    this.#drop((work) => work.state !== "running");
  }

  #drop(isDropped: (work: Work<Item>) => boolean): void {
    for (const work of this.#works.slice(this.#head)) {
      const isOpen = work.state !== "done" && work.state !== "dropped";
      if (!isOpen || work.state === "running" || !isDropped(work)) continue;
      work.state = "dropped";
      this.#unfinished--;
      this.#onDropped?.(work.item);
    }
  }

  #laneOf(key: string | undefined): string | undefined {
    if (this.#order === "partition") return WHOLE_PARTITION;
    return this.#order === "key" ? key : undefined;
  }

  #advance(): void {
    for (;;) {
      const oldest = this.#works[this.#head];
      if (oldest?.state !== "done") break;
      this.#doneTo = oldest.nextOffset;
      this.#head++;
      this.#onPassed?.(oldest.item);
    }
    // Copies the rest of the array, so this runs only when half of it is done.
    if (this.#head * 2 < this.#works.length || this.#head === 0) return;
    this.#works = this.#works.slice(this.#head);
    this.#head = 0;
  }
}
