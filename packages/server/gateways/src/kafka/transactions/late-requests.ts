/** A connection of a client. Two are the same only if they are the same object. */
export interface AgedConnection {
  readonly openedAtMs: number;
}

/** Where a request of a transaction has arrived. */
export interface Arrival {
  /** Names one epoch of one producer at one coordinator. */
  readonly producer: string;
  /** When this broker became that coordinator, by the clock of the connections. */
  readonly leadingSinceMs: number;
  readonly connection: AgedConnection;
}

interface Heard {
  readonly leadingSinceMs: number;
  /** The connection of the last request that passed. */
  current: AgedConnection | undefined;
  /** The connection of the last request, if that was turned away. */
  candidate: AgedConnection | undefined;
  /** The producer may have given up any connection that was opened before this time. */
  givenUpBeforeMs: number;
}

/**
 * Keeps a late request out of its producer's next transaction. Kafka's requests do not say which
 * transaction they mean, so an EndTxn that the network has delayed would end the following one
 * (KAFKA-17754).
 *
 * A client that gets no answer gives up its connection and repeats the request on a new one. So a
 * request is in doubt when its connection is older than one on which the producer was heard, or
 * older than this leadership: another coordinator may have served the producer in between. Such a
 * request is turned away once. A live client repeats it; an abandoned connection stays silent.
 */
export class LateRequests {
  readonly #producersMax: number;
  /** By producer, the least recently heard first. */
  readonly #heard = new Map<string, Heard>();
  /** The largest `givenUpBeforeMs` of the producers that were forgotten. */
  #forgottenBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(producersMax: number) {
    this.#producersMax = producersMax;
  }

  /** Notes an epoch that this leadership has just made, so that none of its requests is late yet. */
  begin(arrival: Omit<Arrival, "connection">): void {
    this.#recall(arrival, Number.NEGATIVE_INFINITY);
  }

  /**
   * Whether a request may take effect. A client that would not repeat it is believed when this
   * leadership has not heard of its producer: it would fail whenever its coordinator moves.
   */
  admits(arrival: Arrival, { wouldRepeat }: { readonly wouldRepeat: boolean }): boolean {
    const { connection, leadingSinceMs } = arrival;
    const unknownBeforeMs = Math.max(leadingSinceMs, this.#forgottenBeforeMs);
    const heard = this.#recall(arrival, wouldRepeat ? unknownBeforeMs : Number.NEGATIVE_INFINITY);
    const isLive =
      connection === heard.current ||
      connection === heard.candidate ||
      connection.openedAtMs >= heard.givenUpBeforeMs;
    if (!isLive) {
      heard.candidate = connection;
      return false;
    }
    heard.current = connection;
    heard.candidate = undefined;
    heard.givenUpBeforeMs = Math.max(heard.givenUpBeforeMs, connection.openedAtMs);
    return true;
  }

  /** What this leadership has heard of a producer; if nothing, a record with the given bound. */
  #recall(
    { producer, leadingSinceMs }: Omit<Arrival, "connection">,
    givenUpBeforeMs: number,
  ): Heard {
    const known = this.#heard.get(producer);
    const heard =
      known?.leadingSinceMs === leadingSinceMs
        ? known
        : { leadingSinceMs, current: undefined, candidate: undefined, givenUpBeforeMs };
    this.#heard.delete(producer);
    this.#heard.set(producer, heard);
    if (this.#heard.size > this.#producersMax) this.#forgetOlderHalf();
    return heard;
  }

  /** Many at a time, because a map finds its first entry slowly after many deletions. */
  #forgetOlderHalf(): void {
    for (const [producer, { givenUpBeforeMs }] of this.#heard) {
      if (this.#heard.size <= this.#producersMax / 2) return;
      this.#heard.delete(producer);
      this.#forgottenBeforeMs = Math.max(this.#forgottenBeforeMs, givenUpBeforeMs);
    }
  }
}
