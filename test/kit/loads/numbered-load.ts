import assert from "node:assert/strict";
import type { Consumer, Stratalog } from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";
import { AcknowledgedLoad } from "./acknowledged-load.ts";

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
 * An {@link AcknowledgedLoad} that a member of a group checks. The load is alone on its topic and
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
  readonly #consumer: Consumer;
  readonly #readCounts: number[];
  /** Counts of acknowledged records, by the millisecond of the wall clock. */
  readonly #answers = new Map<number, number>();
  #writer: AcknowledgedLoad | undefined;
  #failure: unknown;

  constructor(client: Stratalog, options: NumberedLoadOptions) {
    this.options = options;
    this.sentCounts = Array.from({ length: options.partitionCount }, () => 0);
    this.#readCounts = [...this.sentCounts];
    this.#client = client;
    this.#consumer = client.consumer({
      group: "checker",
      topics: [options.topic],
      fromBeginning: true,
    });
    void this.#read()
      .catch((error: unknown) => (this.#failure = error))
      .finally(() => this.#writer?.[Symbol.dispose]());
  }

  /** Stores some records in each partition at full speed, then sends at the rate. */
  async start(recordsEach: number): Promise<void> {
    const { topic, partitionCount, recordsPerSecond } = this.options;
    await using producer = this.#client.producer();
    const fill = async (partition: number): Promise<void> => {
      const first = this.sentCounts[partition]!;
      const records = Array.from({ length: FILL_RECORDS }, () => this.#nextRecord(partition));
      const results = await producer.sendBatch({ topic, records });
      for (const [at, { offset }] of results.entries()) assert.equal(Number(offset), first + at);
    };
    for (let count = 0; count < recordsEach; count += FILL_RECORDS) {
      await Promise.all(this.sentCounts.map((_, partition) => fill(partition)));
    }
    await this.caughtUp();
    this.#writer = new AcknowledgedLoad(this.#client, topic, {
      partitionCount,
      recordsPerSecond,
      tickMs: TICK_MS,
      // A backlog of more than half a second is not made up for, so a stall lowers the rate.
      inFlightMax: recordsPerSecond / partitionCount / 2,
      record: (_, partition) => this.#nextRecord(partition!),
      onAcknowledged: ({ partition, offset, value }) => {
        assert.equal(value, valueAt(partition, Number(offset)));
        const atMs = Date.now();
        this.#answers.set(atMs, (this.#answers.get(atMs) ?? 0) + 1);
      },
    });
  }

  /** Waits until the group has read all that was sent so far. Rejects with any fault so far. */
  async caughtUp(): Promise<void> {
    const counts = [...this.sentCounts];
    await eventually("the group reads what was sent", () => {
      this.#writer?.throwIfFailed();
      if (this.#failure !== undefined) throw this.#failure;
      return counts.every((count, partition) => this.#readCounts[partition]! >= count);
    });
  }

  /** Acknowledged records between two times of the wall clock, as a share of the rate. */
  shareOfRate(fromMs: number, toMs: number): number {
    let count = 0;
    for (const [atMs, each] of this.#answers) if (atMs >= fromMs && atMs < toMs) count += each;
    return (1000 * count) / (toMs - fromMs) / this.options.recordsPerSecond;
  }

  /** Stops, and compares a replay of the topic with what was sent. Resolves with the count. */
  async finish(): Promise<number> {
    await this.#writer?.stop();
    await this.caughtUp();
    await this.#consumer.close();
    const counts = this.sentCounts.map(() => 0);
    for await (const record of this.#client.replay({ topic: this.options.topic })) {
      assert.equal(record.text(), valueAt(record.partition, counts[record.partition]!++));
    }
    assert.deepEqual(counts, this.sentCounts);
    return counts.reduce((sum, count) => sum + count, 0);
  }

  #nextRecord(partition: number): { partition: number; value: string } {
    return { partition, value: valueAt(partition, this.sentCounts[partition]!++) };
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
