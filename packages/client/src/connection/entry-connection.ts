import { CodedError } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import { isEndOfStream } from "./core/end-of-stream.ts";
import type {
  CallLimits,
  Connection,
  MethodRequest,
  MethodResponse,
  OutgoingStream,
  StreamListener,
  StreamName,
  UnaryName,
} from "../ports/transport.ts";
import { WaitingStream } from "./waiting-stream.ts";

interface EntryListener {
  onFailure?(error: CodedError): void;
  onClosed(): void;
}

/**
 * A connection through an entry, which can be replaced without ending its work. It has sockets of
 * its own, because the entry passes a broker's GOAWAY on to them.
 */
export class EntryConnection implements Connection {
  readonly address: string;
  readonly #inner: Connection;
  readonly #listener: EntryListener;
  readonly #streams = new Set<StreamListener<never>>();
  #callCount = 0;
  #isRetired = false;
  /** Why the client has broken the connection off. */
  #breach: CodedError | undefined;

  constructor(inner: Connection, listener: EntryListener) {
    this.address = inner.address;
    this.#inner = inner;
    this.#listener = listener;
  }

  async call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    limits: CallLimits,
  ): Promise<MethodResponse<S, M>> {
    this.#callCount++;
    try {
      return await this.#inner.call(service, method, request, limits);
    } catch (thrown) {
      if (!this.#isRetired) this.#listener.onFailure?.(CodedError.from(thrown));
      throw this.#breach ?? thrown;
    } finally {
      this.#callCount--;
      this.#closeIfOver();
    }
  }

  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
  ): OutgoingStream<MethodRequest<S, M>> {
    this.#streams.add(listener);
    const stream = new WaitingStream<MethodRequest<S, M>>();
    const inner = this.#inner.open(service, method, {
      onMessage: (message) => listener.onMessage(message),
      onEnd: (error) => {
        this.#streams.delete(listener);
        // A stream also ends with an error when its owner or its broker is done with it.
        const hasFailed = !stream.signal.aborted && !isEndOfStream(error);
        if (hasFailed && !this.#isRetired) this.#listener.onFailure?.(error);
        listener.onEnd(this.#breach ?? error);
        this.#closeIfOver();
      },
    });
    stream.attach(inner);
    return stream;
  }

  /** Closes the connection after its last call or stream. */
  retire(): void {
    this.#isRetired = true;
    this.#closeIfOver();
  }

  /** Asks the owners of the open streams to open them again, each when that loses nothing. */
  moveStreams(): void {
    for (const listener of this.#streams) listener.onBetterRoute?.();
  }

  /** Ends all calls and streams as if their connections had broken. */
  breakOff(): void {
    const message = `${this.address} has stopped responding`;
    this.#breach = new CodedError("REQUEST_TIMED_OUT", message).withOutcomeUnknown();
    this.close();
  }

  close(): void {
    this.#isRetired = true;
    this.#inner.close();
    this.#listener.onClosed();
  }

  #closeIfOver(): void {
    if (this.#isRetired && this.#callCount === 0 && this.#streams.size === 0) this.close();
  }
}
