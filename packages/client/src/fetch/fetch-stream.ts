import { CodedError } from "@stratalog/base";
import type {
  Codec,
  ConsumePartition,
  ConsumePush,
  ConsumeRequest,
  Input,
} from "@stratalog/protocol";
import { PROBE_AFTER_MS } from "../connection/core/stream-silence.ts";
import type { Connection, OutgoingStream } from "../ports/transport.ts";
import { FetchBuffer, type Sharing } from "./core/fetch-buffer.ts";

/** A partition to read, with the number that its pushes will carry. */
export type FeedSubscription = Input<ConsumePartition> & { readonly subscription: number };

/** Receives the events of a consume stream. */
export interface FetchStreamListener {
  onPush(push: ConsumePush): void;
  /** The broker is alive, but holds records back for the user's quota. */
  onThrottled(): void;
  /** The stream is relayed, and a new one would be direct. */
  onBetterRoute(): void;
  onEnd(error: CodedError): void;
}

/** How a stream is opened. */
export interface FetchStreamOptions {
  readonly clientId: string;
  /** Bytes of batches that may be in flight or unread. */
  readonly bufferBytes: number;
  readonly sharing: Sharing;
  readonly isUncommitted: boolean;
}

/** The most bytes of batches that the SDK asks for in one message. */
export const MESSAGE_BYTES = 512 * 1024;
const PARTITIONS_PER_MESSAGE = 1_000;
/** The subscription that tests a silent stream. Those of feeds begin at 1. */
const PROBE = 0;
/** Longer than a broker waits for its object store, which can hold up all reads of a stream. */
const SILENT_MS_MAX = 50_000;
/** What `@stratalog/record-batch` reads. */
const CODECS: readonly Codec[] = ["CODEC_GZIP", "CODEC_SNAPPY", "CODEC_LZ4", "CODEC_ZSTD"];

/** A consume stream to one broker. */
export class FetchStream {
  readonly buffer: FetchBuffer;
  readonly #stream: OutgoingStream<Input<ConsumeRequest>>;
  #messageCount = 0;
  #silence = { ms: 0, receivedBytes: 0 };
  #isProbing = false;
  #failure: CodedError | undefined;

  constructor(connection: Connection, options: FetchStreamOptions, listener: FetchStreamListener) {
    this.buffer = new FetchBuffer(options.bufferBytes, options.sharing, (credit) => {
      this.#stream.write({ credit });
    });
    this.#stream = connection.open("FetchService", "consume", {
      onBetterRoute: () => listener.onBetterRoute(),
      onMessage: (message) => {
        this.#messageCount++;
        this.#silence.ms = 0;
        if (this.#isProbing) this.unsubscribe(PROBE);
        this.#isProbing = false;
        if (message.pushes.length === 0 && !message.heartbeat) listener.onThrottled();
        for (const push of message.pushes) {
          const isLast = push.error !== null || push.readReplica > 0;
          if (isLast) this.buffer.remove(push.subscription);
          listener.onPush(push);
        }
      },
      onEnd: (error) => listener.onEnd(this.#failure ?? error),
    });
    const maxMessageBytes = Math.min(MESSAGE_BYTES, Math.max(1_024, options.bufferBytes));
    const { clientId, isUncommitted: uncommitted } = options;
    const reads = { codecs: CODECS, sparseBatches: true, joinedBatches: true };
    this.#stream.write({ open: { clientId, maxMessageBytes, uncommitted, ...reads } });
    this.#stream.write({ credit: { bytes: options.bufferBytes } });
  }

  /** Whether the broker has answered. It answers every subscription, also without records. */
  get hasAnswered(): boolean {
    return this.#messageCount > 0;
  }

  get messageCount(): number {
    return this.#messageCount;
  }

  /** Resolves with whether the broker responds to a ping now, and owes no answer on this stream. */
  async ping(): Promise<boolean> {
    const owesAnswer = !this.hasAnswered || this.#silence.ms > PROBE_AFTER_MS;
    return !owesAnswer && (await this.#stream.ping?.()) === true;
  }

  /**
   * Counts a period in which a partition had room, and got no push. After some of them the stream
   * subscribes to it once more, which a broker must answer, and ends if that brings nothing either.
   */
  noteSilence(
    periodMs: number,
    partition: Omit<FeedSubscription, "subscription">,
    isLost: (silentMs: number) => boolean,
  ): void {
    const { receivedBytes = 0 } = this.#stream;
    // A large message may take minutes on a slow line.
    if (receivedBytes !== this.#silence.receivedBytes) this.#silence = { ms: 0, receivedBytes };
    const silentMs = (this.#silence.ms += periodMs);
    if (silentMs >= SILENT_MS_MAX || isLost(silentMs)) {
      this.#failure = new CodedError("REQUEST_TIMED_OUT", `no response for ${silentMs} ms`);
      this.cancel();
    } else if (silentMs >= PROBE_AFTER_MS && !this.#isProbing) {
      this.#isProbing = true;
      const probe = { ...partition, subscription: PROBE, creditBytes: 1 };
      this.#stream.write({ subscribe: { partitions: [probe] } });
    }
  }

  /** A feed that has met damage gets no blocks, so that the broker opens and verifies them. */
  subscribe(wanted: readonly FeedSubscription[]): void {
    const shares = this.buffer.add(
      wanted.map(({ subscription }) => subscription),
      (at) => wanted[at]?.readerChecks === true,
    );
    const partitions = wanted.map((each, at) => ({
      ...each,
      creditBytes: shares[at]?.creditBytes,
      readsBlocks: shares[at]?.readsBlocks,
    }));
    for (let from = 0; from < partitions.length; from += PARTITIONS_PER_MESSAGE) {
      const some = partitions.slice(from, from + PARTITIONS_PER_MESSAGE);
      this.#stream.write({ subscribe: { partitions: some } });
    }
  }

  unsubscribe(subscription: number): void {
    this.buffer.remove(subscription);
    this.#stream.write({ unsubscribe: { subscriptions: [subscription] } });
  }

  cancel(): void {
    this.#stream.cancel();
  }
}
