import type { ConsumedRecord, Stratalog } from "@stratalog/client";
import { isErasureRecord, MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { badLine } from "./bad-line.ts";

/** The line of an input that is an erasure mark. */
interface MarkLine {
  readonly key: Uint8Array;
  readonly timestampMs: number | undefined;
  readonly id: string | undefined;
}

/**
 * Keeps the erasure marks of an input from erasing newer events. A mark may erase what its own run
 * has stored, and older events, which an interrupted run of the same load has left.
 */
export class MarkCheck {
  readonly #client: Stratalog;
  readonly #topic: string;
  readonly #signal: AbortSignal;
  /** By partition: the offsets that this run has stored, as half-open ranges. */
  readonly #own = new Map<number, { start: number; end: number }[]>();
  #hasErasure: boolean | undefined;

  constructor(client: Stratalog, topic: string, signal: AbortSignal) {
    this.#client = client;
    this.#topic = topic;
    this.#signal = signal;
  }

  onStored(partition: number, offset: number): void {
    const ranges = this.#own.get(partition);
    const last = ranges?.at(-1);
    if (last?.end === offset) last.end++;
    else if (ranges) ranges.push({ start: offset, end: offset + 1 });
    else this.#own.set(partition, [{ start: offset, end: offset + 1 }]);
  }

  /**
   * Resolves to "duplicate" if the topic has the mark already, under its message id. `settled` waits
   * for the earlier lines. Errors: INVALID_REQUEST with the line's number, and those of a read.
   */
  async check(
    mark: MarkLine,
    line: number,
    settled: () => Promise<void>,
  ): Promise<"send" | "duplicate"> {
    if (!(this.#hasErasure ??= await this.#askForErasure())) return "send";
    await settled();
    const { key, timestampMs = -Infinity, id } = mark;
    let newer: ConsumedRecord | undefined;
    /** Events that follow this erasure or a later one are newer, whatever their timestamps say. */
    let isErased = false;
    const options = { topic: this.#topic, keys: [key], signal: this.#signal };
    for await (const record of this.#client.replay(options)) {
      const isLater = record.timestamp > timestampMs;
      if (isErasureRecord(record)) {
        if (id !== undefined && record.header(MESSAGE_ID_HEADER) === id) return "duplicate";
        isErased = record.timestamp >= timestampMs;
        newer = undefined;
      } else if ((isErased || isLater) && record.value !== null && !this.#isOwn(record)) {
        newer = record;
      }
    }
    if (newer === undefined) return "send";
    throw badLine(
      line,
      `is an erasure mark, and would also erase a newer event of its key (${this.#topic}/` +
        `${newer.partition}, offset ${newer.position}). Leave the line out, load into an empty ` +
        "topic, or erase on purpose with strata stream delete --erase",
    );
  }

  #isOwn({ partition, position }: ConsumedRecord): boolean {
    const ranges = this.#own.get(partition) ?? [];
    return ranges.findLast(({ start, end }) => start <= position && position < end) !== undefined;
  }

  async #askForErasure(): Promise<boolean> {
    const admin = this.#client.admin();
    const { config } = await admin.describeTopic(this.#topic, { signal: this.#signal });
    return config.some(({ name, value }) => name === "erasure.ms" && Number(value) > 0);
  }
}
