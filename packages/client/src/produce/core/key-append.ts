import type { CodedError } from "@stratalog/base";
import { murmur2, type RecordInput } from "@stratalog/record-batch";
import type { RecordWaiter, StoredIn } from "./batch-waiters.ts";
import { duplicateAt, type SendResult, StoredPlace } from "../../core/send-result.ts";

/** The revision that a key must have before an append. */
export interface ExpectedKey {
  readonly key: Uint8Array;
  readonly expected: number | "none" | "some";
}

/** What the caller of an append asks for, besides its records. */
export interface KeyAppendOptions {
  readonly topic: string;
  /** The origin of the expected revisions. Undefined: that of whichever topic has the name. */
  readonly origin: string | undefined;
  readonly conditions: readonly ExpectedKey[];
  /** The records and conditions may be of any keys, and one known id makes all a duplicate. */
  readonly hasSeveralKeys: boolean;
}

/** Gets the place of each record of an append, or its failure. Only the first call counts. */
export interface AppendListener {
  resolve(places: readonly SendResult[]): void;
  reject(error: unknown): void;
}

/** About what a record or a header takes in a batch besides its content. */
const OVERHEAD_BYTES = 10;

/** One call that appends records to keys. It may share a batch with others, but is never divided. */
export class KeyAppend implements RecordWaiter {
  readonly options: KeyAppendOptions;
  readonly recordCount: number;
  /** The places of the records that have a message id. */
  readonly idIndexes: number[] = [];
  /**
   * The hashes of its keys, beginning with that of the first record. Appends with a common hash
   * share no batch, because the outcome of one may depend on the other.
   */
  readonly hashes: number[] = [];
  /** For an append to several keys that has ids: all its keys, under each of which the ids count. */
  readonly idKeys: readonly Uint8Array[] | undefined;
  /** An estimate of its share of a batch. */
  readonly sizeBytes: number = 0;
  /** Called once, when the outcome is known. */
  onEnd: ((error?: CodedError) => void) | undefined;
  readonly #outcome: AppendListener;
  readonly #results: SendResult[] = [];

  constructor(
    records: readonly (RecordInput & { readonly id: Uint8Array | null })[],
    options: KeyAppendOptions,
    outcome: AppendListener,
  ) {
    this.#outcome = outcome;
    this.options = options;
    this.recordCount = records.length;
    const { hasSeveralKeys, conditions } = options;
    for (const [at, { key, value, headers = [], id }] of records.entries()) {
      if (key !== null && (at === 0 || hasSeveralKeys)) this.hashes.push(murmur2(key));
      this.sizeBytes += OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
      for (const header of headers) {
        this.sizeBytes += OVERHEAD_BYTES + header.key.length + (header.value?.length ?? 0);
      }
      if (id !== null) this.idIndexes.push(at);
    }
    if (!hasSeveralKeys) return;
    for (const { key } of conditions) {
      this.hashes.push(murmur2(key));
      this.sizeBytes += OVERHEAD_BYTES + key.length;
    }
    if (this.idIndexes.length === 0) return;
    const keys = [...records, ...conditions].flatMap(({ key }) => key ?? []);
    // Copies, because the caller may use its buffers again before a retry.
    this.idKeys = Array.from(new Map(keys.map((key) => [key.join(), key])).values(), (key) =>
      Uint8Array.from(key),
    );
  }

  onStored(
    { partition, origin }: StoredIn,
    offset: number,
    _tag: number,
    isDuplicate = false,
  ): void {
    const { topic } = this.options;
    const result = isDuplicate
      ? duplicateAt(topic, partition, offset, origin)
      : new StoredPlace(topic, partition, offset, origin);
    if (this.#results.push(result) < this.recordCount) return;
    this.onEnd?.();
    this.#outcome.resolve(this.#results);
  }

  onFailed(error: CodedError): void {
    this.onEnd?.(error);
    // A batch reports its failure for each record.
    this.onEnd = undefined;
    this.#outcome.reject(error);
  }
}
