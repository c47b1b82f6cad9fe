import { ANONYMOUS } from "@stratalog/services";
import { CodedError } from "@stratalog/base";
import {
  localized,
  type MethodEnvironment,
  type OpenStream,
  type Serve,
  type StreamHandler,
} from "../grpc/methods/method.ts";
import { errorThrough, type MethodCodec } from "./method-codec.ts";

/** Receives a stream's messages. `onEnd` is called exactly once, after the last message. */
export interface LocalStreamListener {
  onMessage(message: unknown): void;
  /**
   * REQUEST_TIMED_OUT when the broker ended the stream with success, because only the client should
   * end it.
   */
  onEnd(error: CodedError): void;
}

/** The part of a port that its streams use. */
export interface LocalTransport {
  readonly environment: MethodEnvironment;
  /** Runs a task on the other side, in order. */
  carry(task: () => void): void;
}

/** Messages on their way to the client at the same time, as with gRPC. */
const RESPONSES_INFLIGHT_MAX = 2;
/** Number of unread requests at which `write` returns false. */
const REQUESTS_QUEUED_MAX = 16;

/**
 * A stream between a client and a broker in the same process; this object is both ends. Messages
 * pass through the codec, so that they arrive as they would over gRPC.
 */
export class LocalStream implements OpenStream<unknown> {
  readonly peer: string;
  readonly principal = ANONYMOUS;
  readonly #port: LocalTransport;
  readonly #listener: LocalStreamListener;
  readonly #onOver: () => void;
  #handler: StreamHandler<unknown> | undefined;
  #codec: MethodCodec | undefined;
  /** Requests that the broker has not read; undefined marks the client's end. */
  #requests: unknown[] = [];
  #responsesInflight = 0;
  #isReading = true;
  #isDraining = false;
  #state: "open" | "over" = "open";
  #onDrain: (() => void) | undefined;

  constructor(options: {
    readonly port: LocalTransport;
    readonly peer: string;
    readonly listener: LocalStreamListener;
    readonly onOver: () => void;
  }) {
    this.#port = options.port;
    this.peer = options.peer;
    this.#listener = options.listener;
    this.#onOver = options.onOver;
  }

  // Client side

  /**
   * Sends a request. Returns false when the broker is behind; the client should then wait for
   * `onDrain`.
   */
  send(request: unknown): boolean {
    if (this.#state === "over") return true;
    this.#requests.push(request);
    this.#port.carry(() => this.#deliver());
    return this.#requests.length < REQUESTS_QUEUED_MAX;
  }

  /** Calls back once, when the broker has read all requests. */
  onDrain(callback: () => void): void {
    this.#onDrain = callback;
  }

  /** Ends the client's side. */
  finish(): void {
    if (this.#state === "open") this.send(undefined);
  }

  /** Ends both sides immediately. */
  cancel(): void {
    this.#close(new CodedError("CLOSED", "the stream was cancelled"));
  }

  // Broker side

  get isWritable(): boolean {
    return this.#state === "open" && this.#responsesInflight < RESPONSES_INFLIGHT_MAX;
  }

  /** Attaches the broker's handler, and delivers the requests that were sent before. */
  serve(serve: Serve<unknown, unknown>, codec: MethodCodec): void {
    if (this.#state === "over") return;
    this.#codec = codec;
    this.#guard(() => {
      this.#handler = serve(this);
    });
    this.#deliver();
  }

  write(response: unknown, onReleased?: () => void): void {
    if (this.#state === "over") return;
    const encode = (): unknown => this.#codec?.responseThrough(response);
    // As with a socket, lent memory is read only when its message leaves.
    const encoded = onReleased === undefined ? encode() : undefined;
    this.#responsesInflight++;
    this.#port.carry(() => {
      this.#responsesInflight--;
      if (this.#state === "over") return;
      this.#listener.onMessage(encoded ?? encode());
      onReleased?.();
      this.#guard(() => this.#handler?.onWritable());
    });
  }

  setReading(isReading: boolean): void {
    this.#isReading = isReading;
    if (isReading) this.#port.carry(() => this.#deliver());
  }

  /** Local clients are trusted, so memory is not limited here. */
  setHeldBytes(): boolean {
    return true;
  }

  end(): void {
    const stopping = new CodedError("BROKER_NOT_AVAILABLE", "the broker is stopping");
    const ended = new CodedError("REQUEST_TIMED_OUT", "the broker ended the stream");
    this.#endAfterResponses(this.#isDraining ? stopping : ended);
  }

  fail(error: unknown): void {
    this.#endAfterResponses(errorThrough(localized(this.#port.environment, error)));
  }

  /** Treats the stream as if the client had ended its side, because the port stops. */
  drain(): void {
    this.#isDraining = true;
    this.#isReading = false;
    if (this.#handler === undefined) this.end();
    else this.#guard(() => this.#handler?.onEnd());
  }

  /** Ends the stream after its connection closed. */
  cut(error: CodedError): void {
    this.#close(error);
  }

  #deliver(): void {
    while (this.#isReading && this.#handler !== undefined && this.#state === "open") {
      if (this.#requests.length === 0) break;
      const request = this.#requests.shift();
      this.#guard(() => {
        if (request === undefined) this.#handler?.onEnd();
        else this.#handler?.onMessage(this.#codec?.requestThrough(request));
      });
    }
    if (this.#requests.length > 0) return;
    const onDrain = this.#onDrain;
    this.#onDrain = undefined;
    onDrain?.();
  }

  /** Runs code of the broker's handler. An exception fails the stream. */
  #guard(task: () => void): void {
    if (this.#state === "over") return;
    try {
      task();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Closes the handler immediately, and the client's side after the written messages. */
  #endAfterResponses(error: CodedError): void {
    if (this.#state === "over") return;
    const handler = this.#handler;
    this.#handler = undefined;
    this.#isReading = false;
    handler?.onClose();
    this.#port.carry(() => this.#close(error));
  }

  #close(error: CodedError): void {
    if (this.#state === "over") return;
    this.#state = "over";
    this.#requests = [];
    const handler = this.#handler;
    this.#handler = undefined;
    handler?.onClose();
    this.#onOver();
    this.#listener.onEnd(error);
  }
}
