import type { RecordInput } from "@stratalog/record-batch";
import type { KeyAppend } from "./key-append.ts";
import { OpenBatch } from "./open-batch.ts";
import type { AppendCondition } from "./produce-batch.ts";

/** An open batch of whole appends, which have no key in common. */
export class AppendBatch extends OpenBatch {
  override readonly appends: KeyAppend[] = [];
  /** The bytes that further appends may take. */
  roomBytes = 0;
  readonly #hashes = new Set<number>();

  /** A lone append to one key needs no list of conditions. */
  get condition(): AppendCondition {
    const keys = this.appends.flatMap(({ options }) => options.conditions);
    const isOneKey = this.appends.length === 1 && this.appends[0]?.options.hasSeveralKeys === false;
    return isOneKey || keys.length === 0 ? { revision: keys[0]?.expected } : { keys };
  }

  takes({ sizeBytes, hashes }: KeyAppend): boolean {
    return sizeBytes <= this.roomBytes && !hashes.some((hash) => this.#hashes.has(hash));
  }

  /** Returns the bytes that the producer's memory grows by. */
  add(append: KeyAppend, records: readonly RecordInput[]): number {
    const beforeBytes = this.appends.length === 0 ? 0 : this.sizeBytes;
    // Cannot fail: the batch has no `maxBytes`, and only an append that is alone has many records.
    for (const record of records) this.tryAppend(record, append);
    this.appends.push(append);
    this.hasIds ||= append.idIndexes.length > 0;
    this.roomBytes -= append.sizeBytes;
    if (this.roomBytes > 0) for (const hash of append.hashes) this.#hashes.add(hash);
    return this.sizeBytes - beforeBytes;
  }
}
