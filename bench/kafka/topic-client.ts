/** The libraries wait for their last fetch when they close, by default for up to 5 s. */
export const FETCH_WAIT_MS = 100;
/** As in the Java client. By default two of the libraries commit after every fetch. */
export const COMMIT_INTERVAL_MS = 5_000;

/** A record as the libraries take it. */
export interface Message {
  readonly topic: string;
  readonly key: Buffer;
  readonly value: Buffer;
}

interface Sender extends AsyncDisposable {
  /** The records of a call, for a library that merges calls into batches. */
  readonly callCount?: number;
  /** Resolves when all records are acknowledged with `acks=all`. */
  send(messages: Message[]): Promise<unknown>;
}

/** One topic through one of Kafka's libraries for Node. */
export interface TopicClient {
  producer(): Promise<Sender>;
  /** Resolves when it has joined a new group, which reads from the first record. */
  consumer(onValue: (value: Buffer | null) => void): Promise<AsyncDisposable>;
}
