import { decodeUtf8, encodeUtf8, present } from "@stratalog/base";
import { type BatchBuilder, decodeBatch, ERASE_HEADER } from "@stratalog/record-batch";
import { type Dice, must } from "@stratalog/simulator";
import { replaceRecords } from "../../../../packages/formats/record-batch/src/core/codec.ts";
import { BATCH_HEADER_BYTES } from "../../../../packages/formats/record-batch/src/core/header.ts";
import { encoderOf } from "../../../../packages/formats/record-batch/src/node/codecs.ts";
import { secretOf } from "./secret-search.ts";

/** Some entities are erased and created again all the time, and others live long. */
const KEY_COUNTS = [3, 10, 30];
const MARK_HEADERS = [{ key: ERASE_HEADER, value: null }];

interface Written {
  readonly key: string;
  readonly kind: "event" | "deletion" | "mark";
}

interface EventPlan {
  readonly isCompacted: boolean;
  readonly keyBytes: number;
  /** One record in so many is an erasure mark. */
  readonly markOdds: number;
  /** The offset below which records may have been deleted. */
  readonly deletedBelow: () => number;
  readonly nowMs: () => number;
}

/** What a `BatchWriter` has sent, and which of its records a log must or must not have. */
export class WrittenEvents {
  /** By offset. The last batch may not be stored yet. */
  readonly records: Written[] = [];
  /** False while the topic has no erasure. */
  mayErase = false;
  readonly #dice: Dice;
  readonly #plan: EventPlan;
  /** The offset of each key's newest mark that the cluster has confirmed. */
  readonly #confirmed = new Map<string, number>();
  #last: { readonly sequence: number; readonly batch: Uint8Array } | undefined;

  constructor(dice: Dice, plan: EventPlan) {
    this.#dice = dice;
    this.#plan = plan;
  }

  readonly batchAt = (builder: BatchBuilder, sequence: number): Uint8Array => {
    if (this.#last?.sequence === sequence) return this.#last.batch;
    for (let left = this.#dice.pick([1, 1, 2, 5]); left > 0; left--) this.#append(builder);
    const plain = builder.build();
    const batch = this.#dice.oneIn(3) ? gzipped(plain) : plain;
    this.#last = { sequence, batch };
    return batch;
  };

  #append(builder: BatchBuilder): void {
    const dice = this.#dice;
    const { keyBytes, markOdds, nowMs } = this.#plan;
    const key = `key ${dice.below(dice.pick(KEY_COUNTS))}`.padEnd(keyBytes);
    const isMark = this.mayErase && dice.oneIn(markOdds);
    const kind = isMark ? "mark" : dice.oneIn(10) ? "deletion" : "event";
    const secret = encodeUtf8(secretOf(this.records.length).padEnd(dice.pick([0, 50, 300])));
    // The headers of an ordinary tombstone are personal data too.
    const headers = { event: [], deletion: [{ key: "why", value: secret }], mark: MARK_HEADERS };
    const value = kind === "event" ? secret : null;
    const timestampMs = Math.floor(nowMs());
    builder.append({ key: encodeUtf8(key), value, headers: headers[kind], timestampMs });
    this.records.push({ key, kind });
  }

  /** The offsets of the marks below an offset. */
  marksBelow(endOffset: number): readonly number[] {
    return this.#offsets(0, endOffset).filter((offset) => this.#at(offset).kind === "mark");
  }

  /** Whether the cluster has confirmed this mark, or a later one of its key. */
  isConfirmed(mark: number): boolean {
    return mark <= (this.#confirmed.get(this.#at(mark).key) ?? -1);
  }

  confirm(mark: number): void {
    if (!this.isConfirmed(mark)) this.#confirmed.set(this.#at(mark).key, mark);
  }

  /** Whether a confirmed mark has removed the record at an offset. */
  readonly isErased = (offset: number): boolean =>
    this.#at(offset).kind !== "mark" && this.isConfirmed(offset);

  /** The offsets of the records in batches. Throws unless each is as it was written. */
  offsetsOf(batches: readonly Uint8Array[], who: string): readonly number[] {
    const records = batches.flatMap((batch) => [...decodeBatch(batch)]);
    return records.map(({ offset, key, value, headers }, at) => {
      const written = this.#at(offset);
      const secret = written.kind === "event" ? value : headers[0]?.value;
      const isRight =
        written.kind === "mark"
          ? headers[0]?.key === ERASE_HEADER
          : secret != null && decodeUtf8(secret).trimEnd() === secretOf(offset);
      const isOwn = key !== null && decodeUtf8(key) === written.key;
      must(isRight && isOwn, `${who} has a wrong record at offset ${offset}`);
      must(offset > (records[at - 1]?.offset ?? -1), `${who} has offset ${offset} out of order`);
      return offset;
    });
  }

  /** Throws if a record in a range is missing that nothing may remove. `key` narrows the range. */
  checkComplete(
    offsets: readonly number[],
    range: { readonly from: number; readonly to: number; readonly key?: string },
    who: string,
  ): void {
    const found = new Set(offsets);
    for (const offset of this.#offsets(range.from, range.to, range.key)) {
      const mayLack = (): boolean => this.#mayLack(offset, range.key !== undefined);
      must(found.has(offset) || mayLack(), `${who} lacks offset ${offset}`);
    }
  }

  /** Throws unless this is the revision of a key after the records below an offset. */
  checkRevision(key: string, revision: number | "none", endOffset: number): void {
    const last = this.#offsets(0, endOffset, key).at(-1);
    const expected = last !== undefined && this.#at(last).kind === "event" ? last : "none";
    const isTrimmed = revision === "none" && (last ?? 0) < this.#plan.deletedBelow();
    const problem = `${key.trimEnd()} has the revision ${revision} instead of ${expected}`;
    must(revision === expected || isTrimmed, problem);
  }

  #mayLack(offset: number, isByKey: boolean): boolean {
    const { key, kind } = this.#at(offset);
    if (offset < this.#plan.deletedBelow()) return true;
    // The key index of a compacted topic forgets a key's marks like its other tombstones.
    if (kind === "mark") return isByKey && this.#plan.isCompacted;
    const later = this.#offsets(offset + 1, this.records.length, key);
    if (this.#plan.isCompacted) return kind === "deletion" || later.length > 0;
    return later.some((each) => this.#at(each).kind === "mark");
  }

  #offsets(from: number, to: number, key?: string): readonly number[] {
    const all = Array.from({ length: to - from }, (_, at) => from + at);
    return key === undefined ? all : all.filter((offset) => this.#at(offset).key === key);
  }

  #at(offset: number): Written {
    return present(this.records[offset], "a record that was sent");
  }
}

/** `compressBatch` may use another thread, whose timing no seed decides. */
function gzipped(batch: Uint8Array): Uint8Array {
  const records = present(encoderOf("gzip"), "gzip").compress(batch.subarray(BATCH_HEADER_BYTES));
  return replaceRecords(batch, "gzip", records);
}
