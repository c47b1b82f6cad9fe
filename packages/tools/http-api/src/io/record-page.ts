import { JsonWriter } from "../core/json-writer.ts";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { type RecordToWrite, type ValueFormat, writeRecord } from "../core/record-json.ts";
import type { MemoryLease } from "./memory-budget.ts";

const PAGE_END = Buffer.from("]}");

/** The records of a page, as JSON. */
export class RecordPage {
  readonly #countMax: number;
  readonly #records = new JsonWriter();
  #count = 0;

  constructor(countMax: number = GATEWAY_LIMITS.recordCount) {
    this.#countMax = countMax;
  }

  get count(): number {
    return this.#count;
  }

  get isFull(): boolean {
    return this.#count >= this.#countMax || this.#records.length >= GATEWAY_LIMITS.pageBytes;
  }

  add(record: RecordToWrite, format: ValueFormat, revision?: string): void {
    if (this.#count++ > 0) this.#records.text(",");
    writeRecord(this.#records, record, format, revision);
  }

  /** The answer. It is in memory until the caller has taken it, with TLS also encrypted. */
  finish(fields: object, lease: MemoryLease): Uint8Array {
    lease.resize(2 * this.#records.length);
    const start = Buffer.from(`${JSON.stringify(fields).slice(0, -1)},"records":[`);
    return Buffer.concat([start, this.#records.written, PAGE_END]);
  }
}
