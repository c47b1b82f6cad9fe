import type { Uninferred } from "../core/uninferred.ts";
import type { WaitOptions } from "../produce/producer-requests.ts";
import type { EventStream } from "./event-stream.ts";
import type {
  AppendOptions,
  CommandOptions,
  DeleteOptions,
  Revision,
  StreamKey,
  WritePlace,
} from "./stream-types.ts";

/** The options of {@link Stratalog.updateStreams}. */
export interface UpdateStreamsOptions extends WaitOptions {
  /** How often to try before the call rejects with WRONG_EXPECTED_REVISION. Default: 100. */
  readonly attempts?: number | undefined;
}

/**
 * Collects the writes and conditions of {@link Stratalog.updateStreams}. If one of its calls fails,
 * nothing is stored, even if you catch the error.
 */
export interface StreamTransaction {
  /**
   * Runs a command on an entity of a stream that has a fold. `decide` also sees the events that
   * this transaction has given the entity so far. Resolves with the state that the entity will
   * have.
   */
  update<
    Event,
    Input,
    State,
    // Without this parameter, TypeScript would widen the literals in the events of `decide`.
    Options extends Omit<CommandOptions<Input, State>, "attempts" | "signal">,
  >(
    stream: EventStream<Event, Input, State>,
    key: StreamKey,
    options: Options,
  ): Promise<{ readonly state: State; readonly events: readonly Input[] }>;
  /** Adds events to an entity without reading it. */
  append<Event, Input, State>(
    stream: EventStream<Event, Input, State>,
    key: StreamKey,
    events: readonly Uninferred<Input>[],
    options?: Omit<AppendOptions<Uninferred<Input>>, "signal" | "expectedOrigin">,
  ): void;
  /** Requires an entity to be at a revision when the transaction is stored. */
  expect<Event, Input, State>(
    stream: EventStream<Event, Input, State>,
    key: StreamKey,
    revision: Revision | number | "some",
  ): void;
  /**
   * Deletes an entity without reading it. For later calls of this transaction it has no events, so
   * they can create it again. A revision in `expected` is the one before the transaction.
   */
  delete<Event, Input, State>(
    stream: EventStream<Event, Input, State>,
    key: StreamKey,
    options?: Omit<DeleteOptions, "signal" | "expectedOrigin">,
  ): void;
}

/** An entity that a transaction has written to. You can wait for it in a view or a group. */
export interface WrittenEntity {
  /** The entity's key, as you first passed it. */
  readonly key: StreamKey;
  /** The entity's new revision, or "none" after a deletion. For a duplicate, it is the current one. */
  readonly revision: Revision;
  /** The name of the topic. */
  readonly topic: string;
  /** The entity's partition. */
  readonly partition: number;
  /** The offset of the entity's last record. For a duplicate, it is at or after the original's end. */
  readonly offset: bigint;
  /** The ids of the cluster and the topic that the offset belongs to. A spread does not copy it. */
  readonly origin?: string | undefined;
}

/**
 * The result of {@link Stratalog.updateStreams}. `result` is what your function returned. A
 * duplicate has none, because that run stored nothing, and its `written` has the entities that the
 * run used. If the function wrote nothing, a wait for the whole result covers what it has read.
 */
export type UpdateStreamsResult<Result> = {
  readonly written: readonly WrittenEntity[];
  /** After `tx.delete` with `erase`: where the erasure marks are, which `describeErasure` checks. */
  readonly marks?: readonly WritePlace[];
} & (
  | { readonly duplicate: false; readonly result: Result }
  | { readonly duplicate: true; readonly result: undefined }
);
