import { CodedError } from "@stratalog/base";
import type { ReplayOptions, ReplayPoint, ReplayProgress } from "@stratalog/client";
import type { RecordToWrite } from "../core/record-json.ts";
import { OpenReplay } from "./open-replay.ts";
import type { RouteCall } from "./route-call.ts";

/** What each broker may send ahead. */
const BUFFER_BYTES = 64 * 1024;
/** The same for pages of many records. With less, brokers send no compressed blocks. */
const PAGE_BUFFER_BYTES = 256 * 1024;
/** A page of fewer records would fetch far more than it needs with that buffer. */
const MANY_RECORDS = 100;
/** Brokers send whole batches, so a reader that is behind can hold a large one from each. */
const BEHIND_BYTES = 4 * 1024 * 1024;
/** One that has caught up passes each batch on as it arrives. Readers of keys share the batches. */
const CAUGHT_UP_BYTES = { topic: 1024 * 1024, key: 64 * 1024 };

/** Takes a record, and says whether to go on. */
export type RecordTaker = (record: RecordToWrite) => boolean | Promise<boolean>;

/** What to read. */
export interface ReadSubject {
  readonly topic: string;
  readonly key: string | undefined;
  readonly from: NonNullable<ReplayOptions["from"]>;
  /** Where the stored records end. Default: the topic's end when the read starts. */
  readonly to?: ReplayPoint | undefined;
  /** Whether new records may follow the stored ones. A time in `from` is then only a position. */
  readonly follows?: boolean;
}

/** Where the stored records end. */
type StoredEnd = Pick<ReplayOptions, "to" | "partitions">;

/** A read does not wait for open transactions, whose records come after its cursor. */
const CURRENT_END: StoredEnd = { to: "stable" };

/**
 * Reads a topic or one key for a request. Between its calls it holds only a cursor, so a slow
 * caller costs no buffers. A call that is interrupted after its start ends without an error.
 */
export class CursorReader {
  readonly #call: RouteCall;
  readonly #subject: ReadSubject;
  #position: { readonly cursor: string | undefined } | undefined;
  #end: StoredEnd;

  constructor(call: RouteCall, subject: ReadSubject) {
    this.#call = call;
    this.#subject = subject;
    this.#end = subject.to === undefined ? CURRENT_END : { to: subject.to };
  }

  /** The position after the last record that was taken. It is empty before the start. */
  get cursor(): string {
    return this.#position?.cursor ?? "";
  }

  /**
   * Reads the records that exist, and resolves with whether it has reached their end. If not, the
   * next call has the same end. Otherwise a caller that is slower than the writers would never
   * reach one.
   */
  async readStored(
    take: RecordTaker,
    onStart?: (partitionCount: number) => void,
  ): Promise<boolean> {
    await this.#call.lease.awaitRoom(BEHIND_BYTES);
    const stored = await this.#openStored(BUFFER_BYTES);
    try {
      const { partitions } = stored.replay.progress;
      onStart?.(partitions.length);
      const isAtEnd = await this.#readOpen(stored, take);
      this.#end = isAtEnd ? CURRENT_END : endOf(partitions);
      return isAtEnd;
    } finally {
      stored.close();
    }
  }

  /**
   * Like `readStored`, but goes on with the replay of the previous page, and keeps one for the next.
   * A new replay starts in any case, because that checks the cursor against the topic as it is now.
   */
  async readPage(take: RecordTaker, max = MANY_RECORDS): Promise<boolean> {
    const { client, exchange, lease } = this.#call;
    await lease.awaitRoom(BEHIND_BYTES);
    const bufferBytes = max < MANY_RECORDS ? BUFFER_BYTES : PAGE_BUFFER_BYTES;
    const started = await this.#openStored(bufferBytes);
    const kept = client.keptReplays.take(this.#place);
    if (kept === undefined) return await this.#readOrKeep(started, take);
    started.close();
    // Brokers check the permission when they send, which was before this request. If it is
    // missing or in doubt, the new replay gets their own answer.
    const mayRead = await client.mayRead(this.#subject.topic, exchange.signal).catch(() => false);
    if (mayRead && !(await this.#readOrKeep(kept, take))) return false;
    kept.close();
    // The topic may have grown since the kept replay has fixed its end.
    const rest = await this.#openStored(bufferBytes).catch((error: unknown) => {
      if (!exchange.signal.aborted) throw error;
    });
    return rest !== undefined && (await this.#readOrKeep(rest, take));
  }

  /** Waits for new records. Resolves with false if `take` has ended that, and else with true. */
  async readNew(take: RecordTaker): Promise<boolean> {
    const { client, exchange, lease } = this.#call;
    const { key } = this.#subject;
    lease.resize(key === undefined ? CAUGHT_UP_BYTES.topic : CAUGHT_UP_BYTES.key);
    let isTaking = true;
    const watched: RecordTaker = async (record) => (isTaking = await take(record));
    if (key === undefined) {
      const replay = client.log.replay({ ...this.#options(), follow: true });
      this.#position = replay;
      await this.#read(replay, watched);
    } else {
      // Unlike replays, the followers of single keys share one fetch.
      const { topic, ...options } = this.#options();
      const items = client.stream(topic).follow({ ...options, keys: [key] });
      this.#position = items;
      await this.#read(recordsIn(items), watched);
    }
    // A loop that follows ends without an error when its client closes.
    if (isTaking && !exchange.signal.aborted)
      throw new CodedError("CLOSED", "the client is closed");
    return isTaking;
  }

  /** What a later request must have in common with this one to continue it. */
  get #place(): string {
    const { topic, key, to } = this.#subject;
    return JSON.stringify([topic, key, to, this.cursor]);
  }

  /** Starts a replay of the stored records. It fetches nothing until it is read. */
  async #openStored(bufferBytes: number): Promise<OpenReplay> {
    const { client, exchange } = this.#call;
    const { key, follows = false } = this.#subject;
    const keys = key === undefined ? {} : { keys: [key] };
    const fail = (error: unknown): never => {
      throw exchange.interruption ?? error;
    };
    const { from } = this.#options();
    if (follows && typeof from === "object" && "timestamp" in from) {
      const following = client.log.replay({ ...this.#options(), follow: true });
      this.#position = { cursor: await following.start().catch(fail) };
    }
    const stored = new OpenReplay(client.log, {
      ...this.#options(),
      ...keys,
      ...this.#end,
      bufferBytes,
    });
    const starting = stored.during(exchange.signal, () => stored.replay.start());
    this.#position = { cursor: await starting.catch(fail) };
    return stored;
  }

  #readOpen(stored: OpenReplay, take: RecordTaker): Promise<boolean> {
    this.#position = stored.replay;
    return stored.during(this.#call.exchange.signal, () => this.#read(stored, take));
  }

  async #readOrKeep(stored: OpenReplay, take: RecordTaker): Promise<boolean> {
    const isAtEnd = await this.#readOpen(stored, take);
    // A kept record could be erased, and that confirmed, before the next request asks for it.
    if (isAtEnd || stored.isClosed || stored.replay.hasErasure) stored.close();
    else this.#call.client.keptReplays.keep(this.#place, stored, BEHIND_BYTES);
    return isAtEnd;
  }

  #options() {
    const { topic, from } = this.#subject;
    const start = this.#position === undefined ? from : { cursor: this.cursor };
    return { topic, from: start, bufferBytes: BUFFER_BYTES, signal: this.#call.exchange.signal };
  }

  async #read(records: AsyncIterable<RecordToWrite>, take: RecordTaker): Promise<boolean> {
    try {
      for await (const record of records) {
        const goesOn = take(record);
        if (goesOn !== true && !(await goesOn)) return false;
      }
      return true;
    } catch (error) {
      if (this.#call.exchange.signal.aborted) return false;
      throw error;
    } finally {
      // The SDK's reader still refers to its last batch.
      this.#position = { cursor: this.cursor };
    }
  }
}

/** It lists the partitions, because one that is added later has no records before this end. */
function endOf(ranges: ReplayProgress["partitions"]): StoredEnd {
  return {
    to: { offsets: Object.fromEntries(ranges.map(({ partition, end }) => [partition, end])) },
    partitions: ranges.map(({ partition }) => partition),
  };
}

async function* recordsIn(
  items: AsyncIterable<{ readonly kind: string; readonly record?: RecordToWrite }>,
): AsyncGenerator<RecordToWrite> {
  for await (const { record } of items) if (record !== undefined) yield record;
}
