// A sink awaits between records, and stores `endOffset` after its loop over each batch.
import { until } from "@stratalog/base/testing";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Consumer } from "../api/consumer.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { BatchOptions } from "../fetch/core/batch-size.ts";
import { delay, FakeOrders } from "../testing/index.ts";

const PARTITIONS = [0, 1, 2, 3];
const EVENTS = ["join", "lose", "pause", "seek", "close", "abort"] as const;
type Event = (typeof EVENTS)[number];

class Sink {
  readonly faults: string[] = [];
  readonly stored = PARTITIONS.map(() => 0);
  readonly applied = PARTITIONS.map(() => new Set<number>());
  readonly ends = new Set<number>();
  readonly #orders: FakeOrders;
  readonly #options: BatchOptions;
  /** What happens after each of the first records. */
  readonly #events: (Event | null)[];
  readonly #members = new Map<Consumer, Promise<unknown>>();

  constructor(orders: FakeOrders, options: BatchOptions, events: readonly (Event | null)[]) {
    this.#orders = orders;
    this.#options = options;
    this.#events = [...events];
  }

  addMember(): void {
    const stop = new AbortController();
    const consumer = this.#orders.member({ signal: stop.signal });
    consumer.on("assigned", (partitions) => {
      for (const each of partitions) this.#seekToStored(consumer, each);
    });
    const reading = this.#read(consumer, stop).catch((error) => {
      if (error.code !== "ABORTED") this.faults.push(error.stack);
      return consumer.close();
    });
    this.#members.set(consumer, reading);
  }

  async close(): Promise<void> {
    this.#events.length = 0;
    await Promise.all([...this.#members].flatMap(([each, reading]) => [each.close(), reading]));
  }

  async #read(consumer: Consumer, stop: AbortController): Promise<void> {
    for await (const batch of consumer.batches(this.#options)) {
      const rows: number[] = [];
      for (const record of batch) {
        rows.push(record.position);
        const event = this.#events.shift();
        if (event === "join" || event === "close" || event === "abort") this.addMember();
        if (event === "close") await consumer.close();
        if (event === "abort") stop.abort();
        if (event === "lose") this.#fenceAll();
        if (event === "pause") consumer.pause();
        if (event === "seek" && !consumer.signalOf(batch).aborted)
          this.#seekToStored(consumer, batch);
        // The group's messages arrive over a socket.
        await delay(event ? 10 : 0);
        if (event === "pause") consumer.resume();
      }
      const { partition, endOffset, count } = batch;
      for (const row of rows) this.applied[partition].add(row);
      this.stored[partition] = Math.max(this.stored[partition], Number(endOffset));
      this.ends.add(Number(endOffset));
      expect([this.stored[partition], count]).toEqual([this.applied[partition].size, rows.length]);
    }
  }

  #seekToStored(consumer: Consumer, { topic, partition }: TopicPartition): void {
    consumer.seek({ topic, partition, offset: BigInt(this.stored[partition]) });
  }

  #fenceAll(): void {
    const { group } = this.#orders;
    for (const id of Array.from(group.members.keys())) group.fence(id);
  }
}

const scenario = fc.record({
  appendSizes: fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 2, maxLength: 5 }),
  max: fc.option(fc.integer({ min: 2, max: 20 }), { nil: undefined }),
  events: fc.array(fc.oneof(fc.constant(null), fc.constantFrom(...EVENTS)), {
    minLength: 8,
    maxLength: 20,
  }),
});

test.each([false, true])("a sink skips no record with whole: %s", async (whole) => {
  const property = fc.property(scenario, async ({ appendSizes, max, events }) => {
    const orders = await FakeOrders.start();
    const sink = new Sink(orders, { max, whole }, events);
    const appendEnds: number[] = [];
    let total = 0;
    try {
      const producer = orders.log.producer();
      for (const size of appendSizes) {
        const records = PARTITIONS.flatMap((partition) =>
          Array(size).fill({ partition, value: "v" }),
        );
        await producer.sendBatch({ topic: "orders", records });
        appendEnds.push((total += size));
      }
      sink.addMember();
      await until(() => sink.faults.length > 0 || sink.stored.every((end) => end === total));
    } finally {
      await sink.close();
      await orders.stop();
    }
    expect(sink.faults).toEqual([]);
    expect(sink.applied.map(({ size }) => size)).toEqual(PARTITIONS.map(() => total));
    if (whole) expect(appendEnds).toEqual(expect.arrayContaining([...sink.ends]));
  });
  await fc.assert(property, { numRuns: 15, endOnFailure: true });
});
