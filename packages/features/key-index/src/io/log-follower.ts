import { sleep } from "@stratalog/base";
import type { PartContext } from "@stratalog/partition";
import { baseOffsetOf, endOffsetOf } from "@stratalog/record-batch";
import { BatchPostings, type ScanRules } from "../core/batch-postings.ts";
import type { MisplacedKey } from "../core/index-settings.ts";
import type { IndexSpan } from "../core/posting.ts";
import type { IndexOptions } from "./index-options.ts";
import { postingsOf } from "./open-postings.ts";
import type { PostingStore } from "./posting-store.ts";

/** How many bytes of the log are indexed in one event-loop iteration. */
const READ_BYTES = 256 * 1024;
const EMPTY_READ_PAUSE_MS = 10;
/** A buffer that all followers share. That is safe because its rows are copied before any await. */
const SCANNED = new BatchPostings(0);

/** What a `LogFollower` needs from its index. */
export interface FollowerHost {
  readonly rules: ScanRules;
  /** Records below this offset need not be indexed. */
  readonly firstOffset: number;
  /** Whether the store must write its table before it can take more postings. */
  readonly isFull: boolean;
}

/**
 * Keeps a posting store up to date with a replica's log by reading committed records. A leader also
 * passes in the batches that it proposes. A revision check then sees the uncommitted batches before
 * it, and no batch is decoded twice.
 */
export class LogFollower {
  /** The misplaced key at which a build has stopped. */
  misplaced: MisplacedKey | undefined;
  /** Bytes of the batches that were indexed. */
  indexedBytes = 0;
  readonly #state: PartContext["state"];
  readonly #options: IndexOptions;
  readonly #store: PostingStore;
  readonly #host: FollowerHost;
  /** Proposals that the store has not reached yet. */
  #ahead: { postings: BatchPostings; span: IndexSpan; sizeBytes: number }[] = [];
  #term: number;
  #committedOffset: number;

  constructor(
    context: PartContext,
    options: IndexOptions,
    store: PostingStore,
    host: FollowerHost,
  ) {
    this.#state = context.state;
    this.#options = options;
    this.#store = store;
    this.#host = host;
    this.#term = context.state.replication.term;
    this.#committedOffset = context.state.highWatermark;
  }

  /** The store's postings below this offset belong to committed records. */
  get committedOffset(): number {
    return Math.min(this.#committedOffset, this.#store.endOffset);
  }

  /** Call it whenever the high watermark or the role may have changed. */
  observe(): void {
    const { replication, highWatermark } = this.#state;
    // In a new term, another leader's records may be committed at the offsets that this one
    // proposed.
    if (replication.term !== this.#term) this.dropProposed();
    this.#term = replication.term;
    this.#committedOffset = highWatermark;
    this.#takeProposed();
  }

  onProposed(postings: BatchPostings, span: IndexSpan, sizeBytes: number): void {
    this.observe();
    this.#ahead.push({ postings, span, sizeBytes });
    this.#takeProposed();
  }

  dropProposed(): void {
    this.#ahead = [];
    this.#store.truncate(this.#committedOffset);
  }

  /** Whether there are records to read. False while a misplaced key has stopped the build. */
  get hasBacklog(): boolean {
    const isStopped =
      this.misplaced !== undefined && this.misplaced.offset >= this.#host.firstOffset;
    return this.#store.endOffset < this.#readEndOffset && !isStopped;
  }

  /** Indexes one read of the log. */
  async readMore(): Promise<void> {
    const { log, transactions } = this.#state;
    const store = this.#store;
    this.misplaced = undefined;
    store.skipTo(Math.min(this.#host.firstOffset, this.#readEndOffset));
    const range = { fromOffset: store.endOffset, endOffset: this.#readEndOffset };
    if (range.fromOffset >= range.endOffset) return;
    const read = await log.readBatches({ ...range, maxBytes: READ_BYTES });
    if (read.kind !== "batches") return;
    // While a leader's snapshot is being stored, the high watermark may lie inside an outdated batch.
    // No read returns that, so the next one must not follow at once.
    if (read.nextOffset === range.fromOffset)
      await sleep(this.#options.timers, EMPTY_READ_PAUSE_MS);
    for (const batch of read.batches) {
      if (transactions.isAborted(batch)) continue;
      const scanned = postingsOf(batch, this.#rules, this.#options.inflate, SCANNED);
      const postings = scanned instanceof Promise ? await scanned : scanned;
      const span = { fromOffset: baseOffsetOf(batch, 0), endOffset: endOffsetOf(batch, 0) };
      // Skip a malformed batch, since no reader can get its records either.
      if (postings === undefined) continue;
      if (this.#stopsAt(postings, span)) return;
      store.add(postings, span);
      this.indexedBytes += batch.length;
    }
    store.skipTo(read.nextOffset);
    read.release?.();
    this.#takeProposed();
  }

  /**
   * Once the index is on, the build or a leader has already checked every stored key's partition.
   */
  get #rules(): ScanRules {
    const { rules } = this.#host;
    return { ...rules, skipsPartitionCheck: rules.settings.keys === "on" };
  }

  /**
   * Keys are indexed only up to the stable offset, because a revision must not depend on an open
   * transaction. Message ids can go further, since their postings are flagged.
   */
  get #readEndOffset(): number {
    const state = this.#state;
    const endOffset = this.#host.rules.settings.keys === "off" ? Infinity : state.stableOffset;
    // While a leader's snapshot is being stored, the log still ends below the high watermark.
    return Math.min(endOffset, this.#committedOffset, state.log.nextOffset);
  }

  #stopsAt({ misplaced }: BatchPostings, span: IndexSpan): boolean {
    if (misplaced === undefined || this.#host.rules.settings.keys !== "building") return false;
    const offset = span.fromOffset + misplaced.offset;
    if (offset < this.#host.firstOffset) return false;
    this.misplaced = { ...misplaced, offset };
    return true;
  }

  #takeProposed(): void {
    const store = this.#store;
    for (let next; (next = this.#ahead[0]) !== undefined; this.#ahead.shift()) {
      const { postings, span, sizeBytes } = next;
      if (span.fromOffset === store.endOffset && !this.#host.isFull) {
        store.add(postings, span);
        this.indexedBytes += sizeBytes;
      } else if (span.endOffset > this.#committedOffset) return;
    }
  }
}
