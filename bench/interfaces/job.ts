import type { Stratalog } from "@stratalog/client";
import type { connect as connectOverHttp } from "@stratalog/client/fetch";
import type { Kafka } from "kafkajs";
import type { Workload } from "./workload.ts";

/** The ways to one broker. */
export interface Interfaces {
  readonly log: Stratalog;
  readonly web: ReturnType<typeof connectOverHttp>;
  readonly kafka: Kafka;
  /** Runs a command, and resolves with the number of lines that it has printed. */
  readonly strata: (...words: string[]) => Promise<number>;
  /** The flags that make an import read from this broker, and write to another. */
  readonly importFlags: readonly string[];
  readonly archiveUrl: string;
}

/** One row of the table. */
export interface Job {
  readonly name: string;
  /** Work that is not measured. */
  readonly prepare?: (interfaces: Interfaces, workload: Workload) => Promise<unknown>;
  /** Resolves with the number of records or entities that it has done. */
  readonly run: (interfaces: Interfaces, workload: Workload) => Promise<number>;
}

const BATCH_RECORDS = 500;

/** Awaits one call for each 500 items, and resolves with their number. */
export async function inBatches<Item>(
  items: readonly Item[],
  send: (batch: Item[]) => Promise<unknown>,
): Promise<number> {
  for (let from = 0; from < items.length; from += BATCH_RECORDS) {
    await send(items.slice(from, from + BATCH_RECORDS));
  }
  return items.length;
}

/** Counts what a reader delivers, and settles `reached` at the total. */
export class Countdown {
  readonly reached: Promise<number>;
  #count = 0;
  #resolve: (count: number) => void = () => {};
  readonly #total: number;

  constructor(total: number) {
    this.#total = total;
    this.reached = new Promise((resolve) => (this.#resolve = resolve));
  }

  add(count = 1): void {
    this.#count += count;
    if (this.#count >= this.#total) this.#resolve(this.#count);
  }

  /** Rejects if the reader fails first. */
  async during(reading: Promise<unknown>): Promise<number> {
    await Promise.race([this.reached, reading]);
    return this.#count;
  }
}
