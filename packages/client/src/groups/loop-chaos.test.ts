// Loops over records, loops over batches and runs, one after the other over one consumer, each left
// at a random moment, with pauses and commits in between. No record may be skipped, and none that
// is done may be delivered again.
import { SeededRandom } from "@stratalog/base";
import { testSeeds } from "@stratalog/base/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { delay, FakeOrders, useSteppedTime } from "../testing/index.ts";
import type { Consumer } from "../api/consumer.ts";

const PER_PARTITION = 60;

let orders: FakeOrders;

beforeEach(useSteppedTime);

beforeEach(async () => {
  orders = await FakeOrders.start();
});

afterEach(() => orders.stop());

interface Place {
  readonly partition: number;
  readonly position: number;
}

/** The records that the consumer has delivered, and those that are done. */
class Ledger {
  readonly faults: string[] = [];
  readonly #seenTo = [0, 0, 0, 0];
  readonly #doneTo = [0, 0, 0, 0];

  see({ partition, position }: Place): void {
    const [seenTo, doneTo] = [this.#seenTo[partition]!, this.#doneTo[partition]!];
    if (position > seenTo) this.faults.push(`${partition}: ${position} after ${seenTo - 1}`);
    if (position < doneTo) this.faults.push(`${partition}: ${position} again`);
    this.#seenTo[partition] = Math.max(seenTo, position + 1);
  }

  finish({ partition, position }: Place): void {
    this.#doneTo[partition] = Math.max(this.#doneTo[partition] ?? 0, position + 1);
  }

  get isThrough(): boolean {
    return this.#doneTo.every((doneTo) => doneTo === PER_PARTITION);
  }

  /** Whether this is the last record. */
  isLast({ partition, position }: Place): boolean {
    const rest = this.#doneTo.filter((doneTo, at) => at !== partition && doneTo < PER_PARTITION);
    return rest.length === 0 && position === PER_PARTITION - 1;
  }
}

class Reader {
  readonly ledger = new Ledger();
  readonly #consumer: Consumer;
  readonly #random: SeededRandom;

  constructor(consumer: Consumer, random: SeededRandom) {
    this.#consumer = consumer;
    this.#random = random;
  }

  async records(): Promise<void> {
    let last: Place | undefined;
    for await (const record of this.#consumer) {
      if (last !== undefined) this.ledger.finish(last);
      last = record;
      if (await this.#handle(record)) return;
    }
  }

  async batches(): Promise<void> {
    let last: Place | undefined;
    for await (const batch of this.#consumer.batches()) {
      if (last !== undefined) this.ledger.finish(last);
      for (const record of batch) {
        last = record;
        if (await this.#handle(record)) return;
      }
    }
  }

  async run(): Promise<void> {
    const end = new AbortController();
    const handler = async (record: Place): Promise<void> => {
      this.ledger.see(record);
      await this.#disturb();
      const isEnough = this.ledger.isLast(record) || this.#random.below(20) === 0;
      this.ledger.finish(record);
      if (isEnough) end.abort();
    };
    const readAhead = 1 + this.#random.below(20);
    const running = this.#consumer.run({ concurrency: 3, readAhead, signal: end.signal, handler });
    await expect(running).rejects.toMatchObject({ code: "ABORTED" });
  }

  /** Returns whether to leave the loop. */
  async #handle(record: ConsumedRecord): Promise<boolean> {
    this.ledger.see(record);
    await this.#disturb();
    const isLast = this.ledger.isLast(record);
    const dice = isLast ? 0 : this.#random.below(20);
    if (dice === 0) this.#consumer.pass();
    if (dice === 1) await this.#consumer.commit();
    if (dice === 2) await this.#consumer.commit(record);
    if (dice < 3) this.ledger.finish(record);
    return isLast || this.#random.below(15) === 0;
  }

  async #disturb(): Promise<void> {
    const dice = this.#random.below(20);
    if (dice > 2) return;
    if (dice === 0) await delay(this.#random.below(4));
    const some = this.#consumer.assignment.filter(() => this.#random.below(2) === 0);
    this.#consumer.pause(some);
    if (dice === 1) this.#consumer.resume();
    else setTimeout(() => this.#consumer.resume(), this.#random.below(10));
  }
}

test.each(testSeeds(8))("seed %i: everything comes, in order", async (seed) => {
  const random = new SeededRandom(seed);
  const producer = orders.log.producer({ maxBatchBytes: 300 + random.below(700) });
  for (let n = 0; n < 4 * PER_PARTITION; n++) {
    await producer.enqueue({ topic: "orders", partition: n % 4, value: "order" });
  }
  await producer.close();
  const reader = new Reader(orders.member(), random);
  const { ledger } = reader;
  while (!ledger.isThrough && ledger.faults.length === 0) {
    const dice = random.below(3);
    if (dice === 0) await reader.records();
    else if (dice === 1) await reader.batches();
    else await reader.run();
  }
  expect(ledger.faults).toEqual([]);
});
