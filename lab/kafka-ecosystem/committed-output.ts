import { deepStrictEqual } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { CodedError } from "@stratalog/base";
import { Kafka, logLevel } from "kafkajs";
import { eventually } from "../../test/kit/waits/eventually.ts";
import type { Surroundings } from "./application.ts";
import type { NumberedLines } from "./numbered-lines.ts";

/** A wait may include the start of a JVM and the timeouts of its predecessor. */
const PATIENCE = { waitMs: 240_000, pollMs: 500 };

/** A topic that transactions fill with one record for each line. Its first word is that line. */
export class CommittedOutput {
  readonly #around: Surroundings;
  readonly #topic: string;
  readonly #lines: NumberedLines;

  constructor(around: Surroundings, topic: string, lines: NumberedLines) {
    this.#around = around;
    this.#topic = topic;
    this.#lines = lines;
  }

  /** Waits until every line so far has a committed record. */
  async complete(): Promise<void> {
    await eventually(
      `${this.#topic} has every line`,
      async () => {
        const { texts } = await this.read().catch(nothingInOutage);
        return new Set(texts.map(lineOf)).size >= this.#lines.all.length;
      },
      PATIENCE,
    );
  }

  /** The committed records, in order within each partition, and the number of all others. */
  async read(): Promise<{ readonly texts: readonly string[]; readonly abortedCount: number }> {
    const texts: string[] = [];
    const replay = this.#around.client.replay({ topic: this.#topic, to: "stable" });
    for await (const record of replay) texts.push(record.text() ?? "");
    return { texts, abortedCount: Number(replay.progress.total) - texts.length };
  }

  /** Checks that the SDK and a client of Kafka read each line once. Returns a line for the report. */
  async verify(): Promise<string> {
    const { all } = this.#lines;
    const { texts, abortedCount } = await this.read();
    deepStrictEqual(texts.map(lineOf).toSorted(), all.toSorted());
    deepStrictEqual((await this.#readCommitted(texts.length)).toSorted(), texts.toSorted());
    return `${this.#topic} has each of ${all.length} lines once, and ${abortedCount} aborted records`;
  }

  async #readCommitted(count: number): Promise<readonly string[]> {
    const brokers = this.#around.bootstrap.split(",");
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
    const settings = { groupId: randomUUID(), readUncommitted: false, maxWaitTimeInMs: 100 };
    const consumer = kafka.consumer(settings);
    const texts: string[] = [];
    try {
      await consumer.connect();
      await consumer.subscribe({ topics: [this.#topic], fromBeginning: true });
      await consumer.run({
        eachBatch: async ({ batch }) => {
          for (const { value } of batch.messages) texts.push(String(value));
        },
      });
      await eventually(`kafkajs has read ${this.#topic}`, () => texts.length >= count);
      return texts;
    } finally {
      await consumer.disconnect();
    }
  }
}

/** A replay gives up when all brokers are away for long. */
function nothingInOutage(error: unknown): { readonly texts: readonly string[] } {
  if (CodedError.is(error) && error.retriable) return { texts: [] };
  throw error;
}

function lineOf(text: string): string {
  return text.split(" ")[0] ?? "";
}
