import type {
  Ack,
  End,
  HistoryEvent,
  Offsets,
  Place,
  Read,
  Send,
  Stored,
} from "./history-event.ts";

/** All that a history says about one value of a topic. */
export interface ValueInfo {
  readonly topic: string;
  readonly value: string;
  send: Send | undefined;
  transaction: TransactionInfo | undefined;
  readonly sightings: (Ack | Read | Stored)[];
}

/** All that a history says about one transaction. */
export interface TransactionInfo {
  readonly name: string;
  readonly values: ValueInfo[];
  readonly offsets: Offsets[];
  commitMs: number | undefined;
  end: End | undefined;
}

/** What became of a transaction. It stays unknown when none of its records could tell. */
export type Fate = End["outcome"];

type EventOf<Type> = Extract<HistoryEvent, { readonly type: Type }>;

/** Names a partition in maps and messages. */
export function nameOf({ topic, partition }: Place): string {
  return `${topic}/${partition}`;
}

/** Whether a reader of committed records got the value. An acknowledgement does not say that. */
export function isVisible({ sightings }: ValueInfo): boolean {
  return sightings.some(({ type }) => type !== "ack");
}

/** The outcome that the client got, or had to assume. */
export function claimOf({ commitMs, end }: TransactionInfo): Fate {
  return commitMs === undefined ? "aborted" : (end?.outcome ?? "unknown");
}

/** The events of a history, sorted by the values and transactions that they speak of. */
export class History {
  readonly events: readonly HistoryEvent[];
  /** Those that were sent come first, in the order of their sends. */
  readonly values = new Map<string, ValueInfo>();
  readonly transactions = new Map<string, TransactionInfo>();
  /** The log start of each trimmed partition, by topic. */
  readonly #starts = new Map<string, Map<number, number>>();
  /** The last stored record of each key in a compacted topic. */
  readonly #lastOfKey = new Map<string, Stored>();
  readonly #fates = new Map<TransactionInfo, Fate>();

  /** Throws `RangeError` for events that no correct writer of histories makes. */
  constructor(events: readonly HistoryEvent[]) {
    this.events = events;
    for (const send of this.all("send")) this.#addSend(send);
    for (const event of events) this.#add(event);
    const compacted = new Set(this.all("compacted").map(({ topic }) => topic));
    for (const stored of this.all("stored")) {
      const key = compacted.has(stored.topic) ? this.#value(stored).send?.key : undefined;
      if (key === undefined) continue;
      const name = `${stored.topic} ${key}`;
      if (stored.offset > (this.#lastOfKey.get(name)?.offset ?? -1)) {
        this.#lastOfKey.set(name, stored);
      }
    }
    for (const { name, commitMs, end } of this.transactions.values()) {
      if (end?.outcome !== "committed" || commitMs !== undefined) continue;
      throw new RangeError(`transaction ${name} ends as committed without a line "commit"`);
    }
  }

  all<Type extends HistoryEvent["type"]>(type: Type): readonly EventOf<Type>[] {
    return this.events.filter((event): event is EventOf<Type> => event.type === type);
  }

  /** The outcome that the client got; for an unknown one, what the records show. */
  fateOf(transaction: TransactionInfo): Fate {
    return this.#fates.getOrInsertComputed(transaction, () => {
      const claim = claimOf(transaction);
      if (claim !== "unknown") return claim;
      if (transaction.values.some(isVisible)) return "committed";
      return transaction.values.some((value) => this.isMissing(value)) ? "aborted" : "unknown";
    });
  }

  /** Whether every reader of committed records that passes the value's offset must get it. */
  isCommitted(info: ValueInfo): boolean {
    if (info.transaction === undefined) return info.sightings.length > 0;
    return this.fateOf(info.transaction) === "committed";
  }

  /** Whether a value is not stored in the end, and neither retention nor compaction explains it. */
  isMissing(info: ValueInfo): boolean {
    return !info.sightings.some(({ type }) => type === "stored") && !this.mayBeRemoved(info);
  }

  /** Whether retention or compaction may have taken a value. */
  mayBeRemoved({ topic, send, sightings: [seen] }: ValueInfo): boolean {
    const starts = this.#starts.get(topic);
    const last = send?.key === undefined ? undefined : this.#lastOfKey.get(`${topic} ${send.key}`);
    if (seen === undefined) return starts !== undefined || last !== undefined;
    if (seen.offset < (starts?.get(seen.partition) ?? 0)) return true;
    return last?.partition === seen.partition && seen.offset < last.offset;
  }

  #addSend(send: Send): void {
    const info = this.#value(send);
    if (info.send !== undefined) {
      throw new RangeError(`"${send.value}" is sent to ${send.topic} twice; values must be unique`);
    }
    info.send = send;
    info.transaction = send.txn === undefined ? undefined : this.#transaction(send.txn);
    info.transaction?.values.push(info);
  }

  #add(event: HistoryEvent): void {
    if (event.type === "ack" || event.type === "read" || event.type === "stored") {
      this.#value(event).sightings.push(event);
    } else if (event.type === "offsets") {
      this.#transaction(event.txn).offsets.push(event);
    } else if (event.type === "commit") {
      this.#transaction(event.txn).commitMs ??= event.atMs;
    } else if (event.type === "end") {
      this.#transaction(event.txn).end = event;
    } else if (event.type === "trimmed" && event.offset > 0) {
      const starts = this.#starts.getOrInsertComputed(event.topic, () => new Map<number, number>());
      starts.set(event.partition, Math.max(event.offset, starts.get(event.partition) ?? 0));
    }
  }

  #value({ topic, value }: Pick<Send, "topic" | "value">): ValueInfo {
    return this.values.getOrInsertComputed(`${topic} ${value}`, () => ({
      topic,
      value,
      send: undefined,
      transaction: undefined,
      sightings: [],
    }));
  }

  #transaction(name: string): TransactionInfo {
    return this.transactions.getOrInsertComputed(name, () => ({
      name,
      values: [],
      offsets: [],
      commitMs: undefined,
      end: undefined,
    }));
  }
}
