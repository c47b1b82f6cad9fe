import { randomBytes } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { CodedError, present } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";

export const TOPIC = "history";
export const PARTITION_COUNT = 2;

const VALUE_BYTES = 16 * 1024;
const RECORDS_IN_FLIGHT = 64;
const RETRY_MS = 200;
/** The value of a record is the bytes from its number on, so no two are equal. */
const NOISE = randomBytes(16 * 1024 * 1024);

interface Acknowledged {
  readonly partition: number;
  readonly offset: number;
  readonly atMs: number;
}

/** Writes numbered records, and compares replays with what was acknowledged. */
export class NumberedTopic {
  /** Sends that have failed, by code. Their records may be stored. */
  readonly failures = new Map<string, number>();
  /** By number. */
  readonly #acknowledged = new Map<number, Acknowledged>();
  #sentCount = 0;

  get acknowledgedBytes(): number {
    return this.#acknowledged.size * VALUE_BYTES;
  }

  /** Writes as fast as the cluster takes it, until the signal aborts. */
  async write(log: Stratalog, signal: AbortSignal): Promise<void> {
    const producer = log.producer();
    const aborted = new Promise((resolve) => signal.addEventListener("abort", resolve));
    const sendInTurn = async (): Promise<void> => {
      while (!signal.aborted) {
        const number = this.#sentCount++;
        const partition = number % PARTITION_COUNT;
        const record = { topic: TOPIC, partition, key: String(number), value: valueOf(number) };
        try {
          const { offset } = await producer.send(record);
          this.#acknowledged.set(number, { partition, offset: Number(offset), atMs: Date.now() });
        } catch (error) {
          const { code } = CodedError.from(error);
          this.failures.set(code, (this.failures.get(code) ?? 0) + 1);
          await delay(RETRY_MS);
        }
      }
    };
    // The brokers may be gone, so sends in flight are left to the closing of the client.
    await Promise.race([
      aborted,
      Promise.all(Array.from({ length: RECORDS_IN_FLIGHT }, sendInTurn)),
    ]);
  }

  /**
   * Replays the topic from 0. It must have each record once, with its bytes and at its offset, and
   * every record that was acknowledged before the partition's time.
   */
  async checkReplay(log: Stratalog, upToMs: readonly number[]) {
    const seen = new Set<number>();
    const endOffsets = upToMs.map(() => 0);
    for await (const record of log.replay({ topic: TOPIC, from: { offset: 0n } })) {
      const { partition, value } = record;
      const [number, offset] = [Number(record.keyText()), Number(record.offset)];
      const place = `record ${number} at ${partition}/${offset}`;
      must(offset === endOffsets[partition], `a replay leaves no gap: ${place}`);
      must(!seen.has(number), `a record is stored once: ${place}`);
      must(valueOf(number).equals(present(value, "a value")), `a record has its bytes: ${place}`);
      const { offset: told = offset } = this.#acknowledged.get(number) ?? {};
      must(told === offset, `a record is where it was acknowledged: ${place}, not ${told}`);
      seen.add(number);
      endOffsets[partition] = offset + 1;
    }
    const missing = [...this.#acknowledged].filter(([number]) => !seen.has(number));
    for (const [number, { partition, offset, atMs }] of missing) {
      const earlyMs = present(upToMs[partition], "a time") - atMs;
      const place = `record ${number} at ${partition}/${offset}`;
      must(earlyMs <= 0, `an acknowledged record is missing: ${place}, ${earlyMs} ms in time`);
    }
    return { recordCount: seen.size, missingCount: missing.length, endOffsets };
  }
}

function valueOf(number: number): Buffer {
  const start = number % (NOISE.length - VALUE_BYTES);
  return NOISE.subarray(start, start + VALUE_BYTES);
}
