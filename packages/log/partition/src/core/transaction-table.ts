import { laterRelease } from "@stratalog/base";
import { baseOffsetOf, belongsToTransaction, producerIdOf } from "@stratalog/record-batch";
import { AbortedRanges } from "./aborted-ranges.ts";
import type { Chunks } from "./partition-snapshot.ts";
import type { TransactionBegin } from "./transaction-begin.ts";
import type { TransactionEnd } from "./transaction-end.ts";
import { decodeTriples, encodeTriples } from "./triples.ts";

/** Where and in which epoch a producer's transaction began in a partition. */
export interface TransactionStart {
  readonly producerId: number;
  readonly epoch: number;
  readonly firstOffset: number;
  /** Known once the batch is applied, if a begin command came before it. */
  readonly number?: number;
}

/** A begin command, and the offset at which it expects its batch. */
export interface PlacedBegin extends TransactionBegin {
  readonly firstOffset: number;
}

const OPEN_CHUNK = "open";
const NUMBERS_CHUNK = "numbers";
const PAGE_CHUNK = /^aborted-(\d+)$/;

/**
 * The open and the aborted transactions of a partition. A producer's first batch opens its
 * transaction, and a command ends it. A leader also knows those that it has only proposed to open.
 */
export class TransactionTable {
  readonly aborted = new AbortedRanges();
  /** In the order of their first offsets. */
  readonly #open = new Map<number, TransactionStart>();
  readonly #proposed = new Map<number, TransactionStart>();
  #oldest: TransactionStart | undefined;
  /** The last begin command, until a batch opens a transaction. */
  #begin: PlacedBegin | undefined;
  #isUsed = false;

  /** The transactions whose first batch is applied, by producer. */
  get open(): ReadonlyMap<number, TransactionStart> {
    return this.#open;
  }

  get oldest(): TransactionStart | undefined {
    return this.#oldest;
  }

  /** Open transactions, proposed ones included. */
  get size(): number {
    return this.#open.size + this.#proposed.size;
  }

  /** A producer's open transaction, also if it is only proposed. */
  find(producerId: number): TransactionStart | undefined {
    return this.#open.get(producerId) ?? this.#proposed.get(producerId);
  }

  /** Whether a batch of the log belongs to a transaction that is known to be aborted. */
  isAborted(bytes: Uint8Array, position = 0): boolean {
    return (
      belongsToTransaction(bytes, position) &&
      this.aborted.has(producerIdOf(bytes, position), baseOffsetOf(bytes, position))
    );
  }

  propose(start: TransactionStart): void {
    if (this.find(start.producerId) === undefined) this.#proposed.set(start.producerId, start);
  }

  dropProposed(): void {
    this.#proposed.clear();
  }

  applyBegin(begin: PlacedBegin): void {
    this.#isUsed = true;
    this.#begin = begin;
  }

  applyBatch(batch: TransactionStart): void {
    if (this.#open.has(batch.producerId)) return;
    const begin = this.#begin;
    const isBegun =
      begin?.producerId === batch.producerId && begin.firstOffset === batch.firstOffset;
    const start = isBegun ? { ...batch, number: begin.number } : batch;
    this.#begin = undefined;
    this.#isUsed = true;
    this.#proposed.delete(start.producerId);
    this.#open.set(start.producerId, start);
    this.#oldest ??= start;
  }

  /** `endOffset` is where the log ends at the command. */
  applyEnd({ producerId, firstOffset, outcome }: TransactionEnd, endOffset: number): void {
    this.#isUsed = true;
    this.#open.delete(producerId);
    if (this.#oldest?.producerId === producerId) [this.#oldest] = this.#open.values();
    if (outcome === "aborted") this.aborted.add([producerId, firstOffset, endOffset]);
  }

  /** Undefined until the partition's first transaction. */
  save(): Chunks | undefined {
    if (!this.#isUsed) return undefined;
    const open = [...this.#open.values()].map(
      ({ producerId, epoch, firstOffset }) => [producerId, epoch, firstOffset] as const,
    );
    const numbers = [...this.#open.values(), this.#begin].flatMap((one) =>
      one?.number === undefined ? [] : [[one.producerId, one.number, one.firstOffset] as const],
    );
    return new Map([
      [OPEN_CHUNK, encodeTriples(open)],
      ...(numbers.length === 0 ? [] : [[NUMBERS_CHUNK, encodeTriples(numbers)] as const]),
      ...this.aborted.save().map(([number, page]) => [`aborted-${number}`, page] as const),
    ]);
  }

  restore(chunks: Chunks | undefined): void {
    this.#open.clear();
    this.#proposed.clear();
    this.#oldest = undefined;
    this.#begin = undefined;
    this.#isUsed = chunks !== undefined;
    const pages: [number, Uint8Array][] = [];
    for (const [name, chunk] of chunks ?? []) {
      const [, page] = PAGE_CHUNK.exec(name) ?? [];
      if (page !== undefined) pages.push([Number(page), chunk]);
      else if (name !== OPEN_CHUNK && name !== NUMBERS_CHUNK) {
        throw laterRelease(`the transactions' chunk ${name}`);
      }
    }
    this.aborted.restore(pages);
    const open = decodeTriples(chunks?.get(OPEN_CHUNK) ?? new Uint8Array(0));
    for (const [producerId, epoch, firstOffset] of open) {
      this.applyBatch({ producerId, epoch, firstOffset });
    }
    const numbers = decodeTriples(chunks?.get(NUMBERS_CHUNK) ?? new Uint8Array(0));
    for (const [producerId, number, firstOffset] of numbers) {
      const start = this.#open.get(producerId);
      if (start?.firstOffset === firstOffset) this.#open.set(producerId, { ...start, number });
      else this.#begin = { producerId, number, firstOffset };
    }
  }
}
