import { randomBytes } from "node:crypto";
import { present } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { AcknowledgedLoad } from "../../test/kit/loads/acknowledged-load.ts";

export const TOPIC = "history";
export const PARTITION_COUNT = 2;

const VALUE_BYTES = 16 * 1024;
/** The value of a record is its number, and the noise from that position on. */
const NOISE = randomBytes(12 * 1024 * 1024).toString("base64");

interface Acknowledged {
  readonly partition: number;
  readonly offset: number;
  readonly atMs: number;
}

/** Writes numbered records, and compares replays with what was acknowledged. */
export class NumberedTopic {
  /** By number. */
  readonly #acknowledged = new Map<number, Acknowledged>();
  #sentCount = 0;

  get acknowledgedBytes(): number {
    return this.#acknowledged.size * VALUE_BYTES;
  }

  /** Writes as fast as the cluster takes it while the work lasts, and counts the failed sends. */
  async writeDuring(log: Stratalog, work: () => Promise<void>) {
    using load = new AcknowledgedLoad(log, TOPIC, {
      partitionCount: PARTITION_COUNT,
      inFlightMax: 32,
      record: () => ({ key: String(this.#sentCount), value: valueOf(this.#sentCount++) }),
      onAcknowledged: ({ partition, offset, value }) => {
        const place = { partition, offset: Number(offset), atMs: Date.now() };
        this.#acknowledged.set(Number.parseInt(value, 10), place);
      },
    });
    await work();
    return load.failures;
  }

  /**
   * Replays the topic from 0. It must have each record once, with its bytes and at its offset, and
   * every record that was acknowledged before the partition's time.
   */
  async checkReplay(log: Stratalog, upToMs: readonly number[]) {
    const seen = new Set<number>();
    const endOffsets = upToMs.map(() => 0);
    for await (const record of log.replay({ topic: TOPIC, from: { offset: 0n } })) {
      const { partition } = record;
      const [number, offset] = [Number(record.keyText()), Number(record.offset)];
      const place = `record ${number} at ${partition}/${offset}`;
      must(offset === endOffsets[partition], `a replay leaves no gap: ${place}`);
      must(!seen.has(number), `a record is stored once: ${place}`);
      must(valueOf(number) === record.text(), `a record has its bytes: ${place}`);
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

function valueOf(number: number): string {
  const start = number % (NOISE.length - VALUE_BYTES);
  return `${number} ${NOISE.slice(start, start + VALUE_BYTES)}`;
}
