/** The writable part of a grpc-js stream. */
interface Writable<Message> {
  write(message: Message, callback: (error?: Error | null) => void): boolean;
}

/** Messages passed to HTTP/2 at the same time: one being sent and one to follow. */
const INFLIGHT_MAX = 2;

/**
 * Writes messages as fast as HTTP/2 accepts them, and reports when it accepts more. The stream's
 * own buffer would hold sixteen messages of any size.
 */
export class StreamWriter<Message> {
  readonly #stream: Writable<Message>;
  readonly #onWritable: () => void;
  #inflightCount = 0;
  #isClosed = false;

  /** `onWritable` is called each time another message may be written. */
  constructor(stream: Writable<Message>, onWritable: () => void) {
    this.#stream = stream;
    this.#onWritable = onWritable;
  }

  get isWritable(): boolean {
    return !this.#isClosed && this.#inflightCount < INFLIGHT_MAX;
  }

  /** `onReleased` is called when the memory of the message is no longer in use. */
  write(message: Message, onReleased?: () => void): void {
    if (this.#isClosed) return;
    this.#inflightCount++;
    this.#stream.write(message, () => {
      onReleased?.();
      this.#inflightCount--;
      if (!this.#isClosed) this.#onWritable();
    });
  }

  /** Discards later messages and calls back no more. */
  close(): void {
    this.#isClosed = true;
  }
}
