import { encodeUtf8 } from "@stratalog/base";
import { type ConsumedRecord, bytesInPlace } from "../../core/consumed-record.ts";

/** Accepts records whose key equals one of the given keys, byte by byte. */
export class KeyFilter {
  /** Keys by length, because the length rules out most keys that do not match. */
  readonly #byLength = new Map<number, Uint8Array[]>();

  constructor(keys: readonly (string | Uint8Array)[]) {
    for (const key of keys) {
      const bytes = typeof key === "string" ? encodeUtf8(key) : key;
      const known = this.#byLength.get(bytes.length);
      if (known === undefined) this.#byLength.set(bytes.length, [bytes]);
      else known.push(bytes);
    }
  }

  accepts(record: ConsumedRecord<unknown, unknown>): boolean {
    const bytes = bytesInPlace(record, "key");
    if (bytes === null) return false;
    const candidates = this.#byLength.get(bytes.length);
    return candidates !== undefined && candidates.some((key) => isSame(key, bytes));
  }
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  for (let index = a.length - 1; index >= 0; index--) if (a[index] !== b[index]) return false;
  return true;
}
