import type { CodedError } from "@stratalog/base";
import type {
  Codec,
  ConsumePartition,
  ConsumePush,
  ConsumeRequest,
  Input,
} from "@stratalog/protocol";
import type { Connection, OutgoingStream } from "../ports/transport.ts";

/** Receives the events of a consume stream. */
export interface FetchStreamListener {
  onPush(push: ConsumePush): void;
  /** The broker is alive, but holds records back for the user's quota. */
  onThrottled(): void;
  onEnd(error: CodedError): void;
}

/** How a stream is opened. */
export interface FetchStreamOptions {
  readonly clientId: string;
  /** Bytes of batches that may be in flight or unread. */
  readonly bufferBytes: number;
  readonly isUncommitted: boolean;
}

const MESSAGE_BYTES = 512 * 1024;
const PARTITIONS_PER_MESSAGE = 1_000;
/** What `@stratalog/record-batch` reads. */
const CODECS: readonly Codec[] = ["CODEC_GZIP", "CODEC_SNAPPY", "CODEC_LZ4", "CODEC_ZSTD"];

/**
 * A consume stream to one broker. The broker sends only as many bytes as it has credit for, at
 * first `bufferBytes`. The client returns the credit of bytes that were read, a quarter of the
 * buffer at a time, so that a fast reader never waits.
 */
export class FetchStream {
  readonly #stream: OutgoingStream<Input<ConsumeRequest>>;
  readonly #grantBytes: number;
  #readBytes = 0;
  #messageCount = 0;

  constructor(connection: Connection, options: FetchStreamOptions, listener: FetchStreamListener) {
    this.#grantBytes = Math.max(1, Math.floor(options.bufferBytes / 4));
    this.#stream = connection.open("FetchService", "consume", {
      onMessage: (message) => {
        this.#messageCount++;
        if (message.pushes.length === 0 && !message.heartbeat) listener.onThrottled();
        for (const push of message.pushes) listener.onPush(push);
      },
      onEnd: (error) => listener.onEnd(error),
    });
    const maxMessageBytes = Math.min(MESSAGE_BYTES, Math.max(1_024, options.bufferBytes));
    const { clientId, isUncommitted: uncommitted } = options;
    this.#stream.write({
      open: { clientId, maxMessageBytes, codecs: CODECS, sparseBatches: true, uncommitted },
    });
    this.#stream.write({ credit: { bytes: options.bufferBytes } });
  }

  /** Whether the broker has answered. It answers every subscription, also without records. */
  get hasAnswered(): boolean {
    return this.#messageCount > 0;
  }

  get messageCount(): number {
    return this.#messageCount;
  }

  /** Resolves with whether the broker has answered on this stream and responds to a ping now. */
  async ping(): Promise<boolean> {
    return this.hasAnswered && (await this.#stream.ping?.()) === true;
  }

  subscribe(partitions: readonly Input<ConsumePartition>[]): void {
    for (let from = 0; from < partitions.length; from += PARTITIONS_PER_MESSAGE) {
      const some = partitions.slice(from, from + PARTITIONS_PER_MESSAGE);
      this.#stream.write({ subscribe: { partitions: some } });
    }
  }

  unsubscribe(subscription: number): void {
    this.#stream.write({ unsubscribe: { subscriptions: [subscription] } });
  }

  /** Returns the credit of bytes that were read or dropped. */
  release(sizeBytes: number): void {
    this.#readBytes += sizeBytes;
    if (this.#readBytes < this.#grantBytes) return;
    this.#stream.write({ credit: { bytes: this.#readBytes } });
    this.#readBytes = 0;
  }

  cancel(): void {
    this.#stream.cancel();
  }
}
