import type { ArchiveState } from "@stratalog/archive";
import { decodeUtf8, present } from "@stratalog/base";
import { type KeyedRecord, keyedRecords } from "@stratalog/log-store/testing";
import type { Frame } from "@stratalog/raft-host";
import { belongsToTransaction, producerIdOf } from "@stratalog/record-batch";
import type { TransactionStatus } from "@stratalog/transactions";
import { must } from "../raft/violation.ts";
import type { Coverage } from "./coverage.ts";

/** The first byte of the command that deletes records. */
const JSON_TAG = "{".charCodeAt(0);

interface Written extends KeyedRecord {
  /** Each transaction has a producer of its own. */
  readonly producerId: number | undefined;
}

/** All that a partition has ever committed, and the outcomes of its transactions. */
export class RecordHistory {
  /** The coordinator's decisions, by producer. */
  readonly phases = new Map<number, TransactionStatus["phase"]>();
  startOffset = 0;
  /** The state of the replica that has first applied the last committed entry. */
  archive: ArchiveState | undefined;
  readonly #coverage: Coverage;
  readonly #records: Written[] = [];
  readonly #acknowledged: KeyedRecord[] = [];
  #lastIndex = 0;
  #archiveIndex = 0;

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
  }

  get endOffset(): number {
    return this.#records.length;
  }

  commit({ index, kind, payload }: Frame): void {
    if (index <= this.#lastIndex) return;
    this.#lastIndex = index;
    if (kind === "data") {
      const producerId = belongsToTransaction(payload, 0) ? producerIdOf(payload, 0) : undefined;
      for (const record of keyedRecords(payload)) this.#records.push({ ...record, producerId });
    } else if (kind === "command" && payload[0] === JSON_TAG) {
      const { offset } = JSON.parse(decodeUtf8(payload)) as { offset: number };
      this.startOffset = Math.max(this.startOffset, offset);
      this.#coverage.add("records deleted");
      if (this.archive?.isOn === true && offset > this.archive.endOffset) {
        this.#coverage.add("records deleted before their upload");
      }
    }
  }

  /** Takes the archive's state of a replica that has applied an index. */
  observe(index: number, state: ArchiveState | undefined): void {
    if (index !== this.#lastIndex) return;
    if (index === this.#archiveIndex) {
      const [own, known] = [describe(state), describe(this.archive)];
      must(own === known, `replicas agree on the archive: ${own} and ${known} at index ${index}`);
      return;
    }
    if (state?.base !== undefined && state.base.madeMs !== this.archive?.base?.madeMs) {
      this.#coverage.add("base");
    }
    this.#archiveIndex = index;
    this.archive = state;
    const start = state?.isOn === true ? state.startOffset : this.startOffset;
    must(start === this.startOffset, `only a command moves the start: ${start} at index ${index}`);
  }

  acknowledge(baseOffset: number, records: readonly KeyedRecord[]): void {
    this.#acknowledged.push(...records.map((one, at) => ({ ...one, offset: baseOffset + at })));
  }

  /** For the end of a run, when every commit is known. */
  checkAcknowledged(): void {
    for (const record of this.#acknowledged) {
      const isKept = isSame(record, this.#records[record.offset]);
      must(isKept, `acknowledged records are kept: offset ${record.offset}`);
    }
    const visibleCount = this.visible(0, this.endOffset).length;
    this.#coverage.add("record", visibleCount);
    this.#coverage.add("record aborted", this.endOffset - visibleCount);
  }

  timestampAt(offset: number): number {
    return present(this.#records[offset], `record ${offset}`).timestampMs;
  }

  /** The records between two offsets that a reader must get. */
  visible(fromOffset: number, endOffset: number): readonly KeyedRecord[] {
    return this.#records.slice(fromOffset, endOffset).filter((record) => this.#isVisible(record));
  }

  aborted(fromOffset: number, endOffset: number): readonly Written[] {
    return this.#records.slice(fromOffset, endOffset).filter((record) => !this.#isVisible(record));
  }

  /** Throws unless each is the committed record of its offset, and they ascend. */
  checkTrue(found: readonly KeyedRecord[], what: string): void {
    let before = -1;
    for (const record of found) {
      const { offset } = record;
      const known = this.#records[offset];
      const isTrue = known !== undefined && isSame(record, known) && this.#isVisible(known);
      must(isTrue && offset > before, `${what} has committed records only: offset ${offset}`);
      before = offset;
    }
  }

  /** Throws unless these are exactly the committed records between two offsets. */
  checkEqual(found: readonly KeyedRecord[], from: number, end: number, what: string): void {
    this.checkTrue(found, what);
    const [own, all] = [offsetsOf(found), offsetsOf(this.visible(from, end))];
    must(own === all, `${what} has every record of [${from}, ${end}): ${own}, not ${all}`);
  }

  /** Throws unless these leave each key with the value that the records between two offsets do. */
  checkFold(found: readonly KeyedRecord[], from: number, end: number, what: string): void {
    this.checkTrue(found, what);
    const [own, all] = [offsetsOf(live(found)), offsetsOf(live(this.visible(from, end)))];
    must(own === all, `${what} folds to the state of [${from}, ${end}): ${own}, not ${all}`);
  }

  #isVisible({ producerId }: Written): boolean {
    return producerId === undefined || this.phases.get(producerId) === "committing";
  }
}

function isSame(one: KeyedRecord, other: KeyedRecord | undefined): boolean {
  return (
    one.value === other?.value && one.key === other.key && one.timestampMs === other.timestampMs
  );
}

function live(records: readonly KeyedRecord[]): readonly KeyedRecord[] {
  const last = new Map(records.map((record) => [record.key, record]));
  return records.filter((record) => record.value !== null && last.get(record.key) === record);
}

function offsetsOf(records: readonly KeyedRecord[]): string {
  return records.map(({ offset }) => offset).join();
}

/** A state that was stored has its fields in another order. */
function describe(state: ArchiveState | undefined): string {
  return JSON.stringify(Object.entries(state ?? {}).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
