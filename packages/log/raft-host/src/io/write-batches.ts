import { assert } from "@stratalog/base";
import type { Message } from "raft-ts";
import type { GroupWrite, GroupLogStorage } from "../ports/log-storage.ts";
import type { HostedGroup } from "./hosted-group.ts";

/** Messages of one group that are held back until a batch is durable. */
export interface DurableWork {
  readonly group: HostedGroup;
  readonly responses: readonly Message[];
  /** False for hints, and for messages that only waited for the group's earlier writes. */
  readonly isWrite: boolean;
}

/**
 * Joins the writes of a host's Raft groups into batches, and holds each group's responses back
 * until its batch is durable. Several batches may be in flight; they complete in order.
 */
export class WriteBatches {
  readonly #storage: GroupLogStorage;
  readonly #onDurable: () => void;
  /** The next batch: its writes, and in `#works` the responses that wait for them. */
  #writes: GroupWrite[] = [];
  #works: DurableWork[] = [];
  readonly #inFlight: DurableWork[][] = [];
  /** The work of completed batches, until `takeDurable`. */
  #durable: DurableWork[] = [];
  #waiters: { readonly isDone: () => boolean; readonly resolve: () => void }[] = [];

  constructor(storage: GroupLogStorage, onDurable: () => void) {
    this.#storage = storage;
    this.#onDurable = onDurable;
  }

  /** Adds a group's write to the next batch. */
  add(group: HostedGroup, write: GroupWrite, responses: readonly Message[]): void {
    this.#writes.push(write);
    this.#works.push({ group, responses, isWrite: true });
  }

  /** Adds a write that its group does not wait for. */
  addHint(group: HostedGroup, write: GroupWrite): void {
    this.#writes.push(write);
    this.#works.push({ group, responses: [], isWrite: false });
  }

  /** Delays messages until the group's writes in flight are durable. */
  follow(group: HostedGroup, responses: readonly Message[]): void {
    // Batches complete in order, so waiting for the last one covers every write of this group. With
    // no batch in flight, the messages may leave at once.
    const last = this.#inFlight[this.#inFlight.length - 1] ?? this.#durable;
    last.push({ group, responses, isWrite: false });
    if (last === this.#durable) this.#onDurable();
  }

  /** Hands the batch to the storage. */
  write(): void {
    if (this.#writes.length === 0) return;
    const [writes, works] = [this.#writes, this.#works];
    this.#writes = [];
    this.#works = [];
    this.#inFlight.push(works);
    this.#storage.write(writes, () => {
      const first = this.#inFlight.shift();
      assert(first === works, "storage completed writes out of order");
      this.#durable.push(...works);
      this.#onDurable();
      this.#wake();
    });
  }

  /** Whether `takeDurable` has anything to return. */
  get hasDurable(): boolean {
    return this.#durable.length > 0;
  }

  /** The work whose batches became durable since the last call. */
  takeDurable(): readonly DurableWork[] {
    const durable = this.#durable;
    this.#durable = [];
    return durable;
  }

  /** Stops waiting for the batches in flight, after a stopping storage has abandoned them. */
  giveUp(): void {
    this.#inFlight.length = 0;
    this.#wake();
  }

  /** Resolves when no write is in flight. */
  whenIdle(): Promise<void> {
    return this.#when(() => this.#inFlight.length === 0);
  }

  /** Resolves when no write of the group is in flight. */
  whenDone(group: HostedGroup): Promise<void> {
    return this.#when(() => !this.#inFlight.some((works) => works.some((w) => w.group === group)));
  }

  #when(isDone: () => boolean): Promise<void> {
    if (isDone()) return Promise.resolve();
    return new Promise((resolve) => {
      this.#waiters.push({ isDone, resolve });
    });
  }

  #wake(): void {
    if (this.#waiters.length === 0) return;
    const done = this.#waiters.filter(({ isDone }) => isDone());
    this.#waiters = this.#waiters.filter((waiter) => !done.includes(waiter));
    for (const { resolve } of done) resolve();
  }
}
