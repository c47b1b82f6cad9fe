import { type Random, sleep, type Timers } from "@stratalog/base";
import { joinParts } from "../io/join-parts.ts";
import { listAll } from "../io/list-all.ts";
import {
  type ByteRange,
  type ListedObject,
  type ListingOptions,
  listingLimit,
  type ObjectStore,
} from "../ports/object-store.ts";
import { StoreFailure } from "../ports/store-failure.ts";

/** What a store may do to a call. */
export const STORE_FAULTS = [
  /** The call takes up to `slowMs` longer. */
  "slow",
  /** The call fails at once, without effect. */
  "down",
  /** The call fails at its deadline, without effect. */
  "hang",
  /** A `put` or `delete` takes effect and fails. */
  "lost-answer",
  /** A `put` fails at its deadline, and takes effect up to `lateMs` after that. */
  "late-put",
  /** The object of a `put` can be read, and is missing from listings for up to `lateListingMs`. */
  "late-listing",
  /** One bit is wrong in what a `get` returns. The stored object is whole. */
  "bit-flip",
] as const;

/** One of {@link STORE_FAULTS}. */
export type StoreFault = (typeof STORE_FAULTS)[number];

/** The ports of a {@link FlakyObjectStore}, and how long its faults last. */
export interface FlakyStoreOptions {
  readonly timers: Timers;
  readonly random: Random;
  /** The most that a call takes without a fault; by default 0, which needs no timer. */
  readonly latencyMs?: number;
  /** By default 5 seconds. */
  readonly slowMs?: number;
  /** By default 30 seconds. */
  readonly deadlineMs?: number;
  /** By default 5 minutes. */
  readonly lateMs?: number;
  /** By default 10 seconds. */
  readonly lateListingMs?: number;
}

/** A store that misbehaves, repeatably for one seed. It has no fault until one is set. */
export class FlakyObjectStore implements ObjectStore {
  readonly url: string;
  /** How often each fault has struck. */
  readonly struck = new Map<StoreFault, number>();
  readonly #inner: ObjectStore;
  readonly #options: FlakyStoreOptions;
  readonly #chances = new Map<StoreFault, number>();
  readonly #unlisted = new Set<string>();

  constructor(inner: ObjectStore, options: FlakyStoreOptions) {
    this.url = inner.url;
    this.#inner = inner;
    this.#options = options;
  }

  /** From now on the fault strikes this share of the calls that it applies to: 1 all, 0 none. */
  set(fault: StoreFault, chance = 1): void {
    this.#chances.set(fault, chance);
  }

  /** Gives every fault this chance. */
  setAll(chance: number): void {
    for (const fault of STORE_FAULTS) this.set(fault, chance);
  }

  /** Ends all faults and lists everything. Late puts that are under way still arrive. */
  heal(): void {
    this.#chances.clear();
    this.#unlisted.clear();
  }

  async put(name: string, parts: readonly Uint8Array[], signal?: AbortSignal): Promise<void> {
    const bytes = joinParts(parts);
    await this.#travel(signal);
    if (this.#strikes("late-put")) {
      const delayMs = this.#deadlineMs + this.#upTo(this.#options.lateMs ?? 300_000);
      // The caller has had its answer, so a failure of the late write goes nowhere.
      this.#options.timers.after(delayMs, () => void this.#store(name, bytes).catch(() => {}));
      await this.#hang(signal);
    }
    await this.#store(name, bytes);
    this.#maybeLoseAnswer();
  }

  async get(
    name: string,
    range?: ByteRange,
    signal?: AbortSignal,
  ): Promise<Uint8Array | undefined> {
    await this.#travel(signal);
    const bytes = await this.#inner.get(name, range, signal);
    if (bytes === undefined || bytes.length === 0 || !this.#strikes("bit-flip")) return bytes;
    const { random } = this.#options;
    const position = random.below(bytes.length);
    bytes[position] = (bytes[position] ?? 0) ^ (1 << random.below(8));
    return bytes;
  }

  async list(
    prefix: string,
    options?: ListingOptions,
    signal?: AbortSignal,
  ): Promise<readonly ListedObject[]> {
    await this.#travel(signal);
    if (this.#unlisted.size === 0) return this.#inner.list(prefix, options, signal);
    // A short page means the end, so others take the places of hidden objects.
    const page: ListedObject[] = [];
    for await (const object of listAll(this.#inner, prefix, { after: options?.after ?? "" })) {
      if (page.length >= listingLimit(options)) break;
      if (!this.#unlisted.has(object.name)) page.push(object);
    }
    return page;
  }

  async delete(name: string, signal?: AbortSignal): Promise<void> {
    await this.#travel(signal);
    await this.#inner.delete(name, signal);
    this.#maybeLoseAnswer();
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  async #store(name: string, bytes: Uint8Array): Promise<void> {
    const listsLate =
      this.#strikes("late-listing") &&
      (await this.#inner.get(name, { start: 0, length: 1 })) === undefined;
    if (listsLate) {
      this.#unlisted.add(name);
      const delayMs = this.#upTo(this.#options.lateListingMs ?? 10_000);
      this.#options.timers.after(delayMs, () => this.#unlisted.delete(name));
    }
    await this.#inner.put(name, [bytes]);
  }

  /** The way to the store, on which every kind of call can fail. */
  async #travel(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    const { timers, latencyMs = 0, slowMs = 5000 } = this.#options;
    const delayMs = this.#upTo(latencyMs) + (this.#strikes("slow") ? this.#upTo(slowMs) : 0);
    if (delayMs > 0) await sleep(timers, delayMs, signal);
    if (this.#strikes("down")) {
      throw new StoreFailure("unreachable", `${this.url} cannot be reached: it is down.`);
    }
    if (this.#strikes("hang")) await this.#hang(signal);
  }

  async #hang(signal: AbortSignal | undefined): Promise<never> {
    await sleep(this.#options.timers, this.#deadlineMs, signal);
    throw new StoreFailure("slow", `${this.url} did not answer within ${this.#deadlineMs} ms.`);
  }

  #maybeLoseAnswer(): void {
    if (!this.#strikes("lost-answer")) return;
    throw new StoreFailure("unreachable", `The connection to ${this.url} broke.`);
  }

  #strikes(fault: StoreFault): boolean {
    const chance = this.#chances.get(fault) ?? 0;
    if (chance === 0 || this.#options.random.fraction() >= chance) return false;
    this.struck.set(fault, (this.struck.get(fault) ?? 0) + 1);
    return true;
  }

  #upTo(maxMs: number): number {
    return maxMs === 0 ? 0 : 1 + this.#options.random.below(maxMs);
  }

  get #deadlineMs(): number {
    return this.#options.deadlineMs ?? 30_000;
  }
}
