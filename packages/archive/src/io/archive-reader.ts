import { CodedError, retry } from "@stratalog/base";
import type { BatchRange, BatchRead } from "@stratalog/log-store";
import type { ArchiveState } from "../core/archive-state.ts";
import type { ArchivePlace } from "../core/object-name.ts";
import type { Bucket } from "./bucket.ts";
import { Catalog } from "./catalog.ts";
import { StoredPartition } from "./stored-partition.ts";

const DELETED: BatchRead = { kind: "below-log-start" };
/** A reader hears of a failure only after the last attempt. */
const RETRIES = { maxAttempts: 3, backoff: { firstMs: 100, factor: 4 } };
/** A failure waits so long for the session that asked. */
const FAILURE_KEPT_MS = 10_000;
/** A failed read counts as trouble for so long, unless that offset is read or deleted. */
const TROUBLE_MS = 60_000;
/** A read is sequential when it begins where one of so many recent ones has ended. */
const RECENT_ENDS_MAX = 32;

/** What a reader needs of its replica. */
export interface ReaderHost {
  readonly name: string;
  state(): ArchiveState;
  /** Tells the sessions that a download has ended. */
  announce(): void;
}

interface Failure {
  readonly offset: number;
  readonly error: CodedError;
  readonly atMs: number;
}

/** Reads the archived records of one partition through the broker's cache. */
export class ArchiveReader {
  readonly stored: StoredPartition;
  usedAtMs: number;
  readonly #bucket: Bucket;
  readonly #host: ReaderHost;
  readonly #catalog: Catalog;
  /** Offsets that are being downloaded for a session. */
  readonly #wanted = new Set<number>();
  readonly #failures = new Map<number, Failure>();
  readonly #recentEnds = new Set<number>();
  #lastFailure: Failure | undefined;

  constructor(bucket: Bucket, place: ArchivePlace, host: ReaderHost) {
    this.#bucket = bucket;
    this.#host = host;
    this.stored = new StoredPartition(bucket.store, place);
    this.#catalog = new Catalog(bucket, this.stored, () => host.state());
    this.usedAtMs = this.#nowMs;
  }

  get trouble(): string | undefined {
    const { offset = -1, atMs = 0, error } = this.#lastFailure ?? {};
    const isOver = offset < this.#host.state().startOffset || this.#nowMs > atMs + TROUBLE_MS;
    return isOver ? undefined : error?.message;
  }

  /** Never waits. Without the batches it begins their download, or throws why the last one failed. */
  peek(range: BatchRange): BatchRead | undefined {
    const held = this.#fromMemory(range);
    const { fromOffset: offset } = range;
    if (held !== undefined || this.#wanted.has(offset)) return held;
    const failure = this.#failures.get(offset);
    this.#failures.delete(offset);
    if (failure !== undefined) throw failure.error;
    this.#wanted.add(offset);
    void this.#load(offset)
      .catch((error: unknown) => {
        this.#failures.set(offset, { offset, error: CodedError.from(error), atMs: this.#nowMs });
      })
      .then(() => {
        this.#wanted.delete(offset);
        this.#host.announce();
      });
    return undefined;
  }

  async read(range: BatchRange): Promise<BatchRead> {
    const held = this.#fromMemory(range);
    if (held !== undefined) return held;
    const block = await this.#load(range.fromOffset);
    return this.#fromMemory(range) ?? block?.read(range.fromOffset, range.maxBytes) ?? DELETED;
  }

  /** Runs requests about an offset, and again after a failure. Rejects with STORAGE_DAMAGED. */
  async retrying<T>(offset: number, work: () => Promise<T>): Promise<T> {
    const result = await retry(work, {
      ...RETRIES,
      timers: this.#bucket.options.timers,
      onFailure: () => this.#catalog.forget(),
      errorAtLimit: (error) => this.#fail(offset, error),
    });
    if (this.#lastFailure?.offset === offset) this.#lastFailure = undefined;
    return result;
  }

  /** For every second. */
  maintain(): void {
    for (const { offset, atMs } of this.#failures.values()) {
      if (this.#nowMs > atMs + FAILURE_KEPT_MS) this.#failures.delete(offset);
    }
  }

  get #nowMs(): number {
    return this.#bucket.options.clock.monotonicMs();
  }

  #fromMemory({ fromOffset, maxBytes }: BatchRange): BatchRead | undefined {
    this.usedAtMs = this.#nowMs;
    if (fromOffset < this.#host.state().startOffset) return DELETED;
    const source = this.#catalog.blockAt(fromOffset);
    const read = source && this.#bucket.cache.read(source, fromOffset, maxBytes);
    if (this.#recentEnds.has(fromOffset)) this.#readAhead(fromOffset);
    if (read === undefined) return undefined;
    this.#recentEnds.delete(fromOffset);
    this.#recentEnds.add(read.nextOffset);
    const [oldest = -1] = this.#recentEnds;
    if (this.#recentEnds.size > RECENT_ENDS_MAX) this.#recentEnds.delete(oldest);
    return read;
  }

  /** Undefined when the offset was deleted meanwhile, and its object with it. */
  #load(offset: number) {
    return this.retrying(offset, async () => {
      if (offset < this.#host.state().startOffset) return undefined;
      return await this.#bucket.cache.load(await this.#catalog.locate(offset));
    });
  }

  /** Begins what it can without waiting. The reader's next read goes on from there. */
  #readAhead(fromOffset: number): void {
    const { cache, limits } = this.#bucket;
    const { endOffset } = this.#host.state();
    let offset = fromOffset;
    for (let count = 0; count <= limits.aheadBlocks && offset < endOffset; count++) {
      const source = this.#catalog.blockAt(offset);
      if (source === undefined) break;
      if (count > 0 && !cache.loadAhead(source)) return;
      offset = source.endOffset;
    }
    // The head of the object after these, so that no download waits for it.
    const current = this.#catalog.blockAt(offset) && this.#catalog.objectAt(offset);
    const next = current?.endOffset ?? offset;
    if (next >= endOffset) return;
    this.#catalog.locate(next).catch(() => {
      // The reader meets the failure when it gets there.
    });
  }

  #fail(offset: number, cause: unknown): CodedError {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const message = `offset ${offset} of ${this.#host.name} cannot be read now: ${reason}`;
    const error = new CodedError("STORAGE_DAMAGED", message, { cause, details: { offset } });
    if (this.trouble === undefined) {
      const fields = { partition: this.#host.name, offset, reason };
      this.#bucket.options.logger.warn(fields, "archived records cannot be read");
    }
    this.#lastFailure = { offset, error, atMs: this.#nowMs };
    return error;
  }
}
