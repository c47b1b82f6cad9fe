import type { PointInTime } from "../core/public-time.ts";
import type { HttpRecord } from "./core/http-record.ts";

/** The options of `connect`. Every call of this client refuses options that it does not know. */
export interface HttpConnectOptions {
  /** The gateway's address, such as "http://127.0.0.1:9640". It may have a path. */
  readonly url: string;
  /** A token of the cluster. Default: none, which counts as the user `anonymous`. */
  readonly token?: string | undefined;
  /** Allows the token to go over plain HTTP to another host. Default: false. */
  readonly insecure?: boolean | undefined;
  /**
   * How long a call may take with all its attempts. For a read of many pages it limits each page,
   * and for a replay each outage. Default: 60,000.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Makes the requests. It must not repeat one, which could store a write twice, or throw for an
   * error status. Default: the global `fetch`.
   */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

/**
 * A client of the gateway. It keeps no connections of its own, so you need not close it.
 *
 * It repeats a failed write only if every record has an `id`, or if it is certain that nothing
 * was stored. Otherwise it throws a `CodedError` with `outcomeUnknown`.
 */
export interface HttpClient {
  /** Creates a producer. */
  producer(): HttpProducer;
  /**
   * Reads a topic's records, each once and in order within its partition. Without `follow`, it ends
   * with the records that were stored when the loop began.
   */
  replay(options: HttpReplayOptions): HttpReader<HttpRecord>;
  /** Opens the entities of a topic with a key index. Events are JSON, and `Event` is not checked. */
  stream<Event = unknown>(options: { readonly topic: string }): HttpEventStream<Event>;
  /** Opens a queue. It needs `topic` only if several topics have a queue of this name. */
  queue<Value = unknown, Result = unknown>(options: {
    readonly name: string;
    readonly topic?: string | undefined;
  }): HttpQueue<Value, Result>;
}

/** The option that every call has. */
export interface HttpCallOptions {
  /** Ends the call with ABORTED. A write that is in flight may still be stored. */
  readonly signal?: AbortSignal | undefined;
}

/** The headers of a record: an object, or an array if a name occurs more than once. */
export type HttpHeaders =
  | Readonly<Record<string, string | Uint8Array | null>>
  | readonly { readonly key: string; readonly value: string | Uint8Array | null }[];

/** What records and jobs have in common. */
export interface HttpContent<Value> {
  /** Records with the same key go to the same partition, and so stay in order. Default: no key. */
  readonly key?: string | Uint8Array | null | undefined;
  /** Strings and bytes are stored as they are, and anything else as JSON. */
  readonly value: Value;
  /** A message id, which makes the write safe to repeat. The topic needs deduplication. */
  readonly id?: string | undefined;
  /** Default: none. */
  readonly headers?: HttpHeaders | undefined;
  /** Default: chosen by the key or the id. */
  readonly partition?: number | undefined;
}

/** A record to send. The value `null` makes it a tombstone. */
export interface HttpNewRecord extends HttpContent<unknown> {
  /** The record's time. Default: now. */
  readonly timestamp?: PointInTime | undefined;
}

/** Where a record was stored. `JSON.stringify` writes the offset as a string. */
export interface HttpSendResult {
  /** The name of the topic. */
  readonly topic: string;
  /** The partition that the record went to. */
  readonly partition: number;
  /** The record's offset in that partition. */
  readonly offset: bigint;
  /** True if the id was known, which it also is if an earlier attempt of this call has stored it. */
  readonly duplicate: boolean;
  /** The ids of the cluster and the topic that the offset belongs to. */
  readonly origin?: string | undefined;
}

/** Sends records. Each call is a request, so await one before the next if their order matters. */
export interface HttpProducer {
  /** Sends a record, and resolves once it is stored. */
  send(
    record: HttpNewRecord & { readonly topic: string },
    options?: HttpCallOptions,
  ): Promise<HttpSendResult>;
  /** Sends up to 1,000 records. If only some may be stored, it throws a `PartialBatchError`. */
  sendBatch(
    batch: { readonly topic: string; readonly records: readonly HttpNewRecord[] },
    options?: HttpCallOptions,
  ): Promise<readonly HttpSendResult[]>;
}

/** The options of `follow`. */
export interface HttpFollowOptions extends HttpCallOptions {
  /** Reads only the records with this key. Default: all. */
  readonly key?: string;
  /** Where to start. Default: "earliest". */
  readonly from?:
    | "earliest"
    | "latest"
    | { readonly cursor: string }
    | { readonly timestamp: PointInTime }
    | undefined;
}

/** The options of `replay`. */
export interface HttpReplayOptions extends HttpFollowOptions {
  /** The name of the topic. */
  readonly topic: string;
  /**
   * Returns only the records before this time, as a time in `from` returns only those from then on.
   * Pass it again with a cursor. Default: all records up to the present end.
   */
  readonly to?: { readonly timestamp: PointInTime } | undefined;
  /** Goes on with new records, and once it has started, outlasts any outage. Default: false. */
  readonly follow?: boolean | undefined;
}

/** A read that resumes by itself when its connection breaks or falls silent. */
export interface HttpReader<Item> extends AsyncGenerator<Item, void, void> {
  /** The position after the last item that you received. Pass it as `from: { cursor }`. */
  readonly cursor: string | undefined;
  /** Fixes the start, such as "latest", without waiting for an item, and returns the cursor. */
  start(): Promise<string>;
}

/** The options of `read`. */
export interface HttpReadOptions extends HttpCallOptions {
  /** "backwards" returns the newest event first. Default: "forwards". */
  readonly direction?: "forwards" | "backwards" | undefined;
  /** The first revision to read, or an event's offset. Default: the oldest, or the newest. */
  readonly from?: string | bigint | undefined;
  /** The maximum number of events. Default: all. */
  readonly max?: number | undefined;
}

/** The result of `read`. */
export interface HttpReadResult<Event> {
  /** The events since the entity's last deletion. */
  readonly events: readonly Event[];
  /** The records of those events. */
  readonly records: readonly HttpRecord[];
  /** The entity's revision as an opaque string, or "none". Pass it as `expected`. */
  readonly revision: string;
  /** The `from` for the rest, if `max` has ended the read. */
  readonly next: string | undefined;
}

/** The options of `append`. */
export interface HttpAppendOptions extends HttpCallOptions {
  /**
   * The revision of an earlier result, an event's offset, "none", "some" or "any". If the entity is
   * at another revision, the call throws WRONG_EXPECTED_REVISION. Default: "any".
   */
  readonly expected?: string | bigint;
  /** A message id of printable ASCII, which makes the call safe to repeat. Default: none. */
  readonly id?: string | undefined;
  /** The headers of every event. Default: none. */
  readonly headers?: HttpHeaders | undefined;
}

/** The result of `append`, with the place of the last event. */
export interface HttpAppendResult extends HttpSendResult {
  /** The entity's new revision, as an opaque string. Pass it as `expected`. */
  readonly revision: string;
}

/** An item of `follow`. "caughtUp" comes once, after the events that were stored already. */
export type HttpFollowItem<Event> =
  | {
      readonly kind: "event";
      readonly key: string;
      readonly event: Event;
      readonly record: HttpRecord;
    }
  | { readonly kind: "deleted"; readonly key: string; readonly record: HttpRecord }
  | { readonly kind: "caughtUp" };

/** The entities of a topic. */
export interface HttpEventStream<Event> {
  /** Reads an entity's events. */
  read(key: string, options?: HttpReadOptions): Promise<HttpReadResult<Event>>;
  /** Appends events to an entity, all or none. */
  append(
    key: string,
    events: readonly Event[],
    options?: HttpAppendOptions,
  ): Promise<HttpAppendResult>;
  /** Yields the stored events and then new ones. Once it has started, it outlasts any outage. */
  follow(options?: HttpFollowOptions): HttpReader<HttpFollowItem<Event>>;
  /**
   * Deletes an entity by appending a tombstone, so that its revision becomes "none". Its records
   * stay in the topic. Only the SDK and the command line can erase them.
   */
  delete(key: string, options?: Omit<HttpAppendOptions, "headers">): Promise<HttpAppendResult>;
  /** Like `follow`, for one entity. Pass the revision of a `read` to get only what has come since. */
  followEntity(key: string, options?: HttpFollowEntityOptions): HttpReader<HttpFollowItem<Event>>;
}

/** The options of `followEntity`. */
export interface HttpFollowEntityOptions extends HttpCallOptions {
  /**
   * Begins after this revision of a read or a write, or after an event's offset. Default: "none",
   * which begins with the events since the entity's last deletion.
   */
  readonly after?: string | bigint | undefined;
  /** Continues from the `cursor` of an earlier `followEntity`. It overrides `after`. */
  readonly from?: { readonly cursor: string } | undefined;
}

/** A job to add. */
export interface HttpNewJob<Value> extends HttpContent<Value> {
  /** Delays the job by this many milliseconds. */
  readonly delayMs?: number | undefined;
  /** Delays the job until this time. */
  readonly at?: PointInTime | undefined;
  /** An integer from 0 to 9. Jobs with a higher priority run first. Default: 4. */
  readonly priority?: number | undefined;
  /** The number of attempts, including the first. Default: the queue's. */
  readonly attempts?: number | undefined;
  /** The delay after the first failure, in milliseconds. Default: the queue's. */
  readonly backoffMs?: number | undefined;
}

/** A job that was added. */
export interface HttpAddedJob extends HttpSendResult {
  /** An opaque name for `get`, `wait` and `result`, which you can store. */
  readonly job: string;
}

/** How a job has ended. */
export interface HttpEndedJob {
  /** The job's opaque name. */
  readonly job: string;
  /** Only "done" is a success. */
  readonly outcome: "done" | "dead" | "cancelled" | "replaced" | "lost" | "unknown" | "not-found";
  /** Why the last attempt has failed. */
  readonly error?: { readonly code: string; readonly message: string } | undefined;
}

/** What a queue knows of a job. It has an `outcome` once it has ended. */
export interface HttpJobStatus
  extends Omit<HttpAddedJob, "duplicate">,
    Partial<Omit<HttpEndedJob, "job">> {
  /** Where the job is in its life. */
  readonly state: "waiting" | "delayed" | "locked" | "retrying" | "dead" | "finished";
  /** The number of attempts so far. */
  readonly attempts?: number;
  /** The number of attempts that the job gets. */
  readonly maxAttempts?: number;
  /** When a delayed or retrying job becomes due, in milliseconds since 1970. */
  readonly dueMs?: number;
  /** What the job's handler has last reported. */
  readonly progress?: unknown;
}

/** Adds jobs and waits for them. A job is named by the result of `add`, or by its `job`. */
export interface HttpQueue<Value, Result> {
  /** Adds a job, and resolves once it is stored. */
  add(job: HttpNewJob<Value>, options?: HttpCallOptions): Promise<HttpAddedJob>;
  /** Adds up to 1,000 jobs. If only some may be stored, it throws a `PartialBatchError`. */
  addBatch(
    jobs: readonly HttpNewJob<Value>[],
    options?: HttpCallOptions,
  ): Promise<readonly HttpAddedJob[]>;
  /** Describes a job, or resolves with undefined if there is none. */
  get(
    job: string | { readonly job: string },
    options?: HttpCallOptions,
  ): Promise<HttpJobStatus | undefined>;
  /** Waits until a job has ended. Once the gateway has answered, it outlasts any outage. */
  wait(job: string | { readonly job: string }, options?: HttpCallOptions): Promise<HttpEndedJob>;
  /**
   * Waits like `wait`, and resolves with the JSON that the job has returned. The queue needs
   * `keepResultsMs`. Throws JOB_FAILED if the job did not succeed, and RESULT_NOT_AVAILABLE if its
   * result has expired or could not be kept.
   */
  result(job: string | { readonly job: string }, options?: HttpCallOptions): Promise<Result>;
  /**
   * Removes one job. In a queue with unique keys, `{ key }` names a job too. If the answer is lost,
   * the call is not repeated, and throws an error with `outcomeUnknown`.
   */
  cancel(
    job: string | { readonly job: string } | { readonly key: string },
    options?: HttpCancelOptions,
  ): Promise<HttpCancelOutcome>;
}

/** The options of `cancel`. */
export interface HttpCancelOptions extends HttpCallOptions {
  /** Also cancels a running job, and aborts its handler's `signal`. Default: false. */
  readonly abort?: boolean | undefined;
}

/**
 * The result of `cancel`. "aborted" is for a job that was running, "locked" for one that a worker
 * goes on with, and "not-found" for one that is done or does not exist.
 */
export type HttpCancelOutcome = "cancelled" | "aborted" | "locked" | "not-found";
