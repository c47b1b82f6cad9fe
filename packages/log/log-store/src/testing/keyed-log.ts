import { assert, decodeUtf8, encodeUtf8, present } from "@stratalog/base";
import {
  BatchBuilder,
  belongsToTransaction,
  decodeBatch,
  ERASE_HEADER,
  patchBaseOffset,
  patchLeaderEpoch,
} from "@stratalog/record-batch";
import type { CompactionPolicy } from "../core/compaction/round-plan.ts";
import type { Outcomes } from "../core/compaction/settlement.ts";
import type { Frame } from "../core/frame.ts";
import { createFrame } from "../core/frame-codec.ts";
import type { FileSystem } from "../ports/file-system.ts";
import { compactionFilterOn } from "../io/compaction/file-system-filter.ts";
import type { CleaningRequest } from "../io/compaction/log-cleaner.ts";
import type { GroupLog } from "../io/groups/group-log.ts";
import type { FramePlace } from "./frames.ts";
import { TestTransactions } from "./test-transactions.ts";

/** A key and its value; null deletes, and is an erasure mark with "erase". */
export type Update = readonly [key: string | null, value: string | null, erase?: "erase"];

/** A record as text. */
export interface KeyedRecord {
  readonly offset: number;
  readonly timestampMs: number;
  readonly key: string | null;
  readonly value: string | null;
}

/** Compacts whatever there is, at once. */
export const EAGER_POLICY: CompactionPolicy = {
  minLagMs: 0,
  maxLagMs: 0,
  deleteRetentionMs: 0,
  minDirtyRatio: 0,
  mergeSpanMs: Infinity,
};

/** A request for a round in small blocks, without pauses. */
export function eagerRequest(
  fileSystem: FileSystem,
  stableOffset: number,
  keyBytes = 4_096,
): CleaningRequest {
  return {
    policy: EAGER_POLICY,
    filter: compactionFilterOn(fileSystem, { keyBytes, seed: 1 }),
    pace: {
      sizes: () => ({ blockBytes: 500, stepBytes: 800, syncBytes: 700 }),
      admit: () => Promise.resolve(),
    },
    stableOffset,
    transactions: new TestTransactions(),
    pinnedOffsets: () => [],
  };
}

/** A data frame; with a producer, one of a transaction. The timestamp of a record is its offset. */
export function keyedFrame(
  place: FramePlace,
  updates: readonly Update[],
  producerId?: number,
): Frame {
  const bytesOf = (text: string | null) => (text === null ? null : encodeUtf8(text));
  const builder = new BatchBuilder(
    producerId === undefined
      ? {}
      : { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true },
  );
  for (const [at, [key, value, erase]] of updates.entries()) {
    builder.append({
      key: bytesOf(key),
      value: bytesOf(value),
      timestampMs: place.baseOffset + at,
      headers: erase === undefined ? [] : [{ key: ERASE_HEADER, value: null }],
    });
  }
  const payload = builder.build();
  patchBaseOffset(payload, 0, place.baseOffset);
  patchLeaderEpoch(payload, 0, place.term);
  return createFrame({ kind: "data", ...place, span: updates.length, payload });
}

/** The records of a batch. */
export function keyedRecords(batch: Uint8Array): readonly KeyedRecord[] {
  return [...decodeBatch(batch)].map(({ offset, timestampMs, key, value }) => {
    return { offset, timestampMs, key: key && decodeUtf8(key), value: value && decodeUtf8(value) };
  });
}

/** What a reader from the log start gets. */
export async function readKeyed(
  log: GroupLog,
  outcomes?: Outcomes,
): Promise<readonly KeyedRecord[]> {
  const { logStartOffset, nextOffset: endOffset } = log;
  const records: KeyedRecord[] = [];
  for (let fromOffset = logStartOffset; fromOffset < endOffset;) {
    const read = await log.readBatches({ fromOffset, endOffset, maxBytes: 4_000 });
    assert(read.kind === "batches" && read.nextOffset > fromOffset, `no end from ${fromOffset} on`);
    // Only aborted batches leave a hole at the end.
    assert(read.batches.length > 0 || outcomes !== undefined, `no batch from ${fromOffset} on`);
    const visible = read.batches.filter((batch) => outcomes?.isAborted(batch) !== true);
    records.push(...visible.flatMap(keyedRecords));
    fromOffset = read.nextOffset;
    read.release?.();
  }
  return records.filter(({ offset }) => offset >= logStartOffset);
}

/** Every frame that was ever appended to a log, against which its compacted form is checked. */
export class FullLog {
  readonly transactions = new TestTransactions();
  readonly #frames = new Map<string, Frame>();

  add(frame: Frame): void {
    this.#frames.set(`${frame.term}/${frame.index}`, frame);
  }

  /** Throws unless Raft finds all entries, and a reader the view of the full log. */
  async check(log: GroupLog, cleanOffset: number): Promise<void> {
    const all = await this.#originalRecords(log, cleanOffset);
    const full = all.filter(({ offset }) => offset >= log.logStartOffset);
    const left = await readKeyed(log, this.transactions);
    const known = new Set(full.map((record) => JSON.stringify(record)));
    assert(
      left.every((record) => known.delete(JSON.stringify(record))),
      "a record has changed",
    );
    assert(viewOf(left) === viewOf(full), () => `the view ${viewOf(left)} is not ${viewOf(full)}`);
    const cleanKeys = left.filter(({ offset }) => offset < cleanOffset).map(({ key }) => key);
    assert(new Set(cleanKeys).size === cleanKeys.length, `a key is twice below ${cleanOffset}`);
    const offsets = new Set(left.map(({ offset }) => offset));
    assert(left.at(-1)?.offset === full.at(-1)?.offset, "the last record is gone");
    for (const { offset } of lastRecords(full)) {
      assert(offsets.has(offset) || offset < log.tombstonesRemovedBelow, `${offset} is missing`);
    }
  }

  async #originalRecords(log: GroupLog, cleanOffset: number): Promise<readonly KeyedRecord[]> {
    const records: KeyedRecord[] = [];
    for (let next = log.firstIndex; next <= log.lastIndex;) {
      const frames = await log.fetchFrames(next, log.lastIndex + 1, 900);
      assert(frames !== "compacted" && frames.length > 0, `no entry ${next}`);
      for (const { kind, term, index, baseOffset, span, payload } of frames) {
        const original = present(this.#frames.get(`${term}/${index}`), `entry ${term}/${index}`);
        const isSame = baseOffset === original.baseOffset && span === original.span;
        assert(index === next++ && isSame && log.term(index) === term, `entry ${index} has moved`);
        if (original.kind !== "data") {
          const mayGo = original.kind === "command" && baseOffset < log.endsRemovedBelow;
          assert(kind === original.kind || mayGo, `the ${original.kind} at ${index} is gone`);
          continue;
        }
        const isUnsettled = kind === "data" && belongsToTransaction(payload, 0);
        assert(!isUnsettled || baseOffset >= cleanOffset, `batch ${index} is not settled`);
        if (this.transactions.isAborted(original.payload)) continue;
        records.push(...keyedRecords(original.payload));
      }
    }
    return records;
  }
}

function lastRecords(records: readonly KeyedRecord[]): readonly KeyedRecord[] {
  return [...new Map(records.map((record) => [record.key, record])).values()];
}

/** The offsets of the live records. */
function viewOf(records: readonly KeyedRecord[]): string {
  const live = lastRecords(records).filter(({ value }) => value !== null);
  return live
    .map(({ offset }) => offset)
    .toSorted((a, b) => a - b)
    .join();
}
