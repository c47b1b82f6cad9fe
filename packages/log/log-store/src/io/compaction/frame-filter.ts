import { CodedError, present } from "@stratalog/base";
import {
  BatchFilter,
  belongsToTransaction,
  emptiedBatch,
  type FilteredRecord,
  withoutTransaction,
} from "@stratalog/record-batch";
import { Arena } from "../../core/compaction/arena.ts";
import { KeySet } from "../../core/compaction/key-set.ts";
import type { RoundOutcome } from "../../core/compaction/round-plan.ts";
import {
  type Outcomes,
  applyTransactionOutcome,
  unpackOutcomes,
} from "../../core/compaction/settlement.ts";
import { BlockTable } from "../../core/compression/block-table.ts";
import type { Frame } from "../../core/frame.ts";
import { createFrame } from "../../core/frame-codec.ts";
import { gapsFor } from "../../core/gap-frame.ts";
import { FileSystemError } from "../../ports/file-system.ts";
import type {
  Block,
  BlockReader,
  CompactionFilter,
  CompactionFilterRules,
  FilteredBlock,
} from "../../ports/compaction-filter.ts";
import { type ReadStored, readPlainBytes } from "../compression/read-blocks.ts";
import { decodeBlock, encodeBlock } from "./block-codec.ts";

export interface CompactionFilterOptions {
  /** Memory for the keys of a round. */
  readonly keyBytes: number;
  /** Seeds the hash of keys. No result depends on it. */
  readonly seed: number;
  /** What an erasure does with commands. By default they stay as they are. */
  readonly redact?: RedactCommand;
}

/**
 * Takes out of a command what it quotes of the records below an offset. Returns the payload itself
 * if that is nothing.
 */
type RedactCommand = (payload: Uint8Array, endOffset: number) => Uint8Array;

/** The compaction filter, in the caller's thread. */
export class FrameFilter implements CompactionFilter {
  readonly #options: CompactionFilterOptions;
  readonly #read: BlockReader;
  /** Shared, so that the results reach another thread without a copy. */
  readonly #results = new Arena(SharedArrayBuffer);
  readonly #opened = new Arena(ArrayBuffer);
  #round: CompactionFilterRound | undefined;

  constructor(options: CompactionFilterOptions, read: BlockReader) {
    this.#options = options;
    this.#read = read;
  }

  begin(rules: CompactionFilterRules): Promise<void> {
    this.#round = new CompactionFilterRound(rules, this.#options);
    return Promise.resolve();
  }

  async apply(blocks: readonly Block[]): Promise<readonly FilteredBlock[]> {
    this.#results.clear();
    const filtered: FilteredBlock[] = [];
    for (const block of blocks) filtered.push(await this.#filterOne(block));
    return filtered;
  }

  async #filterOne(block: Block): Promise<FilteredBlock> {
    try {
      const bytes = await this.#readFrames(block);
      if (bytes.length < block.endPosition - block.position) {
        throw new CodedError("STORAGE_DAMAGED", "the file ends too early");
      }
      return present(this.#round, "round").apply(bytes, this.#results);
    } catch (error) {
      throw asDamage(error, block);
    }
  }

  async #readFrames(block: Block): Promise<Uint8Array> {
    const { path, table } = block;
    if (table === undefined) return this.#read(block);
    this.#opened.clear();
    const frames = this.#opened.take(block.endPosition - block.position);
    const read: ReadStored = async (position, sizeBytes) =>
      this.#read({ path, position, endPosition: position + sizeBytes });
    const lostPosition = await readPlainBytes(read, new BlockTable(table), frames, block.position);
    if (lostPosition === undefined) return frames;
    throw new CodedError("STORAGE_DAMAGED", "a compressed block is invalid");
  }

  end(): Promise<RoundOutcome> {
    const round = present(this.#round, "round");
    const { coveredFrom, tombstoneOffset, endCommandOffset, unreadable } = round;
    this.#round = undefined;
    return Promise.resolve({ coveredFrom, tombstoneOffset, endCommandOffset, unreadable });
  }
}

/** Names the place of an error that means lost bytes. Any other error is returned as it is. */
function asDamage(error: unknown, { path, position, endPosition }: Block): unknown {
  const hasCode = CodedError.is(error) || error instanceof FileSystemError;
  if (!hasCode || !["STORAGE_DAMAGED", "EIO", "ENOENT"].includes(error.code)) return error;
  const problem = `${path} between bytes ${position} and ${endPosition}: ${error.message}`;
  return new CodedError("STORAGE_DAMAGED", `${problem}; the replica has to be replaced`);
}

/** Records come newest first, so a record is superseded exactly when its key was seen before. */
class CompactionFilterRound implements RoundOutcome {
  coveredFrom: number;
  tombstoneOffset: number | undefined;
  endCommandOffset: number | undefined;
  unreadable: RoundOutcome["unreadable"];
  readonly #rules: CompactionFilterRules;
  readonly #redact: RedactCommand | undefined;
  readonly #keys: KeySet;
  readonly #pinned: ReadonlySet<number>;
  readonly #outcomes: Outcomes;
  /** The changed batches of one block. */
  readonly #batches = new Arena(ArrayBuffer);
  readonly #allocate = (sizeBytes: number): Uint8Array => this.#batches.take(sizeBytes);
  readonly #filter = new BatchFilter(this.#allocate);
  #tombstonesRemovedBelow = 0;

  constructor(rules: CompactionFilterRules, { keyBytes, seed, redact }: CompactionFilterOptions) {
    this.#rules = rules;
    this.#redact = rules.isErasure ? redact : undefined;
    this.#keys = new KeySet(keyBytes, seed);
    this.#pinned = new Set(rules.pinnedOffsets);
    this.#outcomes = unpackOutcomes(rules.abortedRanges);
    this.coveredFrom = rules.keysFrom;
  }

  apply(block: Uint8Array, results: Arena): FilteredBlock {
    const frames = decodeBlock(this.#rules.group, block);
    this.#batches.clear();
    const rests = frames.toReversed().map((frame) => this.#restOf(frame));
    const kept: Frame[] = [];
    const removed: Frame[] = [];
    let isChanged = false;
    for (const frame of frames) {
      const rest = rests.pop();
      isChanged ||= rest !== frame && frame.kind !== "gap";
      if (rest === undefined) removed.push(frame);
      else kept.push(...gapsFor(removed.splice(0)), rest);
    }
    kept.push(...gapsFor(removed));
    return {
      ...encodeBlock(kept, this.#rules, results),
      isChanged: isChanged || kept.length < frames.length,
      tombstonesRemovedBelow: this.#tombstonesRemovedBelow,
    };
  }

  /** What stays of a frame; undefined when a gap can stand for it. */
  #restOf(frame: Frame): Frame | undefined {
    const { kind, term, index, baseOffset, span } = frame;
    if (kind === "command") return this.#keepsCommand(frame) ? this.#redacted(frame) : undefined;
    if (kind !== "data") return kind === "gap" ? undefined : frame;
    // Outcomes come first: an aborted record supersedes nothing.
    const settled = applyTransactionOutcome(frame.payload, this.#outcomes, this.#allocate);
    let payload = settled && this.#filter.filter(settled, this.#keeps);
    if (payload === "unreadable") {
      this.unreadable = { from: baseOffset, to: this.unreadable?.to ?? baseOffset + span };
      payload = settled;
    }
    if (this.#pinned.has(baseOffset)) payload ??= pinnedHeader(frame.payload);
    if (payload === frame.payload) return frame;
    return payload && createFrame({ kind, term, index, baseOffset, span, payload });
  }

  #redacted(frame: Frame): Frame {
    const payload = this.#redact?.(frame.payload, this.#rules.keysTo) ?? frame.payload;
    const { kind, term, index, baseOffset, span } = frame;
    if (payload === frame.payload) return frame;
    return createFrame({ kind, term, index, baseOffset, span, payload });
  }

  #keepsCommand({ payload, baseOffset }: Frame): boolean {
    if (payload[0] !== this.#rules.endTag) return true;
    if (baseOffset < this.#rules.endsExpiredOffset) return false;
    this.endCommandOffset = baseOffset;
    return true;
  }

  readonly #keeps = (record: Readonly<FilteredRecord>, bytes: Uint8Array): boolean => {
    if (record.isErasureMark) {
      // It stays for ever, because a replica that was down may still have its key's records.
      this.#isSuperseded(record, bytes);
      return true;
    }
    if (this.#rules.isErasure) {
      const { keyStart, keyLength } = record;
      return keyLength < 0 || !this.#keys.has(bytes, keyStart, keyStart + keyLength);
    }
    // A record without a key is older than the topic's policy. Kafka removes it too.
    if (record.keyLength < 0) return record.offset >= this.#rules.lastOffset;
    if (this.#isSuperseded(record, bytes)) return false;
    if (record.hasValue) return true;
    if (record.offset < this.#rules.expiredOffset) {
      this.#tombstonesRemovedBelow ||= record.offset + 1;
      return false;
    }
    this.tombstoneOffset = record.offset;
    return true;
  };

  #isSuperseded({ offset, keyStart, keyLength }: FilteredRecord, bytes: Uint8Array): boolean {
    if (offset >= this.#rules.keysTo) return false;
    if (offset < this.coveredFrom) return this.#keys.has(bytes, keyStart, keyStart + keyLength);
    const outcome = this.#keys.add(bytes, keyStart, keyStart + keyLength);
    if (outcome === "full") this.coveredFrom = offset + 1;
    return outcome === "known";
  }
}

/** With its bit, a header would open a transaction on a replica that never gets the end. */
function pinnedHeader(batch: Uint8Array): Uint8Array {
  const header = emptiedBatch(batch);
  return belongsToTransaction(header, 0) ? withoutTransaction(header) : header;
}
