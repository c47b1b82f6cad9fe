import { ConsumedRecord } from "../core/consumed-record.ts";
import type { CursorOffsets } from "./core/topic-cursor.ts";
import type { Cluster } from "../connection/cluster.ts";
import { isOutage, OUTAGE_PAUSE_MS } from "../connection/retry-until.ts";
import type { ReplayOptions } from "./replay-options.ts";
import { type CopiedRecord, SharedTail } from "./shared-tail.ts";
import type { TopicBatch } from "./topic-batch.ts";
import { TopicReader } from "./topic-reader.ts";

/** A follower with this many unread bytes leaves the shared fetch. */
const INBOX_BYTES_MAX = 512 * 1024;

type Records<Key, Value> = Pick<TopicBatch<Key, Value>, "reader">;

/**
 * Continues a reader of one key with the records of a `SharedTail`. A follower that has fallen behind
 * the tail reads the gap by itself, through the key index if there is one.
 */
export class KeyFollower<Key, Value> {
  readonly #cluster: Cluster;
  readonly #options: ReplayOptions<Key, Value>;
  readonly #key: Uint8Array;
  /** Has the positions and the lifetime. It fetches nothing any more. */
  readonly #own: TopicReader<Key, Value>;
  readonly #batches = this.#follow();
  /** Set while the caller has read all that the tail has delivered. */
  #idle: { readonly tail: SharedTail; wake(): void } | undefined;

  constructor(
    cluster: Cluster,
    options: ReplayOptions<Key, Value>,
    key: Uint8Array,
    own: TopicReader<Key, Value>,
  ) {
    this.#cluster = cluster;
    this.#options = options;
    this.#key = key;
    this.#own = own;
  }

  /** The next records, which may include other keys. Counts the previous ones as read. */
  async nextLive(): Promise<Records<Key, Value>> {
    return (await this.#batches.next()).value;
  }

  /** Passes the records of other keys. That is done on demand, so an idle follower costs nothing. */
  updatePositions(): void {
    if (this.#idle !== undefined) this.#pass(this.#idle.tail.reader.positions);
  }

  async *#follow(): AsyncGenerator<Records<Key, Value>, never> {
    this.#own.stopFetching();
    for (;;) {
      try {
        yield* this.#followUntilBehind();
      } catch (error) {
        if (!isOutage(error)) throw error;
        await this.#own.scope.sleep(OUTAGE_PAUSE_MS);
      }
    }
  }

  async *#followUntilBehind(): AsyncGenerator<Records<Key, Value>, void> {
    const { scope } = this.#own;
    const known = await this.#cluster.topic(this.#options.topic, scope.signal);
    scope.check();
    const tail = SharedTail.of(this.#cluster, known, this.#key);
    const inbox: CopiedRecord[] = [];
    let inboxBytes = 0;
    let leftAt: CursorOffsets | undefined;
    let failure: { readonly error: unknown } | undefined;
    const leave = (): void => {
      leftAt ??= [...tail.reader.positions];
      stopListening();
      this.#wake();
    };
    const stopListening = tail.listen(this.#key, {
      onRecord: (record) => {
        if (inboxBytes >= INBOX_BYTES_MAX) return leave();
        inbox.push(record);
        inboxBytes += record.sizeBytes;
        this.#wake();
      },
      onFailed: (error) => {
        failure = { error };
        leave();
      },
    });
    const forget = scope.onClose(leave);
    try {
      const cursor = tail.reader.cursor ?? (await scope.race(tail.reader.start()));
      this.#own.checkRecreated();
      const isAhead = (at: number | undefined, partition: number): boolean =>
        (at ?? 0) > this.#positionIn(partition);
      if (tail.reader.positions.some(isAhead)) yield* this.#readUpTo(cursor);
      for (;;) {
        scope.check();
        if (inbox.length > 0) {
          const positions = leftAt ?? [...tail.reader.positions];
          inboxBytes = 0;
          yield this.#unread(inbox.splice(0));
          this.#pass(positions);
        } else if (failure !== undefined) throw failure.error;
        else if (leftAt !== undefined) return;
        else await new Promise<void>((wake) => (this.#idle = { tail, wake }));
      }
    } finally {
      forget();
      stopListening();
    }
  }

  async *#readUpTo(cursor: string): AsyncGenerator<Records<Key, Value>, void> {
    const range = { from: { cursor: await this.#own.start() }, to: { cursor } };
    const { scope } = this.#own;
    const gap = new TopicReader(this.#cluster, { ...this.#options, ...range }, { scope });
    try {
      for (let batch; (batch = gap.take() ?? (await gap.nextStored())) !== undefined;) yield batch;
      this.#pass(gap.positions);
    } finally {
      gap.scope.close();
    }
  }

  /** The tail may be behind this follower, and so deliver what it has read already. */
  #unread(copies: readonly CopiedRecord[]): Records<Key, Value> {
    const { topic, key, value } = this.#options;
    const serdes = { key, value };
    const records = copies
      .filter(({ partition, offset }) => offset >= this.#positionIn(partition))
      .map((copy) => new ConsumedRecord({ topic, partition: copy.partition, serdes }, copy))
      .values();
    return { reader: { next: () => records.next().value } };
  }

  #wake(): void {
    this.updatePositions();
    this.#idle?.wake();
    this.#idle = undefined;
  }

  #positionIn(partition: number): number {
    return this.#own.positions[partition] ?? 0;
  }

  #pass(positions: CursorOffsets): void {
    for (const [partition, at = 0] of positions.entries()) this.#own.pass(partition, at);
  }
}
