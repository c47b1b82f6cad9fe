import { encodeUtf8 } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import { must } from "@stratalog/simulator";
import { KEYS } from "./stream-history.ts";
import type * as History from "./stream-history.ts";

/** What the topics have at the end. */
export interface Remains {
  readonly entities: readonly History.StoredEntry[];
  readonly hooks: readonly History.StoredEntry[];
  /** Of each partition of the entities. */
  readonly logStarts: readonly number[];
  readonly isCompacted: boolean;
}

/** Throws `Violation` unless one order of each entity's writes, and one record for each id, explain a history. */
export function checkStreams(history: readonly History.StreamEvent[], remains: Remains): void {
  const seen = KEYS.flatMap((key) => new EntityCheck(key, history, remains).run());
  const names = new Set<string>();
  for (const { name } of [...seen, ...remains.hooks]) {
    must(!names.has(name), `${name} is stored twice`);
    names.add(name);
  }
  for (const event of history) {
    if (event.type === "known") must(names.has(event.name), `${event.name} is known, and lost`);
    if (event.type === "refused") must(!names.has(event.name), `${event.name} was refused`);
  }
  checkIds(history, remains.hooks, names);
}

function checkIds(
  history: readonly History.StreamEvent[],
  stored: readonly History.StoredEntry[],
  names: ReadonlySet<string>,
): void {
  const byId = new Map<string, History.StoredEntry>();
  for (const entry of stored) {
    const { id = entry.name } = entry;
    must(!byId.has(id), `${id} is stored at ${byId.get(id)?.offset} and at ${entry.offset}`);
    byId.set(id, entry);
  }
  for (const sent of history.filter((event) => event.type === "sent")) {
    const { name, id = name, offset, duplicate } = sent;
    const first = byId.get(id);
    const isThere =
      first?.offset === offset && first.partition === (sent.partition ?? first.partition);
    must(isThere, `${name} has heard that ${id} is at ${offset}; it is at ${first?.offset}`);
    must(names.has(name) !== duplicate, `${name} has heard "duplicate: ${duplicate}"`);
  }
}

/** The calls about one entity, against all its records that anybody has seen. */
class EntityCheck {
  readonly #key: string;
  readonly #calls: readonly Extract<History.StreamEvent, History.KeyCall>[];
  readonly #trims: readonly { readonly offset: number; readonly atMs: number }[];
  readonly #stored: readonly History.Entry[];
  readonly #entries: readonly History.Entry[];
  readonly #logStart: number;
  readonly #isCompacted: boolean;

  constructor(key: string, history: readonly History.StreamEvent[], remains: Remains) {
    const partition = partitionOfKey(encodeUtf8(key), remains.logStarts.length);
    this.#key = key;
    this.#calls = history.flatMap((event) => ("key" in event && event.key === key ? event : []));
    this.#trims = history.flatMap((event) =>
      event.type === "trimmed" && event.partition === partition ? event : [],
    );
    this.#stored = remains.entities.filter((entry) => entry.key === key);
    this.#logStart = remains.logStarts[partition] ?? 0;
    this.#isCompacted = remains.isCompacted;
    const byOffset = new Map<number, History.Entry>();
    const seen = this.#calls.flatMap((call) => ("entries" in call ? call.entries : []));
    for (const entry of [...seen, ...this.#stored]) {
      const { name } = byOffset.get(entry.offset) ?? entry;
      this.#must(name === entry.name, `has ${name} and ${entry.name} at ${entry.offset}`);
      byOffset.set(entry.offset, entry);
    }
    this.#entries = [...byOffset.values()].toSorted((a, b) => a.offset - b.offset);
  }

  /** Returns the entity's records. */
  run(): readonly History.Entry[] {
    this.#checkChain();
    const kept = new Set(this.#stored.map(({ offset }) => offset));
    const newest = this.#entries.at(-1);
    for (const entry of this.#entries) {
      const mayBeGone = this.#isCompacted && (entry !== newest || this.#mayBeNone(entry.offset));
      const isKept = kept.has(entry.offset) || entry.offset < this.#logStart || mayBeGone;
      this.#must(isKept, `has lost ${entry.name} at ${entry.offset}`);
    }
    for (const call of this.#calls) {
      if (call.type === "read") this.#checkRead(call);
      if (call.type === "appended") this.#checkHead(call, call.entries[0]?.offset ?? -1);
      if (call.type !== "conflict") continue;
      this.#must(call.head !== call.expected, `was refused at its revision ${call.head}`);
      this.#checkHead(call, call.head);
    }
    return this.#entries;
  }

  /** No update is lost: each follows the fact that it was decided on. */
  #checkChain(): void {
    const names = new Set(this.#entries.map(({ name }) => name));
    for (const [at, { name, after, offset }] of this.#entries.entries()) {
      const before = this.#entries[at - 1];
      if (after === undefined || after === before?.name) continue;
      const mayBeUnseen = this.#isCompacted || (before?.offset ?? -1) + 1 < this.#logStart;
      const holds =
        after === null ? this.#mayBeNone(before?.offset ?? -1) : mayBeUnseen && !names.has(after);
      this.#must(holds, `has ${name} at ${offset} after ${before?.name}, not after ${after}`);
    }
  }

  /** Whether the entity may have been without a revision once it had reached an offset. */
  #mayBeNone(offset: number): boolean {
    if (offset < this.#logStart) return true;
    if (this.#entries.some((entry) => entry.offset === offset && entry.isTombstone)) return true;
    return this.#calls.some((call) => {
      if (call.type !== "deleting") return false;
      // A deletion that has happened shows as a tombstone, unless compaction has removed that.
      const next = this.#entries.find((entry) => entry.offset > call.head);
      const mayBeDone = this.#isCompacted ? !next?.after || next.isTombstone : next?.isTombstone;
      return call.head >= Math.floor(offset) && mayBeDone;
    });
  }

  /** The newest offset that was answered before a call. A half stands for the tombstone after it. */
  #floorOf({ fromMs }: History.KeyCall): number {
    let floor = -1;
    for (const call of this.#calls) {
      if (call.atMs >= fromMs) continue;
      if ("entries" in call) floor = Math.max(floor, ...call.entries.map(({ offset }) => offset));
      if (!("head" in call) || call.head === "none") continue;
      floor = Math.max(floor, call.head + (call.type === "deleted" ? 0.5 : 0));
    }
    return floor;
  }

  /** The revision is not older than anything that was answered before the call. Returns that. */
  #checkHead(call: History.KeyCall & { readonly type: string }, head: History.Head): number {
    const floor = this.#floorOf(call);
    const what = `has the revision ${head} for the ${call.type} from ${call.fromMs}`;
    this.#must(head === "none" ? this.#mayBeNone(floor) : head >= floor, `${what}, after ${floor}`);
    if (head === "none") return floor;
    const entry = this.#entries.find(({ offset }) => offset === head);
    const mayBeUnseen = this.#isCompacted || head < this.#logStart;
    this.#must(entry ? entry.isTombstone !== true : mayBeUnseen, `${what}, which is no event`);
    const isTrimmed = this.#trims.some(({ offset, atMs }) => atMs < call.fromMs && head < offset);
    this.#must(!isTrimmed, `${what}, below the log start`);
    return floor;
  }

  #checkRead(read: History.ReadEvent): void {
    const { head, query, entries } = read;
    const floor = this.#checkHead(read, head);
    const offsets = entries.map(({ offset }) => offset);
    const sign = query.direction === "backwards" ? -1 : 1;
    const top = head === "none" ? Math.max(sign > 0 ? floor : -1, ...offsets) : head;
    const { from = -sign * Infinity } = query;
    const to = offsets.length === query.max ? (offsets.at(-1) ?? 0) : sign * Infinity;
    const wanted = this.#entries
      .map(({ offset }) => offset)
      .filter(
        (offset) => offset <= top && sign * offset >= sign * from && sign * offset <= sign * to,
      )
      .filter((offset) => {
        const mayBeGone = offset < this.#logStart || (this.#isCompacted && offset !== head);
        return !mayBeGone || offsets.includes(offset);
      });
    const text = String(sign > 0 ? wanted : wanted.toReversed());
    const what = `${JSON.stringify(query)} from ${read.fromMs}`;
    this.#must(text === String(offsets), `gives [${String(offsets)}], not [${text}], for ${what}`);
  }

  #must(holds: boolean, text: string): void {
    must(holds, `${this.#key} ${text}`);
  }
}
