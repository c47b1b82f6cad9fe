import { present } from "@stratalog/base";

/** How far one input of a join is. Every number is the offset of a next record. */
export interface InputProgress {
  /** Every record before it is done. */
  readonly passed: number;
  /** The records before it are known to be readable. Infinity while the input is not assigned. */
  readonly readableTo: number;
  /** The records before it are known to exist, also if a transaction holds them back. */
  readonly writtenTo: number;
}

/** A fetched record that is not done. */
export interface TimedRecord<Item> {
  readonly item: Item;
  readonly offset: number;
  readonly timeMs: number;
}

/** What a join does next. Inputs are named by their index. */
export type Turn<Item> =
  /** This record is handled now. */
  | { readonly state: "ready"; readonly item: Item }
  /** A record is being handled, or waits for its retry. */
  | { readonly state: "busy" }
  /** No input has a fetched record. */
  | { readonly state: "empty" }
  /** This input has records that have not arrived, and they may be earlier. */
  | { readonly state: "lagging"; readonly input: number }
  /** These inputs seem to be read to their ends, which their leaders must confirm. */
  | { readonly state: "unconfirmed"; readonly inputs: readonly [number, ...number[]] };

/** A leader's answer about one input. */
interface ConfirmedEnd {
  readonly end: number;
  /** For each input, the offset below which its records existed before the leader was asked. */
  readonly existedTo: readonly number[];
}

interface Input<Item> {
  readonly progress: InputProgress;
  records: TimedRecord<Item>[];
  /** The latest time of the records that are done, without those that had a wrong date. */
  latestMs: number;
  confirmed: ConfirmedEnd | undefined;
}

/** How many records of an input the merge wants at a time, to recognise a wrong date. */
export const MERGE_LOOKAHEAD = 16;
/** A smaller disorder is ordinary: a producer may take two minutes to deliver a record. */
const DISORDER_MS_MAX = 300_000;

/**
 * Merges the inputs of one partition number by time, one record at a time. Equal times go in the
 * order of the inputs, and each input keeps the order of its offsets.
 *
 * A record passes an input that has nothing fetched only if that input is done up to an end which
 * was asked for when the record already existed. So it follows all that was acknowledged before it
 * was sent, however late the pushes are. One answer serves all records that were known by then.
 */
export class JoinMerge<Item> {
  readonly #inputs: readonly Input<Item>[];
  /** The input whose first record has had its turn, and the time that it went by. */
  #current: { readonly input: Input<Item>; readonly timeMs: number } | undefined;

  constructor(inputs: readonly InputProgress[]) {
    this.#inputs = inputs.map((progress) => {
      return { progress, records: [], latestMs: -Infinity, confirmed: undefined };
    });
  }

  /** Adds an input's next record. */
  add(index: number, record: TimedRecord<Item>): void {
    this.#input(index).records.push(record);
  }

  /** Forgets the records of an input, which is read again from its `passed` offset. */
  restart(index: number): void {
    const input = this.#input(index);
    if (this.#current?.input === input) this.#current = undefined;
    input.records = [];
    input.latestMs = -Infinity;
  }

  /** Decides what happens next. After "ready", the join is "busy" until `finish`. */
  next(nowMs: number): Turn<Item> {
    if (this.#current !== undefined) return { state: "busy" };
    let [earliest, earliestMs] = [-1, Infinity];
    for (const [index, input] of this.#inputs.entries()) {
      const timeMs = orderTimeMs(input, nowMs);
      if (timeMs < earliestMs) [earliest, earliestMs] = [index, timeMs];
    }
    const input = this.#inputs[earliest];
    const record = input?.records[0];
    if (input === undefined || record === undefined) return { state: "empty" };
    const wait = this.#waitOf(earliest, record.offset);
    if (wait !== undefined) return wait;
    this.#current = { input, timeMs: earliestMs };
    return { state: "ready", item: record.item };
  }

  /** The record that had its turn is done. */
  finish(): void {
    const { input, timeMs } = present(this.#current, "a record that had its turn");
    this.#current = undefined;
    input.records.shift();
    input.latestMs = Math.max(input.latestMs, timeMs);
  }

  /** To be called before an input's leader is asked. Returns the function that takes the answer. */
  beginQuery(index: number): (end: number) => void {
    const existedTo = this.#inputs.map(({ progress }) => progress.writtenTo);
    return (end) => {
      this.#input(index).confirmed = { end, existedTo };
    };
  }

  /** What the record at an offset of one input has to wait for in the others. */
  #waitOf(own: number, offset: number): Turn<Item> | undefined {
    let inputs: [number, ...number[]] | undefined;
    for (const [index, { records, progress, confirmed }] of this.#inputs.entries()) {
      if (records.length > 0) continue;
      const end = Math.max(progress.readableTo, confirmed?.end ?? 0);
      if (progress.passed < end) return { state: "lagging", input: index };
      if (offset >= (confirmed?.existedTo[own] ?? 0)) inputs = [index, ...(inputs ?? [])];
    }
    return inputs && { state: "unconfirmed", inputs };
  }

  #input(index: number): Input<Item> {
    return present(this.#inputs[index], "an input of the join");
  }
}

/**
 * The time by which an input's first record is ordered, or Infinity without one. A record whose
 * date is too late goes at once, because the records of other keys would wait behind it. Its date
 * is in the future, or most of the next records continue from the time before it.
 */
function orderTimeMs<Item>({ records, latestMs }: Input<Item>, nowMs: number): number {
  const timeMs = records[0]?.timeMs;
  if (timeMs === undefined) return Infinity;
  const lowestMs = timeMs - DISORDER_MS_MAX;
  if (lowestMs > nowMs) return -Infinity;
  // Without a record before it, the next ones may as well be dated too early.
  if (lowestMs <= latestMs || latestMs === -Infinity) return timeMs;
  const following = records.slice(1, MERGE_LOOKAHEAD);
  const earlier = following.filter((each) => each.timeMs >= latestMs && each.timeMs < lowestMs);
  // So may a single one.
  return earlier.length > Math.max(1, following.length / 2) ? -Infinity : timeMs;
}
