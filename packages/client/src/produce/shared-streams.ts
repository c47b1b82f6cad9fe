import type { CodedError } from "@stratalog/base";
import type {
  AppendResult,
  Input,
  ProduceStreamRequest,
  ProduceStreamResponse,
} from "@stratalog/protocol";
import type { Connection, OutgoingStream } from "../ports/transport.ts";
import { WeakMembers } from "../runtime/weak-members.ts";

/** A producer's side of a produce stream. */
export interface StreamUser {
  /** Every user gets the rest of the broker's pause for a quota, before any result. */
  onThrottle(throttleMs: number): void;
  onResult(result: AppendResult): void;
  onDrain(): void;
  /** The user should leave once its batches are answered, and join again. */
  onBetterRoute(): void;
  onEnd(error: CodedError): void;
}

/** A producer's use of a stream, which other producers may use too. */
export interface StreamShare {
  /** Returns false when the stream is congested; `onDrain` follows. */
  write(request: Input<ProduceStreamRequest>): boolean;
  /** The user gets no more events. The stream ends with its last user. */
  leave(): void;
  /** Ends the stream for all its users, with this error. */
  fail(error: CodedError): void;
}

/** Up to this many producers have a stream of their own to a broker. Further ones share them. */
export const PRODUCE_STREAMS_MAX = 100;

const BY_CONNECTION = new WeakMap<Connection, SharedStreams>();

/** The produce streams of one client to one broker. Their number is bounded, that of users is not. */
export class SharedStreams {
  readonly #connection: Connection;
  readonly #streams = new Set<SharedStream>();
  #correlation = 0;

  static of(connection: Connection): SharedStreams {
    return BY_CONNECTION.getOrInsertComputed(connection, () => new SharedStreams(connection));
  }

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** A number for a batch that no other user of these streams has. */
  nextCorrelation(): number {
    return ++this.#correlation;
  }

  /** Opens a stream, or at the limit joins the one with the fewest users. */
  join(user: StreamUser): StreamShare {
    if (this.#streams.size >= PRODUCE_STREAMS_MAX) {
      const fewer = (a: SharedStream, b: SharedStream) => (b.userCount < a.userCount ? b : a);
      return [...this.#streams].reduce(fewer).join(user);
    }
    return this.#open().join(user);
  }

  #open(): SharedStream {
    const stream: SharedStream = new SharedStream(this.#connection, () =>
      this.#streams.delete(stream),
    );
    this.#streams.add(stream);
    return stream;
  }
}

/** One produce stream, which passes each result to the user that has sent the batch. */
class SharedStream {
  readonly #stream: OutgoingStream<Input<ProduceStreamRequest>>;
  readonly #onOver: () => void;
  /** Weak, because the stream must not keep a dropped, idle producer in memory. */
  readonly #users = new WeakMembers<StreamUser>(() => this.#cancel());
  /** The users of unanswered batches, by correlation. */
  readonly #senders = new Map<number | undefined, StreamUser>();
  readonly #congested = new Set<StreamUser>();
  #isThrottled = false;
  #awaitsDrain = false;
  #failure: CodedError | undefined;

  constructor(connection: Connection, onOver: () => void) {
    this.#onOver = onOver;
    this.#stream = connection.open("ProduceService", "produceStream", {
      onBetterRoute: () => {
        onOver();
        for (const user of this.#users) user.onBetterRoute();
      },
      onMessage: (message) => this.#receive(message),
      onEnd: (error) => {
        onOver();
        for (const user of this.#users) user.onEnd(this.#failure ?? error);
      },
    });
  }

  get userCount(): number {
    return this.#users.size;
  }

  join(user: StreamUser): StreamShare {
    const remove = this.#users.add(user);
    return {
      write: (request) => this.#write(user, request),
      leave: () => {
        this.#congested.delete(user);
        remove();
      },
      fail: (error) => {
        this.#failure = error;
        this.#cancel();
      },
    };
  }

  #write(user: StreamUser, request: Input<ProduceStreamRequest>): boolean {
    for (const { correlation } of request.appends ?? []) this.#senders.set(correlation, user);
    if (this.#stream.write(request)) return true;
    this.#congested.add(user);
    if (!this.#awaitsDrain) {
      this.#awaitsDrain = true;
      this.#stream.onDrain(() => this.#drain());
    }
    return false;
  }

  #drain(): void {
    const users = [...this.#congested];
    this.#awaitsDrain = false;
    this.#congested.clear();
    for (const user of users) user.onDrain();
  }

  #receive({ results, throttleMs }: ProduceStreamResponse): void {
    if (throttleMs > 0 || this.#isThrottled) {
      this.#isThrottled = throttleMs > 0;
      for (const user of this.#users) user.onThrottle(throttleMs);
    }
    for (const result of results) {
      const user = this.#senders.get(result.correlation);
      this.#senders.delete(result.correlation);
      user?.onResult(result);
    }
  }

  #cancel(): void {
    this.#onOver();
    this.#stream.cancel();
  }
}
