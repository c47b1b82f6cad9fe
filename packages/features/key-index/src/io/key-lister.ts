import type { Timer } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import type { PickedRecord } from "@stratalog/record-batch";
import type {
  KeyListRequest,
  KeyListResult,
  ListedKey,
  ListingPosition,
} from "../ports/partition-keys.ts";
import { indexNotReady } from "./index-errors.ts";
import { INDEX_LIMITS, type IndexOptions } from "./index-options.ts";
import type { ReplicaIndex } from "./replica-index.ts";
import type { RevisionList } from "./revision-lists.ts";

/** A page ends at any of these, however few of its keys have the prefix. */
const EXAMINED_KEYS_MAX = 10_000;
const READ_BYTES_MAX = 8 * 1024 * 1024;
/** A page also ends once its keys have this size, so that gRPC's clients accept the response. */
const KEY_BYTES_MAX = 1024 * 1024;
const STEP_OFFSETS_MAX = 2_048;

/** One page of a partition's keys. The end offset must be committed and indexed. */
export class KeyLister {
  readonly #context: PartContext;
  readonly #options: IndexOptions;
  readonly #index: ReplicaIndex;
  readonly #request: KeyListRequest & { readonly from: ListingPosition };
  readonly #deadlineMs: number;
  readonly #keys: ListedKey[] = [];
  #keyBytes = 0;
  #readBytes = 0;

  constructor(
    context: PartContext,
    options: IndexOptions,
    index: ReplicaIndex,
    request: KeyListRequest & { readonly from: ListingPosition },
  ) {
    this.#context = context;
    this.#options = options;
    this.#index = index;
    this.#request = request;
    this.#deadlineMs = context.clock.monotonicMs() + request.maxReadMs;
  }

  async list(): Promise<KeyListResult> {
    const { from } = this.#request;
    const list = await this.#revisions();
    // The empty page fixes the end. After a timeout, a retry would have a later one, and so would
    // start another pass.
    if (list === undefined) return { keys: [], readBytes: 0, next: from };
    const { offsets, isLast } = list;
    const count = await this.#examine(offsets.subarray(0, EXAMINED_KEYS_MAX));
    const beforeOffset = offsets[count - 1] ?? from.beforeOffset;
    const next = isLast && count === offsets.length ? undefined : { ...from, beforeOffset };
    return { keys: this.#keys, readBytes: this.#readBytes, next };
  }

  /** Resolves with undefined if the pass takes longer than the page may. It then goes on. */
  async #revisions(): Promise<RevisionList | undefined> {
    const { revisionLists, timers } = this.#options;
    const position = { ...this.#request.from, nowMs: this.#context.clock.monotonicMs() };
    const list = revisionLists.get(this.#index, position, () => this.#makePass());
    if (!(list instanceof Promise)) return list;
    let timer: Timer | undefined;
    const late = new Promise<undefined>((resolve) => {
      timer = timers.after(this.#request.maxReadMs, () => resolve(undefined));
    });
    return await Promise.race([list, late]).finally(() => timer?.cancel());
  }

  async #makePass(): Promise<RevisionList> {
    const { log, name } = this.#context.state;
    const { endOffset, beforeOffset } = this.#request.from;
    const countMax = this.#options.limits?.listedOffsets ?? INDEX_LIMITS.listedOffsets;
    const query = { span: { fromOffset: log.logStartOffset, endOffset }, beforeOffset, countMax };
    const isInUse = (): boolean => !this.#index.isClosing;
    // The index may have closed while the pass waited for another, and no longer holds its runs.
    if (!isInUse()) throw indexNotReady(name);
    const offsets = await this.#index.store
      .findRevisions(query, isInUse)
      .catch((error: unknown) => {
        throw indexNotReady(name, error);
      });
    return { offsets, isLast: offsets.length < countMax };
  }

  /** Reads the keys at some offsets, and resolves with how many of the offsets the page covers. */
  async #examine(offsets: Float64Array): Promise<number> {
    const { prefix, maxKeys } = this.#request;
    let count = 0;
    while (count < offsets.length && this.#readBytes < READ_BYTES_MAX) {
      const wantedCount = prefix.length === 0 ? maxKeys - this.#keys.length : Infinity;
      const rest = offsets.subarray(count, count + wantedCount);
      const read = await this.#readStep(rest);
      if (read === undefined) break;
      this.#readBytes += read.sizeBytes;
      // A record that was deleted or erased since the pass is missing here.
      for (const record of read.records) {
        this.#take(record);
        const isFull = this.#keys.length === maxKeys || this.#keyBytes >= KEY_BYTES_MAX;
        if (isFull) return offsets.indexOf(record.offset, count) + 1;
      }
      count += read.count;
      if (this.#isOver()) break;
    }
    return count;
  }

  #readStep(rest: Float64Array) {
    const { readScheduler, inflate } = this.#options;
    const { state, clock } = this.#context;
    const offsets = Array.from(rest.subarray(0, STEP_OFFSETS_MAX));
    const maxBytes = READ_BYTES_MAX - this.#readBytes;
    return readScheduler.run(rest.length, this.#deadlineMs - clock.monotonicMs(), () =>
      state.log.readRecords({ offsets, maxBytes, inflate, isOver: this.#isOver }),
    );
  }

  #take({ bytes, keyLength, offset, timestampMs }: PickedRecord): void {
    const { prefix } = this.#request;
    // The log start may have moved into the record's batch since the pass.
    if (offset < this.#context.state.log.logStartOffset) return;
    if (keyLength < prefix.length || !prefix.every((byte, at) => bytes[at] === byte)) return;
    this.#keys.push({ key: bytes.subarray(0, keyLength), revision: offset, timestampMs });
    this.#keyBytes += keyLength;
  }

  readonly #isOver = (): boolean =>
    this.#context.clock.monotonicMs() >= this.#deadlineMs || this.#request.isCancelled?.() === true;
}
