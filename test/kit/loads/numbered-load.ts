import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import type { Consumer, Producer, Stratalog } from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";

const TICK_MS = 25;
const VALUE_BYTES = 100;
const FILL_RECORDS = 1_000;

export interface NumberedLoadOptions {
  readonly topic: string;
  readonly partitionCount: number;
  readonly recordsPerSecond: number;
}

/** The record that belongs at an offset. */
export function valueAt(partition: number, offset: number): string {
  return `${partition}/${offset}`.padEnd(VALUE_BYTES, ".");
}

/**
 * One producer at an even rate, and one member of a group. The producer is alone on its topic and
 * gives no record up, so its n-th record of a partition belongs at offset n. A record that is lost,
 * doubled or out of order therefore shows at once, without a list of all records.
 */
export class NumberedLoad {
  readonly options: NumberedLoadOptions;
  /** By partition. */
  readonly sentCounts: number[];
  /** Records that the group got again. */
  repeatedCount = 0;
  readonly #client: Stratalog;
  readonly #producer: Producer;
  readonly #consumer: Consumer;
  readonly #readCounts: number[];
  readonly #answers: { readonly atMs: number; readonly count: number }[] = [];
  #unansweredCount = 0;
  #isSending = false;
  #failure: unknown;

  constructor(client: Stratalog, options: NumberedLoadOptions) {
    this.options = options;
    this.sentCounts = Array.from({ length: options.partitionCount }, () => 0);
    this.#readCounts = [...this.sentCounts];
    this.#client = client;
    this.#producer = client.producer();
    this.#consumer = client.consumer({
      group: "checker",
      topics: [options.topic],
      fromBeginning: true,
    });
    this.#guard(this.#read());
  }

  /** Stores some records in each partition at full speed, then sends at the rate. */
  async start(recordsEach: number): Promise<void> {
    for (let count = 0; count < recordsEach; count += FILL_RECORDS) {
      await Promise.all(this.sentCounts.map((_, partition) => this.#send(partition, FILL_RECORDS)));
    }
    await this.caughtUp();
    this.#isSending = true;
    this.#guard(this.#sendEvenly());
  }

  /** Waits until the group has read all that was sent so far. Rejects with any fault so far. */
  async caughtUp(): Promise<void> {
    const counts = [...this.sentCounts];
    await eventually("the group reads what was sent", () => {
      if (this.#failure !== undefined) throw this.#failure;
      return counts.every((count, partition) => this.#readCounts[partition]! >= count);
    });
  }

  /** Acknowledged records between two times of the wall clock, as a share of the rate. */
  shareOfRate(fromMs: number, toMs: number): number {
    const answers = this.#answers.filter(({ atMs }) => atMs >= fromMs && atMs < toMs);
    const count = answers.reduce((sum, answer) => sum + answer.count, 0);
    return (1000 * count) / (toMs - fromMs) / this.options.recordsPerSecond;
  }

  /** Stops, and compares a replay of the topic with what was sent. Resolves with the count. */
  async finish(): Promise<number> {
    this.#isSending = false;
    await eventually("every record is acknowledged", () => this.#unansweredCount === 0);
    await this.caughtUp();
    await this.#consumer.close();
    const counts = this.sentCounts.map(() => 0);
    for await (const record of this.#client.replay({ topic: this.options.topic })) {
      assert.equal(record.text(), valueAt(record.partition, counts[record.partition]!++));
    }
    assert.deepEqual(counts, this.sentCounts);
    return counts.reduce((sum, count) => sum + count, 0);
  }

  #guard(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.#failure ??= error;
      this.#isSending = false;
    });
  }

  async #sendEvenly(): Promise<void> {
    const { recordsPerSecond, partitionCount } = this.options;
    const startMs = performance.now();
    let dueEach = 0;
    while (this.#isSending) {
      const due = ((performance.now() - startMs) / 1000) * recordsPerSecond;
      const count = Math.floor(due / partitionCount) - dueEach;
      dueEach += count;
      // A backlog of more than half a second is not made up for, so a stall lowers the rate.
      if (count > 0 && this.#unansweredCount <= recordsPerSecond / 2) {
        for (const partition of this.sentCounts.keys()) this.#guard(this.#send(partition, count));
      }
      await delay(TICK_MS);
    }
  }

  async #send(partition: number, count: number): Promise<void> {
    const first = this.sentCounts[partition]!;
    this.sentCounts[partition] = first + count;
    const records = Array.from({ length: count }, (_, at) => ({
      partition,
      value: valueAt(partition, first + at),
    }));
    this.#unansweredCount += count;
    try {
      const results = await this.#producer.sendBatch({ topic: this.options.topic, records });
      for (const [at, { offset }] of results.entries()) assert.equal(Number(offset), first + at);
      this.#answers.push({ atMs: Date.now(), count });
    } finally {
      this.#unansweredCount -= count;
    }
  }

  async #read(): Promise<void> {
    for await (const record of this.#consumer) {
      const { partition } = record;
      const offset = Number(record.offset);
      assert.equal(record.text(), valueAt(partition, offset));
      if (offset < this.#readCounts[partition]!) this.repeatedCount++;
      else assert.equal(offset, this.#readCounts[partition]!++);
    }
  }
}
