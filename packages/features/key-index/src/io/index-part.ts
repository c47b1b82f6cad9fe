import { CodedError, present, SUBCODE } from "@stratalog/base";
import type {
  CloseReason,
  CompactionHold,
  ErasureMark,
  KeyedPart,
  PartContext,
  PartOwner,
  ProduceResult,
  RewriteLimit,
} from "@stratalog/partition";
import {
  hasSameContent,
  type IndexSettings,
  type MisplacedKey,
  NO_INDEX,
} from "../core/index-settings.ts";
import { MARKS_HASH } from "../core/key-hash.ts";
import { offsetOfPosting } from "../core/posting.ts";
import type {
  IndexStatus,
  KeyedRequest,
  KeyListRequest,
  KeyListResult,
  KeyReadRequest,
  KeyReadResult,
  PartitionKeys,
  VerifyPace,
} from "../ports/partition-keys.ts";
import { indexNotReady } from "./index-errors.ts";
import type { IndexOptions } from "./index-options.ts";
import { KeyLister } from "./key-lister.ts";
import { KeyReader } from "./key-reader.ts";
import { KeyedAppends, needsAppendCheck } from "./keyed-appends.ts";
import { ReplicaIndex } from "./replica-index.ts";

type Replica = Pick<PartOwner, "produce" | "onAvailable" | "listOffset">;

const ROW_BYTES = 32;
const INDEX_HOLD = { reason: "it waits for the key index, which is behind", expectedMs: 0 };

/**
 * The key index of one replica, which its topic's settings turn on and off. It is in no snapshot and
 * no copy: each replica derives its own from its log. A partition without one has no file, timer or
 * listener here.
 */
export class IndexPart implements KeyedPart, PartitionKeys {
  readonly name = "key-index";
  readonly #context: PartContext;
  readonly #options: IndexOptions;
  #replica: Replica | undefined;
  #appends: KeyedAppends | undefined;
  #settings = NO_INDEX;
  #index: ReplicaIndex | undefined;
  /** Set while the old index is being closed and the new one opened. It never rejects. */
  #reopening: Promise<ReplicaIndex | undefined> | undefined;
  #stopListening: (() => void) | undefined;

  constructor(context: PartContext, options: IndexOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Records from this offset on are in the deduplication window, and must not be removed. */
  get firstNeededOffset(): number | undefined {
    if (this.#settings.idWindowMs === 0) return undefined;
    return this.#index?.idSpan.fromOffset ?? 0;
  }

  /** Compaction stops here: the index must see each tombstone, and ids must keep their records. */
  get compactableOffset(): number {
    if (!isIndexed(this.#settings)) return Infinity;
    return Math.min(this.#index?.store.durableOffset ?? 0, this.firstNeededOffset ?? Infinity);
  }

  /** Undefined where erasure stops as compaction does. */
  get erasureLimit(): RewriteLimit | undefined {
    if (!this.#settings.erasesInWindow) return undefined;
    return { compactableOffset: this.#index?.store.durableOffset ?? 0, compactionHold: INDEX_HOLD };
  }

  get compactionHold(): CompactionHold {
    return this.#index !== undefined && this.compactableOffset === this.firstNeededOffset
      ? { reason: "message.id.window.ms keeps its records", expectedMs: this.#settings.idWindowMs }
      : INDEX_HOLD;
  }

  get status(): IndexStatus | undefined {
    if (this.#index === undefined) return undefined;
    const { highWatermark } = this.#context.state;
    const { store, follower } = this.#index;
    const { runs, rowCount } = store;
    return {
      indexedOffset: follower.committedOffset,
      highWatermark,
      diskBytes: runs.reduce((sum, run) => sum + run.sizeBytes, 0),
      memoryBytes: runs.reduce((sum, run) => sum + run.memoryBytes, ROW_BYTES * rowCount),
      firstNeededOffset: this.firstNeededOffset,
      rowCount,
    };
  }

  get isCatchingUp(): boolean {
    return isIndexed(this.#settings) && this.#index?.follower.hasBacklog !== false;
  }

  /**
   * The result of building the index in this partition. Only the leader has one, once it is
   * finished.
   */
  get buildOutcome(): "complete" | MisplacedKey | undefined {
    const { replication } = this.#context.state;
    const index = this.#reopening === undefined ? this.#index : undefined;
    if (index?.rules.settings.keys !== "building" || !replication.isLeaderReady) return undefined;
    if (index.store.endOffset === replication.nextOffset) return "complete";
    return index.follower.hasBacklog ? undefined : index.follower.misplaced;
  }

  attach(replica: Replica): void {
    this.#replica = replica;
  }

  /** Takes the topic's settings. */
  update(settings: IndexSettings): void {
    const before = this.#settings;
    this.#settings = settings;
    if (!hasSameContent(before, settings)) this.#reopen();
    else if (this.#index !== undefined) this.#index.rules = { ...this.#index.rules, settings };
  }

  maintain(): void {
    if (isIndexed(this.#settings) && this.#reopening === undefined) {
      if (this.#index === undefined || this.#index.store.broken !== undefined) this.#reopen();
      else this.#index.maintain();
    }
    this.#options.onMaintained?.();
  }

  produce(request: KeyedRequest): Promise<ProduceResult> {
    const replica = present(this.#replica, "the replica of an index");
    if (isIndexed(this.#settings)) {
      this.#appends ??= new KeyedAppends(this.#context, this.#options, replica, () => {
        return { settings: this.#settings, index: this.#index };
      });
    }
    if (this.#appends !== undefined) {
      return this.#appends.produce(request, this.#reopening ?? this.#index);
    }
    if (!needsAppendCheck(request)) return replica.produce(request);
    // The services refuse such requests too, but may have checked just before the settings changed.
    return replica.produce({ ...request, refusal: indexNotReady(this.#context.state.name) });
  }

  async list(request: KeyListRequest): Promise<KeyListResult> {
    const replica = present(this.#replica, "the replica of an index");
    const { offset: endOffset } = await replica.listOffset("latest");
    const { from = { endOffset, beforeOffset: endOffset } } = request;
    if (from.endOffset > endOffset) {
      const message = `the cursor is beyond the end of ${this.#context.state.name}: start without it`;
      const details = { subcode: SUBCODE.cursorBeyondEnd };
      throw new CodedError("OFFSET_OUT_OF_RANGE", message, { details });
    }
    const index = this.#withKeysUpTo(from.endOffset, await (this.#reopening ?? this.#index));
    return await new KeyLister(this.#context, this.#options, index, { ...request, from }).list();
  }

  async read(request: KeyReadRequest): Promise<KeyReadResult> {
    const replica = present(this.#replica, "the replica of an index");
    const { offset: endOffset } = await replica.listOffset("latest");
    const index = this.#withKeysUpTo(endOffset, await (this.#reopening ?? this.#index));
    const reader = new KeyReader(this.#context, this.#options, index, { endOffset, ...request });
    const result = await reader.read();
    // If the index was reopened, the files that were read may have been replaced, with another
    // seed.
    if (this.#index !== index) throw indexNotReady(this.#context.state.name);
    return result;
  }

  /** The first erasure mark from an offset on that is committed and indexed, on any replica. */
  async findMark(fromOffset: number): Promise<ErasureMark | undefined> {
    const index = await (this.#reopening ?? this.#index);
    if (index === undefined) return undefined;
    const { log } = this.#context.state;
    const endOffset = index.follower.committedOffset;
    const span = { fromOffset: Math.max(fromOffset, log.logStartOffset), endOffset };
    const offsets = (await index.store.findOldest(MARKS_HASH, span, 1)).map(offsetOfPosting);
    if (offsets.length === 0) return undefined;
    const { inflate } = this.#options;
    const { records } = await log.readRecords({ offsets, maxBytes: Infinity, inflate });
    return records.map(({ offset, timestampMs }) => ({ offset, timestampMs }))[0];
  }

  async verify(pace: VerifyPace): Promise<"intact" | "damaged"> {
    const index = await (this.#reopening ?? this.#index);
    return (await index?.store.verify(pace, () => this.#index === index)) ?? "intact";
  }

  /** "deleted" also removes the files. */
  async close(reason: CloseReason): Promise<void> {
    this.#options.onClosing?.();
    const wasIndexed = isIndexed(this.#settings);
    if (reason === "deleted") this.#settings = NO_INDEX;
    if (reason === "deleted" && wasIndexed) this.#reopen();
    await this.#reopening;
    await this.#closeIndex("flush");
    this.#settings = NO_INDEX;
  }

  save(): undefined {
    return undefined;
  }

  /** Nothing to do: the new log starts at a later offset, and the index skips ahead to it. */
  restore(): void {}

  dropProposed(): void {
    this.#index?.follower.dropProposed();
  }

  /** Throws INDEX_NOT_READY unless the index has the keys of all records below an offset. */
  #withKeysUpTo(endOffset: number, index: ReplicaIndex | undefined): ReplicaIndex {
    // The index only learns of commits at the end of the event-loop iteration, so update it now.
    index?.wake();
    const hasKeys = this.#settings.keys !== "off";
    if (hasKeys && index !== undefined && index.follower.committedOffset >= endOffset) return index;
    throw indexNotReady(this.#context.state.name);
  }

  #reopen(): void {
    const { state, logger } = this.#context;
    const reopening: Promise<ReplicaIndex | undefined> = Promise.resolve(this.#reopening)
      .then(() => this.#closeIndex("drop"))
      .then(() => this.#open())
      .catch((error: unknown) => {
        const fields = { partition: state.name, reason: CodedError.from(error).message };
        logger.warn(fields, "the key index could not be opened; retrying");
      })
      .then(() => {
        if (this.#reopening === reopening) this.#reopening = undefined;
        return this.#index;
      });
    this.#reopening = reopening;
  }

  async #open(): Promise<void> {
    const { fileSystem, directory } = this.#options;
    const settings = this.#settings;
    if (!isIndexed(settings)) {
      if (await fileSystem.exists(directory)) await fileSystem.removeDirectory(directory);
      return;
    }
    const index = await ReplicaIndex.open(this.#context, this.#options, settings);
    // The settings may have changed meanwhile. If they index other things, another reopening
    // follows.
    if (hasSameContent(settings, this.#settings)) {
      index.rules = { ...index.rules, settings: this.#settings };
    }
    this.#index = index;
    this.#stopListening = this.#replica?.onAvailable(() => index.wake());
    index.wake();
  }

  async #closeIndex(what: "flush" | "drop"): Promise<void> {
    const index = this.#index;
    this.#index = undefined;
    this.#stopListening?.();
    await index?.close(what);
  }
}

function isIndexed({ keys, idWindowMs }: IndexSettings): boolean {
  return keys !== "off" || idWindowMs > 0;
}
