import { ANONYMOUS } from "@stratalog/services";
import { CodedError, type Timers } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import { type AnyMethod, localized } from "../grpc/methods/method.ts";
import { LocalStream, type LocalStreamListener, type LocalTransport } from "./local-stream.ts";
import { errorThrough, methodCodec, unknownMethod } from "./method-codec.ts";

/** The part of a port that its connections use. */
interface ConnectionPort extends LocalTransport {
  readonly timers: Timers;
  readonly isOpen: boolean;
  readonly isStopping: boolean;
  method(service: ServiceName, name: string): AnyMethod | undefined;
}

/** Time limit and cancellation of a unary call. */
export interface LocalCallLimits {
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** The client's side of a stream. */
export interface LocalOutgoingStream {
  /**
   * Sends a message. Returns false when the broker is behind; the client should then wait for
   * `onDrain`.
   */
  write(message: unknown): boolean;
  onDrain(callback: () => void): void;
  end(): void;
  cancel(): void;
}

/** An open unary call. */
interface OpenCall {
  /** Ends the call for the client immediately. */
  cut(error: CodedError): void;
  /** Aborts the work on the call. */
  abort(): void;
}

/**
 * A client's connection to a broker in the same process. It carries the messages of the gRPC
 * contract without a socket: `port.carry` stands for one trip over the network. Every failure is a
 * CodedError.
 */
export class LocalConnection {
  readonly #port: ConnectionPort;
  readonly #peer: string;
  readonly #onClose: () => void;
  readonly #calls = new Set<OpenCall>();
  readonly #streams = new Set<LocalStream>();
  #isClosed = false;
  #onIdle: (() => void) | undefined;

  constructor(port: ConnectionPort, peer: string, onClose: () => void) {
    this.#port = port;
    this.#peer = peer;
    this.#onClose = onClose;
  }

  /** Makes a unary call. */
  call(
    service: ServiceName,
    name: string,
    request: unknown,
    limits: LocalCallLimits,
  ): Promise<unknown> {
    const outcome = Promise.withResolvers<unknown>();
    const controller = new AbortController();
    const settle = (finish: () => void): void => {
      if (!this.#calls.delete(open)) return;
      timer.cancel();
      limits.signal?.removeEventListener("abort", onAbort);
      finish();
      this.#maybeIdle();
    };
    const cut = (error: CodedError): void => {
      controller.abort();
      settle(() => outcome.reject(error));
    };
    const open: OpenCall = { cut, abort: () => controller.abort() };
    const onAbort = (): void => cut(new CodedError("ABORTED", "the caller aborted the call"));
    const timer = this.#port.timers.after(limits.timeoutMs, () => {
      cut(new CodedError("REQUEST_TIMED_OUT", `no answer within ${limits.timeoutMs} ms`));
    });
    this.#calls.add(open);
    if (limits.signal?.aborted === true) onAbort();
    limits.signal?.addEventListener("abort", onAbort, { once: true });
    this.#port.carry(() => {
      if (!this.#calls.has(open)) return;
      const { timeoutMs } = limits;
      this.#answer(service, name, { request, timeoutMs, signal: controller.signal }).then(
        (response) => this.#port.carry(() => settle(() => outcome.resolve(response))),
        (error: unknown) => this.#port.carry(() => settle(() => outcome.reject(error))),
      );
    });
    return outcome.promise;
  }

  /** Opens a stream. */
  open(service: ServiceName, name: string, listener: LocalStreamListener): LocalOutgoingStream {
    const stream = new LocalStream({
      port: this.#port,
      peer: this.#peer,
      listener,
      onOver: () => {
        this.#streams.delete(stream);
        this.#maybeIdle();
      },
    });
    this.#streams.add(stream);
    this.#port.carry(() => {
      const codec = methodCodec(service, name);
      const method = this.#port.method(service, name);
      if (!this.#mayCall()) stream.fail(stopping());
      else if (codec === undefined || method?.kind !== "stream") {
        stream.fail(unknownMethod(service, name));
      } else stream.serve(method.serve, codec);
    });
    return {
      write: (message) => stream.send(message),
      onDrain: (callback) => stream.onDrain(callback),
      end: () => stream.finish(),
      cancel: () => stream.cancel(),
    };
  }

  /** Ends all calls and streams immediately. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose();
    const error = new CodedError("REQUEST_TIMED_OUT", "the connection broke");
    for (const call of this.#calls) call.cut(error);
    for (const stream of this.#streams) stream.cut(error);
  }

  /** Ends streams and long polls once started work is answered. */
  drain(): void {
    for (const stream of this.#streams) stream.drain();
    for (const call of this.#calls) call.abort();
  }

  /** Resolves when no call is open. */
  idle(): Promise<void> {
    return new Promise((resolve) => {
      this.#onIdle = resolve;
      this.#maybeIdle();
    });
  }

  #mayCall(): boolean {
    return this.#port.isOpen && !this.#isClosed;
  }

  async #answer(
    service: ServiceName,
    name: string,
    call: {
      readonly request: unknown;
      readonly timeoutMs: number;
      readonly signal: AbortSignal;
    },
  ): Promise<unknown> {
    const { environment } = this.#port;
    const codec = methodCodec(service, name);
    const method = this.#port.method(service, name);
    if (!this.#mayCall()) throw stopping();
    if (codec === undefined || method?.kind !== "unary") throw unknownMethod(service, name);
    const { timeoutMs, signal } = call;
    const context = { principal: ANONYMOUS, timeoutMs, signal };
    try {
      const response = await method.answer(codec.requestThrough(call.request), context);
      return codec.responseThrough(response);
    } catch (error) {
      if (this.#port.isStopping && signal.aborted) throw stopping();
      throw errorThrough(localized(environment, error));
    }
  }

  #maybeIdle(): void {
    if (this.#calls.size === 0 && this.#streams.size === 0) this.#onIdle?.();
  }
}

function stopping(): CodedError {
  return new CodedError("BROKER_NOT_AVAILABLE", "the broker is down or stopping");
}
