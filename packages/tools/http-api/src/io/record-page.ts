import { GATEWAY_LIMITS } from "../core/limits.ts";
import { withMembers } from "../core/record-json.ts";
import type { MemoryLease } from "./memory-budget.ts";

/** The records of a page, as JSON. */
export class RecordPage {
  readonly #countMax: number;
  readonly #records: string[] = [];
  #sizeBytes = 0;

  constructor(countMax: number = GATEWAY_LIMITS.recordCount) {
    this.#countMax = countMax;
  }

  get count(): number {
    return this.#records.length;
  }

  get isFull(): boolean {
    return this.count >= this.#countMax || this.#sizeBytes >= GATEWAY_LIMITS.pageBytes;
  }

  add(json: string): void {
    this.#records.push(json);
    this.#sizeBytes += Buffer.byteLength(json);
  }

  /** The answer. It is in memory as text and as bytes until the caller has taken it. */
  finish(fields: object, lease: MemoryLease): string {
    lease.resize(2 * this.#sizeBytes);
    return withMembers(fields, `"records":[${this.#records.join(",")}]`);
  }
}
