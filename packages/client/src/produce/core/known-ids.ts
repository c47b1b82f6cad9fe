import { decodeUtf8 } from "@stratalog/base";
import { MESSAGE_ID_HEADER, type RecordInput } from "@stratalog/record-batch";
import type { RecordWaiter } from "./batch-waiters.ts";
import type { ProduceBatch } from "./produce-batch.ts";

/** The stored offset by a record's place in its batch. */
export type KnownIds = ReadonlyMap<number, number>;

/** A record of a batch with its waiter. */
interface WaitingRecord {
  readonly record: RecordInput;
  readonly waiter: RecordWaiter | undefined;
  readonly tag: number;
}

/** A record whose message id is stored, at `offset`. */
export interface KnownRecord extends Omit<WaitingRecord, "record"> {
  readonly offset: number;
}

/** A record whose id belongs to another key: to the record at `offset`, or else to one of its batch. */
interface ForeignRecord extends Omit<WaitingRecord, "record"> {
  readonly offset?: number;
}

/** The records of a batch that was refused for its message ids. */
export interface SortedRecords {
  readonly duplicates: readonly KnownRecord[];
  /** Only a cluster below feature level 11 has such records, and it cannot store them. */
  readonly foreign: readonly ForeignRecord[];
  /** What is still to be sent. The waiter of a message that was repeated answers its repeats too. */
  readonly rest: readonly WaitingRecord[];
}

/** Sorts a refused batch's records. Undefined for an append that is neither all known nor all new. */
export function sortByKnownIds(
  batch: ProduceBatch,
  records: Iterable<RecordInput>,
  known: KnownIds,
  ofOtherKeys: ReadonlySet<number>,
): SortedRecords | undefined {
  const waiters = [...batch.waiters];
  const all = Array.from(records, (record, at): WaitingRecord => {
    return { record, waiter: waiters[at]?.waiter, tag: waiters[at]?.tag ?? 0 };
  });
  if (batch.condition !== undefined)
    return ofOtherKeys.size > 0 ? undefined : asOneAppend(all, known);
  const duplicates: KnownRecord[] = [];
  const foreign: ForeignRecord[] = [];
  const unknown: WaitingRecord[] = [];
  for (const [at, one] of all.entries()) {
    const offset = known.get(at);
    if (offset === undefined) unknown.push(one);
    else (ofOtherKeys.has(at) ? foreign : duplicates).push({ ...one, offset });
  }
  const messages = firstOfEach(unknown, messageOf);
  if (messages.size < all.length) {
    const rest = Array.from(messages, ([first, repeats]) => withRepeats(first, repeats));
    return { duplicates, foreign, rest };
  }
  // No record is known or repeated, so the broker has objected to one id under several keys.
  const ids = firstOfEach(all, idOf);
  if (ids.size === all.length) return undefined;
  return { duplicates, foreign: [...ids.values()].flat(), rest: [...ids.keys()] };
}

/** Maps the first record with each name to the later ones. Each record without a name is a first. */
function firstOfEach(
  records: readonly WaitingRecord[],
  nameOf: (record: RecordInput) => string | undefined,
): ReadonlyMap<WaitingRecord, readonly WaitingRecord[]> {
  const byFirst = new Map<WaitingRecord, WaitingRecord[]>();
  const byName = new Map<string | undefined, WaitingRecord[]>();
  for (const one of records) {
    const name = nameOf(one.record);
    const later = byName.get(name) ?? [];
    if (byName.has(name)) later.push(one);
    else byFirst.set(one, later);
    if (name !== undefined) byName.set(name, later);
  }
  return byFirst;
}

/** The records of an append were stored together, so those without an id lie beside the others. */
function asOneAppend(all: readonly WaitingRecord[], known: KnownIds): SortedRecords | undefined {
  const [first] = known;
  const hasNewId = all.some(({ record }, at) => !known.has(at) && idOf(record) !== undefined);
  if (first === undefined || hasNewId) return undefined;
  const baseOffset = first[1] - first[0];
  const offsetAt = (at: number): number => known.get(at) ?? Math.max(0, baseOffset + at);
  const duplicates = all.map((one, at) => ({ ...one, offset: offsetAt(at) }));
  return { duplicates, foreign: [], rest: [] };
}

function withRepeats(first: WaitingRecord, repeats: readonly WaitingRecord[]): WaitingRecord {
  if (repeats.length === 0) return first;
  const waiter: RecordWaiter = {
    onStored: (where, offset, _tag, isDuplicate) => {
      first.waiter?.onStored(where, offset, first.tag, isDuplicate);
      for (const one of repeats) one.waiter?.onStored(where, offset, one.tag, true);
    },
    onFailed: (error) => {
      for (const one of [first, ...repeats]) one.waiter?.onFailed(error, one.tag);
    },
    isPartial: [first, ...repeats].some((one) => one.waiter === undefined),
  };
  return { ...first, waiter };
}

/** Names a message by its key and its id. */
function messageOf(record: RecordInput): string | undefined {
  const id = idOf(record);
  return id === undefined ? undefined : `${record.key?.join() ?? "none"}:${id}`;
}

function idOf({ headers = [] }: RecordInput): string | undefined {
  const id = headers.findLast(({ key }) => key === MESSAGE_ID_HEADER)?.value;
  return id === undefined || id === null ? undefined : decodeUtf8(id);
}
