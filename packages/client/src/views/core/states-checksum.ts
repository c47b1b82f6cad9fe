import { encodeUtf8 } from "@stratalog/base";
import { crc32c } from "@stratalog/record-batch";

/**
 * A checksum of all states in a view's snapshot, in any order. A save writes only the changed keys,
 * so two processes that share a name leave a mixture of their states, which this shows.
 */
export class StatesChecksum {
  readonly #byKey = new Map<string, number>();
  value = 0;

  /** Notes the bytes that are stored for a key, or that it has none. */
  note(key: string, bytes: Uint8Array | undefined): void {
    // The product keeps two keys that have swapped their states from cancelling out.
    const part = bytes === undefined ? 0 : Math.imul(crc32c(encodeUtf8(key)) | 1, crc32c(bytes));
    this.value = (this.value - (this.#byKey.get(key) ?? 0) + part) | 0;
    if (bytes === undefined) this.#byKey.delete(key);
    else this.#byKey.set(key, part);
  }
}
