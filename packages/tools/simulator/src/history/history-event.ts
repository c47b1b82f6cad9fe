/**
 * One line of a history, which any program can write as JSON. Rules for writers:
 *
 * - Values, and names of transactions, instances and readers, are unique in the whole history.
 * - `send`, `offsets` and `commit` are written before the call, so a killed process hides nothing.
 * - The lines of one instance or reader keep their order; otherwise the order is free.
 * - Times are milliseconds of a clock that all processes share.
 */
export type HistoryEvent =
  | Started
  | Send
  | Ack
  | Offsets
  | Commit
  | End
  | Read
  | Seek
  | Position
  | Stored
  | Trimmed
  | Compacted
  | Pipeline;

/** A partition of a topic. */
export interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** An instance took over its transactional id, at some moment from `fromMs` to `atMs`. */
export interface Started {
  readonly type: "started";
  readonly instance: string;
  readonly transactionalId: string;
  readonly fromMs: number;
  readonly atMs: number;
}

/** An instance of a producer is about to send a value; without `txn`, outside of transactions. */
export interface Send {
  readonly type: "send";
  readonly instance: string;
  readonly txn?: string;
  readonly topic: string;
  readonly value: string;
  /** Matters in compacted topics only. */
  readonly key?: string;
}

/** A send was acknowledged. */
export interface Ack extends Place {
  readonly type: "ack";
  readonly value: string;
  readonly offset: number;
}

/** A transaction is about to commit an offset. A group's offsets grow, and only in this way. */
export interface Offsets extends Place {
  readonly type: "offsets";
  readonly txn: string;
  readonly group: string;
  readonly offset: number;
}

/** The commit is about to be requested. A transaction without this line must abort. */
export interface Commit {
  readonly type: "commit";
  readonly txn: string;
  readonly atMs: number;
}

/** The outcome that the client got. Without this line a requested commit is unknown. */
export interface End {
  readonly type: "end";
  readonly txn: string;
  readonly outcome: "committed" | "aborted" | "unknown";
  readonly atMs: number;
}

/** A reader of committed records got one. Without `reader` no order is promised, as in a queue. */
export interface Read extends Place {
  readonly type: "read";
  readonly reader?: string;
  readonly offset: number;
  readonly value: string;
  readonly atMs: number;
}

/** A reader goes on at `offset`; without it anywhere, as after a rebalance. Readers begin so. */
export interface Seek extends Place {
  readonly type: "seek";
  readonly reader: string;
  readonly offset?: number;
}

/** A group's stable offset, -1 for none: asked for at `fromMs`, or without it after the run. */
export interface Position extends Place {
  readonly type: "position";
  readonly group: string;
  readonly offset: number;
  readonly fromMs?: number;
}

/** A committed record after the run, when nothing is open. Every topic is read so, once. */
export interface Stored extends Place {
  readonly type: "stored";
  readonly offset: number;
  readonly value: string;
}

/** Records below `offset` were deleted on purpose. */
export interface Trimmed extends Place {
  readonly type: "trimmed";
  readonly offset: number;
}

/** In this topic a record may go once a later one has its key. */
export interface Compacted {
  readonly type: "compacted";
  readonly topic: string;
}

/**
 * Topic `to` must have one output for each record of `from`. An output's value is its input's,
 * optionally followed by `|` and any text; it needs no `send`. With `group`, whose last positions
 * are given, outputs must also match the offsets.
 */
export interface Pipeline {
  readonly type: "pipeline";
  readonly from: string;
  readonly to: string;
  readonly group?: string;
}
