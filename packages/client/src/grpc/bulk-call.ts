import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from "node:http2";
import { Metadata, status as Status } from "@grpc/grpc-js";
import { CodedError } from "@stratalog/base";
import {
  fromCallError,
  GrpcMessages,
  GRPC_MESSAGE_BYTES_MAX,
  httpStatusError,
  MESSAGE_PREFIX_BYTES,
  reuseReads,
  sizeOfParts,
  writeMessage,
} from "@stratalog/protocol";
import { endOfStream } from "../connection/core/end-of-stream.ts";
import { wasTurnedAway } from "../connection/core/unreachable-error.ts";
import type { OutgoingStream, StreamListener } from "../ports/transport.ts";
import type { BulkMethod } from "./bulk-methods.ts";
import { transportError } from "./unary-call.ts";

/** The call's connection and listener. */
export interface BulkCallOptions<Request, Response> {
  readonly method: BulkMethod<Request, Response>;
  readonly address: string;
  readonly listener: StreamListener<Response>;
  /** Whether anything can have reached the broker. */
  readonly wasConnected: () => boolean;
  /** Adds what the connection knows to the error of a stream that has broken. */
  readonly explain: (error: CodedError) => CodedError;
  /** Called before a message is written. */
  readonly onSend: (sizeBytes: number) => void;
  /** Pings the connection, if that is possible. */
  readonly ping: () => Promise<boolean> | undefined;
  /** Called when the stream is closed. */
  readonly onClosed: () => void;
}

/**
 * `write` reports congestion once this many bytes wait for the socket. A longer queue would only
 * delay records.
 */
const CONGESTED_BYTES = 1024 * 1024;

/** One stream in gRPC's wire format. */
export class BulkCall<Request, Response> implements OutgoingStream<Request> {
  receivedBytes = 0;
  readonly #stream: ClientHttp2Stream;
  readonly #options: BulkCallOptions<Request, Response>;
  readonly #messages = new GrpcMessages({
    admit: admitResponse,
    onMessage: (framed) => {
      const { listener, method } = this.#options;
      listener.onMessage(method.decode(framed.subarray(MESSAGE_PREFIX_BYTES)));
    },
  });
  #pendingBytes = 0;
  #drained: (() => void) | undefined;
  #isEnded = false;
  #isCancelled = false;
  #failure: Error | undefined;

  constructor(stream: ClientHttp2Stream, options: BulkCallOptions<Request, Response>) {
    this.#stream = stream;
    this.#options = options;
    stream.on("response", (headers) => this.#receiveHeaders(headers));
    stream.on("trailers", (headers) => this.#receiveStatus(headers));
    stream.on("data", (chunk: Buffer) => this.#receive(chunk));
    reuseReads(stream);
    stream.on("error", (error: Error) => {
      this.#failure = error;
    });
    stream.on("close", () => {
      this.#finish(this.#brokenError());
      options.onClosed();
    });
  }

  /** Whether the call has ended, or its connection is about to be closed after a GOAWAY frame. */
  get isClosing(): boolean {
    return this.#isEnded || this.#stream.session?.closed !== false;
  }

  /** Returns false when the caller should wait for `onDrain`. An ended call drops the request. */
  write(request: Request): boolean {
    if (this.#isEnded || this.#stream.closed || this.#stream.writableEnded) return true;
    const parts = this.#options.method.encode(request);
    this.#options.onSend(sizeOfParts(parts));
    this.#pendingBytes += writeMessage(this.#stream, parts, (_error, sizeBytes) =>
      this.#handleWritten(sizeBytes),
    );
    return this.#pendingBytes < CONGESTED_BYTES;
  }

  onDrain(callback: () => void): void {
    if (!this.#isEnded) this.#drained = callback;
  }

  async ping(): Promise<boolean> {
    return !this.#isEnded && (await this.#options.ping()) === true;
  }

  end(): void {
    this.#stream.end();
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#stream.close(constants.NGHTTP2_CANCEL);
    // The stream itself closes only once its connection can send, which a dead host prevents.
    process.nextTick(() => this.#finish(this.#brokenError()));
  }

  /** Ends the call with a retriable error, because its connection has no room for it. */
  refuse(): void {
    this.#finish(this.#callError(Status.UNAVAILABLE, "the connection has too many streams"));
  }

  #handleWritten(sizeBytes: number): void {
    this.#pendingBytes -= sizeBytes;
    const drained = this.#drained;
    if (drained === undefined || this.#pendingBytes > CONGESTED_BYTES / 2) return;
    this.#drained = undefined;
    drained();
  }

  #receive(chunk: Buffer): void {
    if (this.#isEnded) return;
    this.receivedBytes += chunk.length;
    try {
      this.#messages.push(chunk);
    } catch (error) {
      this.#finish(CodedError.from(error));
      this.cancel();
    }
  }

  /** The headers of a refused call already have the status. */
  #receiveHeaders(
    headers: IncomingHttpHeaders & { readonly ":status"?: number | undefined },
  ): void {
    if (headers["grpc-status"] !== undefined) this.#receiveStatus(headers);
    else if (headers[":status"] !== constants.HTTP_STATUS_OK) {
      this.#finish(httpStatusError(headers[":status"] ?? 0));
      this.cancel();
    }
  }

  #receiveStatus(headers: IncomingHttpHeaders): void {
    const code = Number(headers["grpc-status"]);
    const { address } = this.#options;
    // Even a clean end may leave batches unanswered, so it is reported as a retriable error.
    if (code === Status.OK) {
      this.#finish(endOfStream(address));
      return;
    }
    const text = headers["grpc-message"];
    const details = typeof text === "string" ? percentDecoded(text) : "";
    const isKnown = Number.isInteger(code) && code in Status;
    const metadata = Metadata.fromHttp2Headers(headers);
    this.#finish(this.#callError(isKnown ? code : Status.UNKNOWN, details, metadata));
  }

  /** The error of a stream that ended without a status. */
  #brokenError(): CodedError {
    const why = this.#failure?.message ?? "the connection ended";
    // The gRPC library words a failed dial this way, and `fromCallError` concludes from the wording
    // that nothing was sent.
    const mayHaveSent = this.#options.wasConnected();
    const text = mayHaveSent ? why : `No connection established. Last error: ${why}`;
    return this.#options.explain(this.#callError(Status.UNAVAILABLE, text));
  }

  #callError(code: Status, details: string, metadata = new Metadata()): CodedError {
    const { address } = this.#options;
    const cause = new Error(`${address}: ${details}`, { cause: this.#failure });
    const error = fromCallError(Object.assign(cause, { code, details, metadata }));
    return transportError(address, error);
  }

  #finish(error: CodedError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#drained = undefined;
    const { address, listener, method } = this.#options;
    const closed = new CodedError("CLOSED", `the connection to ${address} was closed`);
    // The status only ends the broker's side; the client's side would keep stream and connection
    // open.
    if (!this.#stream.closed) this.#stream.close(constants.NGHTTP2_CANCEL);
    const reason = this.#isCancelled ? closed : error;
    // Once connected, the broker may have stored batches, unless it has refused the connection.
    const isInDoubt = method.isWrite && this.#options.wasConnected() && !wasTurnedAway(error);
    listener.onEnd(isInDoubt ? reason.withOutcomeUnknown() : reason);
  }
}

/** No broker sends a response that this refuses. */
function admitResponse(sizeBytes: number, isCompressed: boolean): "whole" {
  if (!isCompressed && sizeBytes <= GRPC_MESSAGE_BYTES_MAX) return "whole";
  const message = `a response of ${sizeBytes} bytes is too large, or is compressed`;
  throw new CodedError("INTERNAL", message);
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    // The text violates the specification, but is still useful.
    return text;
  }
}
