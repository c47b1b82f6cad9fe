import { ByteBudget, type Timers } from "@stratalog/base";
import { unavailable } from "../core/problem.ts";

/** What a request in progress costs besides its records: its connection, headers and promises. */
export const REQUEST_BYTES = 64 * 1024;
/** Readers leave the rest to writers, so that a crowd of them cannot stop the writes. */
const READERS_SHARE = 3 / 4;
/** Reads that wait for room take memory too, and must not take the writers' either. */
const WAITING_SHARE = 1 / 8;
/** The part for callers that the brokers have not accepted yet. */
const UNCHECKED_SHARE = 1 / 8;
/** Memory that no request needs is kept only while less than this part of the budget is in use. */
const SPARE_SHARE = 1 / 2;
/** Room for readers comes and goes within milliseconds, so a short wait avoids most refusals. */
const ROOM_WAIT_MS = 2_000;

/** The memory that all requests of a gateway share. */
export class MemoryBudget {
  readonly spare: SpareMemory;
  readonly #all: ByteBudget;
  readonly #readers: ByteBudget;
  readonly #unchecked: ByteBudget;
  readonly #timers: Timers;

  constructor(limitBytes: number, timers: Timers) {
    this.#all = new ByteBudget(limitBytes);
    this.#readers = new ByteBudget(limitBytes * READERS_SHARE);
    this.#unchecked = new ByteBudget(limitBytes * UNCHECKED_SHARE);
    this.#timers = timers;
    this.spare = new SpareMemory(this.#all);
  }

  get usedBytes(): number {
    return this.#all.usedBytes;
  }

  /** Holds a request's memory while the brokers check its caller. Throws if there is no room. */
  async whileUnchecked(bytes: number, check: () => Promise<void>): Promise<void> {
    if (this.#unchecked.isExhausted) {
      throw unavailable(
        "too many requests wait for the brokers to accept their callers: try again",
      );
    }
    const budgets = [this.#all, this.#unchecked];
    for (const budget of budgets) budget.take(bytes);
    this.spare.makeRoom();
    try {
      await check();
    } finally {
      for (const budget of budgets) budget.release(bytes);
    }
  }

  /** Admits a request of an accepted caller. Throws if the budget is used up. */
  lease(kind: "read" | "write"): MemoryLease {
    const readersMaxBytes = this.#all.limitBytes * (READERS_SHARE + WAITING_SHARE);
    if (kind === "read" && this.#readers.usedBytes >= readersMaxBytes) throw outOfMemory();
    const lease = new MemoryLease(
      this.#all,
      kind === "read" ? this.#readers : undefined,
      this.spare,
      this.#timers,
    );
    lease.growTo(0);
    return lease;
  }
}

/** Something that saves work, and can be dropped at any time. */
interface SpareHolder {
  readonly sizeBytes: number;
  /** Frees the memory, and removes the holder. */
  readonly drop: () => void;
}

/** The unused part of the budget. Its holders give way to requests, so they cause no refusal. */
export class SpareMemory {
  usedBytes = 0;
  readonly #requests: ByteBudget;
  readonly #holders = new Set<SpareHolder>();

  constructor(requests: ByteBudget) {
    this.#requests = requests;
  }

  /** Counts a holder, and drops it at once if there is no room. */
  add(holder: SpareHolder): void {
    this.#holders.add(holder);
    this.usedBytes += holder.sizeBytes;
    this.makeRoom();
  }

  remove(holder: SpareHolder): void {
    if (this.#holders.delete(holder)) this.usedBytes -= holder.sizeBytes;
  }

  /** Drops the oldest holders until the others fit beside the requests. */
  makeRoom(): void {
    const roomBytes = this.#requests.limitBytes * SPARE_SHARE - this.#requests.usedBytes;
    for (const holder of this.#holders) {
      if (this.usedBytes <= roomBytes) return;
      holder.drop();
    }
  }
}

/** One request's part of the budget. Its sizes are in addition to `REQUEST_BYTES`. */
export class MemoryLease {
  readonly #all: ByteBudget;
  readonly #readers: ByteBudget | undefined;
  readonly #spare: SpareMemory;
  readonly #timers: Timers;
  #heldBytes = 0;
  #isReleased = false;

  constructor(
    all: ByteBudget,
    readers: ByteBudget | undefined,
    spare: SpareMemory,
    timers: Timers,
  ) {
    this.#all = all;
    this.#readers = readers;
    this.#spare = spare;
    this.#timers = timers;
  }

  /** The size of the whole budget. */
  get budgetBytes(): number {
    return this.#all.limitBytes;
  }

  /** Counts memory that is in use already, whether there is room or not. */
  resize(bytes: number): void {
    if (!this.#isReleased) this.#hold(REQUEST_BYTES + bytes);
  }

  /** Like `resize`, but in addition to what the lease holds. */
  add(bytes: number): void {
    if (!this.#isReleased) this.#hold(this.#heldBytes + bytes);
  }

  /** Takes more memory. Throws if the budget is used up. */
  growTo(bytes: number): void {
    if (this.#all.isExhausted) throw outOfMemory();
    this.resize(bytes);
  }

  /** Takes memory for a reader once readers have room. Rejects if that does not happen soon. */
  async awaitRoom(bytes: number): Promise<void> {
    const readers = this.#readers;
    if (readers?.isExhausted !== true) return this.growTo(bytes);
    await new Promise<void>((resolve, reject) => {
      const timer = this.#timers.after(ROOM_WAIT_MS, () => {
        forget();
        reject(outOfMemory());
      });
      // The room is taken at once, or every waiting reader would find it.
      const forget = readers.onRoom(() => {
        timer.cancel();
        this.resize(bytes);
        resolve();
      });
    });
  }

  release(): void {
    this.#isReleased = true;
    this.#hold(0);
  }

  #hold(bytes: number): void {
    const change = bytes - this.#heldBytes;
    this.#heldBytes = bytes;
    if (change >= 0) {
      this.#all.take(change);
      this.#readers?.take(change);
      this.#spare.makeRoom();
    } else {
      this.#all.release(-change);
      this.#readers?.release(-change);
    }
  }
}

function outOfMemory(): Error {
  return unavailable("the gateway's memory budget is used up: try again, or raise its --memory");
}
