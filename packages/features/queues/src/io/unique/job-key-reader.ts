import { CodedError, type Timers } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import {
  baseOffsetOf,
  belongsToTransaction,
  endOffsetOf,
  producerIdOf,
} from "@stratalog/record-batch";
import { scanPlainBatch } from "../../core/batch-scan.ts";
import { hasKey, type JobKey } from "../../core/unique/job-key.ts";
import type { KeyedJobs, ReadKeys } from "../../core/unique/keyed-jobs.ts";
import type { JobRecords } from "../job-records.ts";

/** Older jobs may be scattered, so a read for one of them takes only its near neighbours along. */
const OLDER_READ_BYTES = 64 * 1024;
const AHEAD_READ_BYTES = 1024 * 1024;
const NO_KEYS: ReadKeys = new Map();
const ALL_KEYS = {
  endOffset: Infinity,
  wantsKeys: false,
  wantsKeyBytes: true,
  isRepeated: true,
  runsMax: Infinity,
  jobsMax: Infinity,
};

/** What a reader of keys needs of its leader. */
export interface JobKeySource {
  readonly context: PartContext;
  readonly timers: Timers;
  readonly records: JobRecords;
}

/** A batch that the scan has not reached. */
interface UnscannedBatch {
  /** Its valid jobs that have a key. It has none if its transaction is aborted or open. */
  readonly keys: readonly JobKey[];
  readonly endOffset: number;
  readonly openTransaction?: { readonly producerId: number; readonly firstOffset: number };
}

/** Reads the keys of a unique queue from the log. Once it is closed, all its calls fail. */
export class JobKeyReader {
  readonly #source: JobKeySource;
  readonly #jobs: KeyedJobs;
  #isClosed = false;

  constructor(source: JobKeySource, jobs: KeyedJobs) {
    this.#source = source;
    this.#jobs = jobs;
  }

  /**
   * Calls `use` at a moment when the keys of all older jobs with these hashes are known. That is
   * within the call if they are cached.
   */
  withOlderKeys<T>(records: readonly JobKey[], use: (read: ReadKeys) => T): T | Promise<T> {
    this.#checkOpen();
    const isCached = this.#jobs.missingKeys(records, NO_KEYS).length === 0;
    return isCached ? use(NO_KEYS) : this.#readOlderKeys(records, use);
  }

  /** Yields the batches in [from, endOffset), except those that the scan reaches first. */
  async *unscanned(from: number, endOffset: number): AsyncGenerator<UnscannedBatch> {
    const { context, timers } = this.#source;
    let offset = from;
    const next = (): number => Math.max(offset, this.#jobs.indexedTo, context.state.startOffset);
    while ((offset = next()) < endOffset) {
      const { batches, nextOffset } = await this.#read(offset, endOffset, AHEAD_READ_BYTES);
      for (const stored of batches) {
        if (endOffsetOf(stored, 0) > next()) yield await this.#unscannedBatch(stored, next());
      }
      offset = nextOffset;
      // Reads from memory would otherwise keep the event loop for a whole backlog.
      if (offset < endOffset) await new Promise<void>((resolve) => timers.endOfTurn(resolve));
    }
  }

  close(): void {
    this.#isClosed = true;
  }

  async #readOlderKeys<T>(records: readonly JobKey[], use: (read: ReadKeys) => T): Promise<T> {
    const read = new Map<number, Uint8Array | undefined>();
    for (;;) {
      this.#checkOpen();
      const missing = this.#jobs.missingKeys(records, read);
      if (missing.length === 0) return use(read);
      for (const offset of missing) read.set(offset, undefined);
      let readTo = 0;
      for (const offset of missing) {
        if (offset >= readTo) readTo = await this.#fillFrom(offset, read);
      }
    }
  }

  /** Fills in the `wanted` keys that one read finds, and returns where that read ended. */
  async #fillFrom(from: number, wanted: Map<number, Uint8Array | undefined>): Promise<number> {
    const { highWatermark } = this.#source.context.state;
    const { batches, nextOffset } = await this.#read(from, highWatermark, OLDER_READ_BYTES);
    for (const stored of batches) {
      const keys = await this.#keysOf(stored, 0);
      // Jobs that were added together are often replaced together.
      this.#jobs.cacheKeys(keys);
      for (const { offset, key } of keys) {
        if (wanted.has(offset)) wanted.set(offset, new Uint8Array(key));
      }
    }
    return nextOffset;
  }

  async #unscannedBatch(stored: Uint8Array, fromOffset: number): Promise<UnscannedBatch> {
    const { transactions } = this.#source.context.state;
    const endOffset = endOffsetOf(stored, 0);
    if (transactions.isAborted(stored)) return { keys: [], endOffset };
    const open = belongsToTransaction(stored, 0)
      ? transactions.open.get(producerIdOf(stored, 0))
      : undefined;
    if (open !== undefined && open.firstOffset <= baseOffsetOf(stored, 0)) {
      return { keys: [], endOffset, openTransaction: open };
    }
    const keys = await this.#keysOf(stored, fromOffset);
    return { keys: keys.filter(({ failure }) => failure === undefined), endOffset };
  }

  async #keysOf(stored: Uint8Array, fromOffset: number) {
    const plain = await this.#source.records.plain(stored);
    return scanPlainBatch(plain, { ...ALL_KEYS, fromOffset }).found.filter(hasKey);
  }

  /** Skips records that were deleted. */
  async #read(fromOffset: number, endOffset: number, maxBytes: number) {
    this.#checkOpen();
    const { state } = this.#source.context;
    const read = await state.readBatches({ fromOffset, endOffset, maxBytes });
    const { batches, nextOffset } =
      read.kind === "batches" ? read : { batches: [], nextOffset: state.startOffset };
    if (nextOffset > fromOffset) return { batches, nextOffset };
    const message = `offset ${fromOffset} of ${state.name} cannot be read at the moment; retry`;
    throw new CodedError("LEADER_NOT_AVAILABLE", message);
  }

  #checkOpen(): void {
    if (!this.#isClosed) return;
    const { name } = this.#source.context.state;
    const message = `the queue of ${name} got another leader, or was reset or deleted, during the call`;
    throw new CodedError("OUTCOME_UNKNOWN", message);
  }
}
