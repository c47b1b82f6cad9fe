import { withTimeout } from "@stratalog/base";
import { decodeBatch } from "@stratalog/record-batch";
import type { FairPicker, SampledKey } from "../../core/fair/fair-picker.ts";
import type { BusyKeyStatus } from "../../core/job.ts";
import { BUSY_KEY_BYTES_MAX, BUSY_KEYS_MAX } from "../../core/queue-limits.ts";
import type { JobKeySource } from "../unique/job-key-reader.ts";

const DOWNLOAD_MS_MAX = 1_000;

/** Null stands for jobs without a key, and undefined for a record that could not be read. */
type KeyRead = Promise<Uint8Array | null | undefined>;

/** Lists the busiest keys of a fair queue. The table has only hashes, so keys come from the log. */
export class BusyKeys {
  readonly #source: JobKeySource;
  readonly #picker: FairPicker;
  /** The keys of the last list by their hashes, so that polling does not read them again. */
  #reads = new Map<number, KeyRead>();

  constructor(source: JobKeySource, picker: FairPicker) {
    this.#source = source;
    this.#picker = picker;
  }

  /** Leaves out a key that cannot be read, so that the queue can still be described. */
  async list(): Promise<readonly BusyKeyStatus[]> {
    const { context, timers } = this.#source;
    const earlier = this.#reads;
    this.#reads = new Map();
    const listing = this.#picker.busiestKeys(BUSY_KEYS_MAX).map(async (sample) => {
      const { keyHash, offset, ...load } = sample;
      const read = earlier.get(keyHash) ?? this.#read(sample).catch(() => undefined);
      this.#reads.set(keyHash, read);
      const isLocal = offset >= context.state.log.logStartOffset;
      const limit = { timeoutMs: DOWNLOAD_MS_MAX, what: "a download from the archive" };
      const key = await (isLocal ? read : withTimeout(timers, read, limit));
      if (key === undefined) this.#reads.delete(keyHash);
      return key === undefined ? [] : [{ ...load, key: key ?? undefined }];
    });
    const results = await Promise.allSettled(listing);
    return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  }

  async #read({ keyHash, offset }: SampledKey): KeyRead {
    const { context, records } = this.#source;
    if (keyHash === 0) return null;
    if (offset >= context.state.stableOffset) return undefined;
    const read = await records.batchesFrom(offset, 1);
    const [stored] = read.kind === "batches" ? read.batches : [];
    for (const { key, offset: at } of stored ? decodeBatch(await records.plain(stored)) : []) {
      if (at === offset) return key && new Uint8Array(key.subarray(0, BUSY_KEY_BYTES_MAX));
    }
    return undefined;
  }
}
