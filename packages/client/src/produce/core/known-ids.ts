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

/** The records of a batch that was refused for its message ids. */
export interface SortedRecords {
  readonly duplicates: readonly KnownRecord[];
  /** What is still to be sent. The waiter of a message that was repeated answers its repeats too. */
  readonly rest: readonly WaitingRecord[];
}

/** Sorts a refused batch's records. Undefined if none can go, or for an append that is partly known. */
export function sortByKnownIds(
  batch: ProduceBatch,
  records: Iterable<RecordInput>,
  known: KnownIds,
): SortedRecords | undefined {
  const waiters = [...batch.waiters];
  const all = Array.from(records, (record, at): WaitingRecord => {
    return { record, waiter: waiters[at]?.waiter, tag: waiters[at]?.tag ?? 0 };
  });
  if (batch.condition !== undefined) return asOneAppend(all, known);
  const duplicates: KnownRecord[] = [];
  const unknown: WaitingRecord[] = [];
  for (const [at, one] of all.entries()) {
    const offset = known.get(at);
    if (offset === undefined) unknown.push(one);
    else duplicates.push({ ...one, offset });
  }
  const messages = firstOfEachMessage(unknown);
  if (messages.size === all.length) return undefined;
  const rest = Array.from(messages, ([first, repeats]) => withRepeats(first, repeats));
  return { duplicates, rest };
}

/** Maps the first record of each message to its repeats. Each record without an id is a first. */
function firstOfEachMessage(
  records: readonly WaitingRecord[],
): ReadonlyMap<WaitingRecord, readonly WaitingRecord[]> {
  const byFirst = new Map<WaitingRecord, WaitingRecord[]>();
  const byName = new Map<string | undefined, WaitingRecord[]>();
  for (const one of records) {
    const name = messageOf(one.record);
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
  return { duplicates, rest: [] };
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
