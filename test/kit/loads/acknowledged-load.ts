import { CodedError, type Producer, type Stratalog } from "@stratalog/client";
import { eventually } from "../waits/eventually.ts";

/** Records that were acknowledged: what must never be lost. */
export interface Acknowledged {
  readonly partition: number;
  readonly offset: bigint;
  readonly value: string;
}

/** An acknowledged record, with times of `performance.now()`. */
export interface Acknowledgement extends Acknowledged {
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

export interface LoadOptions {
  /** Default: as fast as the cluster takes them. */
  readonly recordsPerSecond?: number;
  /** The time between two bursts of records, and before a failed send is replaced. Default 20. */
  readonly tickMs?: number;
  /** Records that fall due while so many are unanswered are left out. Default 64. */
  readonly inFlightMax?: number;
  /**
   * Gives each partition its share of the rate, its own `inFlightMax` and its own gaps, so that one
   * without a leader holds up no other. Default: the producer chooses partitions.
   */
  readonly partitionCount?: number;
  /** Tells the default records of several loads on one topic apart. */
  readonly tag?: string;
  /** Makes the next record. Default: the tag and the number, as key and as value. */
  readonly record?: (number: number, partition?: number) => { key?: string; value: string };
  /** Takes the place of the list `acknowledged`, in a run that is too long to keep one. */
  readonly onAcknowledged?: (acknowledgement: Acknowledgement) => void;
}

/** The sends to one partition, or to the whole topic if the producer chooses partitions. */
interface SendLoop {
  readonly partition: number | undefined;
  readonly inFlight: Set<Promise<void>>;
  /** Records that may still be sent in this tick. */
  dueCount: number;
  lastAckMs: number;
  longestGapMs: number;
  /** When the newest acknowledged record was sent. */
  sentMs: number;
}

/**
 * A producer that sends steadily and writes down what was acknowledged and when. A send that fails
 * for good is counted and not retried: the record may or may not be there.
 */
export class AcknowledgedLoad implements Disposable {
  readonly acknowledged: Acknowledgement[] = [];
  /** Counts by error code. */
  readonly failures = new Map<string, number>();
  sentCount = 0;
  acknowledgedCount = 0;
  readonly #producer: Producer;
  readonly #topic: string;
  readonly #options: LoadOptions;
  readonly #sendLoops: readonly SendLoop[];
  readonly #timer: NodeJS.Timeout;
  readonly #startMs = performance.now();
  /** Records that have fallen due in each send loop since the start. */
  #scheduledCount = 0;
  #firstFailure: unknown;

  constructor(client: Stratalog, topic: string, options: LoadOptions = {}) {
    const { partitionCount, tickMs = 20 } = options;
    this.#producer = client.producer();
    this.#topic = topic;
    this.#options = options;
    this.#sendLoops = Array.from({ length: partitionCount ?? 1 }, (_, index) => ({
      partition: partitionCount === undefined ? undefined : index,
      inFlight: new Set(),
      dueCount: 0,
      lastAckMs: this.#startMs,
      longestGapMs: 0,
      sentMs: 0,
    }));
    this.#timer = setInterval(() => this.#tick(), tickMs).unref();
    this.#tick();
  }

  /** The longest time without an acknowledgement since the last call, in each send loop. */
  takeLongestGapsMs(): readonly number[] {
    return this.#sendLoops.map((sendLoop) => {
      const gapMs = Math.max(sendLoop.longestGapMs, performance.now() - sendLoop.lastAckMs);
      sendLoop.longestGapMs = 0;
      return gapMs;
    });
  }

  /** Whether each send loop has an acknowledged record that was sent after `sinceMs`. */
  goesOnSince(sinceMs: number): boolean {
    return this.#sendLoops.every(({ sentMs }) => sentMs > sinceMs);
  }

  /** Throws the first error of a send or of `onAcknowledged`, if there was one. */
  throwIfFailed(): void {
    if (this.failures.size > 0) throw this.#firstFailure;
  }

  /** Waits until so many more records are acknowledged. */
  async more(count: number): Promise<void> {
    const target = this.acknowledgedCount + count;
    const what = (): string =>
      `${count} more records; ${target - this.acknowledgedCount} are missing, ` +
      `with the failures ${JSON.stringify(Object.fromEntries(this.failures))}`;
    await eventually(what, () => this.acknowledgedCount >= target, { pollMs: 5 });
  }

  /** Sends nothing more and waits for what is on its way. */
  async stop(): Promise<void> {
    this[Symbol.dispose]();
    await Promise.all(this.#sendLoops.flatMap(({ inFlight }) => [...inFlight]));
    await this.#producer.close();
  }

  /** Sends nothing more, and leaves what is on its way to the closing of the client. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    for (const sendLoop of this.#sendLoops) sendLoop.dueCount = 0;
  }

  #tick(): void {
    const dueCount = this.#takeDueCount();
    for (const sendLoop of this.#sendLoops) {
      sendLoop.dueCount = dueCount;
      this.#fill(sendLoop);
    }
  }

  #takeDueCount(): number {
    const { recordsPerSecond } = this.#options;
    if (recordsPerSecond === undefined) return Number.POSITIVE_INFINITY;
    const before = this.#scheduledCount;
    const seconds = (performance.now() - this.#startMs) / 1000;
    this.#scheduledCount = Math.ceil((seconds * recordsPerSecond) / this.#sendLoops.length);
    return this.#scheduledCount - before;
  }

  #fill(sendLoop: SendLoop): void {
    const { inFlightMax = 64 } = this.#options;
    for (; sendLoop.dueCount > 0 && sendLoop.inFlight.size < inFlightMax; sendLoop.dueCount--) {
      const sending: Promise<void> = this.#send(sendLoop).then(
        () => {
          sendLoop.inFlight.delete(sending);
          return this.#fill(sendLoop);
        },
        (error: unknown) => {
          sendLoop.inFlight.delete(sending);
          const { code } = CodedError.from(error);
          this.failures.set(code, (this.failures.get(code) ?? 0) + 1);
          this.#firstFailure ??= error;
        },
      );
      sendLoop.inFlight.add(sending);
    }
  }

  async #send(sendLoop: SendLoop): Promise<void> {
    const { tag = "r", record, onAcknowledged } = this.#options;
    const number = this.sentCount++;
    const name = `${tag}-${number}`;
    const content = record?.(number, sendLoop.partition) ?? { key: name, value: name };
    const sentMs = performance.now();
    const { partition, offset } = await this.#producer.send({
      topic: this.#topic,
      ...(sendLoop.partition !== undefined && { partition: sendLoop.partition }),
      ...content,
    });
    const acknowledgedMs = performance.now();
    sendLoop.longestGapMs = Math.max(sendLoop.longestGapMs, acknowledgedMs - sendLoop.lastAckMs);
    sendLoop.lastAckMs = acknowledgedMs;
    sendLoop.sentMs = Math.max(sendLoop.sentMs, sentMs);
    this.acknowledgedCount++;
    const acknowledgement = { partition, offset, value: content.value, sentMs, acknowledgedMs };
    if (onAcknowledged === undefined) this.acknowledged.push(acknowledgement);
    else onAcknowledged(acknowledgement);
  }
}

/** A topic's records by partition and offset, as a replay from the start to the end gives them. */
export async function replayAll(
  client: Stratalog,
  topic: string,
): Promise<ReadonlyMap<string, string>> {
  const records = new Map<string, string>();
  for await (const record of client.replay({ topic })) {
    records.set(`${record.partition}/${record.offset}`, record.text() ?? "");
  }
  return records;
}

/** What is acknowledged and not where it was said to be; empty when all is well. */
export function missing(
  acknowledged: readonly Acknowledged[],
  records: ReadonlyMap<string, string>,
): readonly string[] {
  return acknowledged
    .filter(({ partition, offset, value }) => records.get(`${partition}/${offset}`) !== value)
    .map(({ partition, offset, value }) => {
      const found = records.get(`${partition}/${offset}`);
      return `${value} at ${partition}/${offset}: found ${found}`;
    });
}

/** Values that are there more than once; a producer that is idempotent leaves none. */
export function doubled(records: ReadonlyMap<string, string>): readonly string[] {
  const seen = new Set<string>();
  return [...records.values()].filter((value) => {
    const isDouble = seen.has(value);
    seen.add(value);
    return isDouble;
  });
}
