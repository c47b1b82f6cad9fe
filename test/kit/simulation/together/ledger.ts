import { CodedError, present } from "@stratalog/base";
import type { ConsumedRecord } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { secretOf } from "../erasure/secret-search.ts";
import { nameOf, type World } from "../runner/world.ts";
import { ID_WINDOW_MS, type SharedTopic } from "./shared-topic.ts";

/** A record that a client has tried to write. Its serial is in its value, or else in a header. */
export interface Written {
  readonly serial: number;
  readonly topic: SharedTopic;
  readonly partition: number;
  readonly key: string;
  readonly kind: "event" | "tombstone" | "mark";
  readonly value: string | null;
  readonly headers: Readonly<Record<string, string>>;
  readonly sentMs: number;
  id?: string | undefined;
  /** An `uncommitted` record is in a transaction whose commit has not been requested. */
  outcome: "uncommitted" | "unknown" | "stored" | "refused";
  offset?: number;
  /** Known once its writer has chosen it, or a reader has seen it. */
  timestamp?: number | undefined;
  /** Whether its writer has chosen an earlier timestamp than the present. */
  isDatedBack?: boolean;
  /** When a client first learned that it is stored. */
  storedMs?: number;
  /** When its erasure was confirmed. */
  erasedMs?: number;
}

/** A reader's claim that it got every record, of one key or of all, in the offsets [from, to). */
export interface Claim {
  readonly topic: SharedTopic;
  readonly partition: number;
  readonly key?: string;
  readonly from: number;
  readonly to: number;
}

export type ReadRecord = Pick<
  ConsumedRecord<unknown, unknown>,
  "topic" | "partition" | "offset" | "key" | "text" | "header"
> & { readonly timestamp?: number };

/** Some keys change all the time, and others keep their value for long. */
const KEY_COUNTS = [2, 6, 20];
const ledgers = new WeakMap<World, Ledger>();

/** What all workloads of a run have written and read, and the rules that hold for any of them. */
export class Ledger {
  /** The events of each acknowledged append. */
  readonly appends: (readonly Written[])[] = [];
  /** Called when a client first learns that a record is stored. */
  onLearned: ((record: Written) => void) | undefined;
  readonly #world: World;
  readonly #records = new Map<number, Written>();
  readonly #idCounts = new Map<string, number>();
  /** The highest log start that any replica has had, by partition. */
  readonly #starts = new Map<string, number>();
  /** These rules wait for the end, when the outcomes and offsets are known. */
  readonly #lastChecks: (() => void)[] = [];

  static of(world: World): Ledger {
    const ledger = ledgers.get(world) ?? new Ledger(world);
    ledgers.set(world, ledger);
    return ledger;
  }

  private constructor(world: World) {
    this.#world = world;
  }

  drawKey(): string {
    const { dice } = this.#world;
    return `k${dice.below(dice.pick(KEY_COUNTS))}`;
  }

  /** A new record, which the caller is about to write. */
  draw(topic: SharedTopic, key = this.drawKey(), kind: Written["kind"] = "event"): Written {
    const { dice, nowMs: sentMs } = this.#world;
    const serial = this.#world.next();
    const value = kind === "event" ? secretOf(serial).padEnd(dice.pick([0, 80, 400])) : null;
    const headers: Written["headers"] = value === null ? { serial: String(serial) } : {};
    const place = { topic, partition: topic.partitionOf(key), key };
    const record: Written = { serial, ...place, kind, value, headers, sentMs, outcome: "unknown" };
    this.#records.set(serial, record);
    return record;
  }

  /** Each key counts its message ids from 1, so all keys of a topic share them. */
  nextId({ topic, key }: Written): string {
    const name = `${topic.name}/${key}`;
    const count = (this.#idCounts.get(name) ?? 0) + 1;
    this.#idCounts.set(name, count);
    return `id ${count}`;
  }

  get(serial: number): Written | undefined {
    return this.#records.get(serial);
  }

  /** The records of a partition, whatever their outcome. */
  sent(topic: SharedTopic, partition: number): readonly Written[] {
    const all = [...this.#records.values()];
    return all.filter((each) => each.topic === topic && each.partition === partition);
  }

  /** The records that are known to be stored, in the order of their offsets. */
  stored(topic: SharedTopic): readonly (Written & { readonly offset: number })[] {
    const isStored = (each: Written): each is Written & { offset: number } =>
      each.topic === topic && each.outcome === "stored";
    return [...this.#records.values()].filter(isStored).sort((a, b) => a.offset - b.offset);
  }

  onStored(record: Written, at: number | bigint, who: string): void {
    const [offset, { outcome }] = [Number(at), record];
    must(
      outcome === "unknown" || outcome === "stored",
      `${who} has the ${outcome} ${describe(record)}`,
    );
    must(
      offset === (record.offset ?? offset),
      `${who} has ${describe(record)} at offset ${offset}`,
    );
    if (outcome === "stored") return;
    Object.assign(record, { outcome: "stored", offset, storedMs: this.#world.nowMs });
    this.#world.cluster.note(`${who}: ${describe(record)} is stored`);
    this.#world.coverage.add("record");
    this.onLearned?.(record);
  }

  onRefused(records: readonly Written[]): void {
    for (const record of records) {
      must(record.outcome !== "stored", `${describe(record)} was refused, but is stored`);
      record.outcome = "refused";
    }
  }

  /** Awaits a call that stores all of these records, or none. */
  async writing<T>(records: readonly Written[], call: Promise<T>): Promise<T> {
    this.#lastChecks.push(() => {
      const missing = records.find((each) => each.outcome !== "stored" && !this.mayLack(each));
      if (missing === undefined || records.every(({ outcome }) => outcome !== "stored")) return;
      must(false, `a write is stored without its ${describe(missing)}`);
    });
    try {
      return await call;
    } catch (error) {
      if (CodedError.is(error) && !error.outcomeUnknown) this.onRefused(records);
      throw error;
    }
  }

  /** Checks a record that a reader got in a read that began at `sinceMs`. */
  onRead(read: ReadRecord, who: string, sinceMs = 0): Written {
    const text = read.text() ?? null;
    const serial = Number(/\d+/.exec(text ?? read.header("serial") ?? "")?.[0]);
    const record = present(this.get(serial), `the record that ${who} has at offset ${read.offset}`);
    const { topic, partition, key, value, erasedMs = Infinity } = record;
    const isInPlace = read.topic === topic.name && read.partition === partition;
    must(
      isInPlace && String(read.key) === key && text === value,
      `${who} has a wrong ${describe(record)}`,
    );
    const { timestamp = record.timestamp } = read;
    record.timestamp ??= timestamp;
    must(timestamp === record.timestamp, `${who} has a wrong time for ${describe(record)}`);
    must(erasedMs >= sinceMs, `${who} has the erased ${describe(record)}`);
    this.onStored(record, read.offset, who);
    return record;
  }

  /** Checks that a read of a range is in order, and lacks only records that may be gone by now. */
  onRange(claim: Claim, got: readonly Written[], who: string): void {
    const { topic, partition, key, from, to } = claim;
    const offsets = [from - 1, ...got.map(({ offset }) => Number(offset))];
    const isOrdered = offsets.every((offset, at) => offset > (offsets[at - 1] ?? -Infinity));
    must(isOrdered, `${who} has ${topic.name}/${partition} out of order: ${offsets.join()}`);
    const then = { atMs: this.#world.nowMs, start: this.logStart(topic, partition) };
    this.#lastChecks.push(() => {
      for (const record of this.stored(topic)) {
        if (record.partition !== partition || record.key !== (key ?? record.key)) continue;
        if (record.offset < from || record.offset >= to || got.includes(record)) continue;
        const problem = `${who} has skipped ${describe(record)} at ${then.atMs.toFixed(0)} ms`;
        must(this.mayLack(record, then), problem);
      }
    });
  }

  /** The offset after the last record that a client knows to be stored. */
  end(topic: SharedTopic, partition: number): number {
    return (this.stored(topic).findLast((each) => each.partition === partition)?.offset ?? -1) + 1;
  }

  logStart({ name: topic }: SharedTopic, partition: number): number {
    const name = nameOf({ topic, partition });
    let start = this.#starts.get(name) ?? 0;
    for (const { hosted } of this.#world.cluster.replicasOf(name).values()) {
      start = Math.max(start, hosted.service?.logStartOffset ?? 0);
    }
    this.#starts.set(name, start);
    return start;
  }

  /** The features that may have removed a record by some time. */
  removers(
    record: Written,
    { atMs, start } = { atMs: Infinity, start: this.logStart(record.topic, record.partition) },
  ): readonly ("retention" | "erasure" | "compaction")[] {
    const { topic, key, kind, offset = 0 } = record;
    const later = [...this.#records.values()].filter((each) => {
      if (each === record || each.topic !== topic || each.key !== key || each.sentMs > atMs)
        return false;
      return (
        each.outcome === "unknown" || (each.outcome === "stored" && Number(each.offset) > offset)
      );
    });
    const reasons = {
      retention: offset < start,
      erasure: kind !== "mark" && later.some((each) => each.kind === "mark"),
      compaction: kind !== "event" || later.length > 0,
    };
    return (["retention", "erasure", "compaction"] as const).filter(
      (each) => topic.has(each) && reasons[each],
    );
  }

  mayLack(...record: Parameters<Ledger["removers"]>): boolean {
    return this.removers(...record).length > 0;
  }

  /** The first record of each topic that a reader must still get. */
  unread(
    topics: readonly SharedTopic[],
    got: ReadonlySet<Written>,
    who: string,
  ): readonly string[] {
    return topics.flatMap((topic) => {
      const missing = this.stored(topic).find((each) => !got.has(each) && !this.mayLack(each));
      return missing === undefined ? [] : `${who} lacks ${describe(missing)}`;
    });
  }

  /** Call it once every topic has been read to its end. */
  check(topics: readonly SharedTopic[]): void {
    for (const check of this.#lastChecks) check();
    for (const stored of topics.map((topic) => this.stored(topic))) {
      for (const [at, record] of stored.entries()) {
        for (const other of stored
          .slice(0, at)
          .filter((each) => each.partition === record.partition)) {
          const isRepeat =
            record.id !== undefined &&
            record.id === other.id &&
            record.key === other.key &&
            !(other.topic.erasesInWindow && this.removers(other).includes("erasure"));
          const isInWindow = isRepeat && Number(record.storedMs) - other.sentMs < ID_WINDOW_MS;
          if (!isInWindow && other.offset !== record.offset) continue;
          must(
            false,
            `${describe(other)} and ${describe(record)} share a key and an id, or an offset`,
          );
        }
      }
    }
  }
}

export function describe({ kind, serial, key, topic, partition, offset }: Written): string {
  return `${kind} ${serial} of ${key} (${topic.name}/${partition}@${offset ?? "?"})`;
}

/** A write that was acknowledged in an earlier millisecond than another began must come first. */
export function checkTimeOrder(got: readonly Written[], who: string): void {
  let newest: Written | undefined;
  for (const record of got) {
    if (newest !== undefined && Number(record.storedMs) + 1 <= newest.sentMs) {
      must(false, `${who} has ${describe(newest)} before the earlier ${describe(record)}`);
    }
    if (record.isDatedBack !== true && record.sentMs > (newest?.sentMs ?? -1)) newest = record;
  }
}
