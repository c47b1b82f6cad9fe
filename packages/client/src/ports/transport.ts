import type { CodedError } from "@stratalog/base";
import type { BidiMethod, Input, ServiceName, Contract, UnaryMethod } from "@stratalog/protocol";

/** Names of a service's unary methods. */
export type UnaryName<S extends ServiceName> = {
  [M in keyof Contract[S]]: Contract[S][M] extends UnaryMethod<unknown, unknown> ? M : never;
}[keyof Contract[S]];

/** Names of a service's streaming methods. */
export type StreamName<S extends ServiceName> = {
  [M in keyof Contract[S]]: Contract[S][M] extends BidiMethod<unknown, unknown> ? M : never;
}[keyof Contract[S]];

type Shape<Method> = Method extends { readonly request: infer Q; readonly response: infer R }
  ? { readonly request: Q; readonly response: R }
  : never;

/** The request of a method; every field may be left out. */
export type MethodRequest<S extends ServiceName, M extends keyof Contract[S]> = Input<
  Shape<Contract[S][M]>["request"]
>;
/** The response of a method. */
export type MethodResponse<S extends ServiceName, M extends keyof Contract[S]> = Shape<
  Contract[S][M]
>["response"];

/** Bounds of one call. */
export interface CallLimits {
  readonly timeoutMs: number;
  /**
   * Set for an attempt that is repeated after its timeout: the time left for all attempts. Behind
   * many calls of its method it then waits for up to this long, before `timeoutMs` begins.
   */
  readonly totalMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Receives the events of a stream. `onEnd` is called exactly once, after the last message, also
 * after `cancel`. Its error does not answer any message that was written: a message may have taken
 * effect unless `outcomeUnknown` is false.
 */
export interface StreamListener<Message> {
  onMessage(message: Message): void;
  onEnd(error: CodedError): void;
}

/** The sending side of a stream. Writing after the end is harmless and does nothing. */
export interface OutgoingStream<Message> {
  /** Sends a message; false when the transport is congested: then wait for `onDrain`. */
  write(message: Message): boolean;
  /** Calls `callback` once, when the congestion that `write` reported is over. */
  onDrain(callback: () => void): void;
  /** No more messages from this side; answers still come. */
  end(): void;
  /** Ends both sides at once. */
  cancel(): void;
}

/**
 * A connection to one broker. The first call dials; after a broken connection the next call dials
 * again. Rejections and the errors of `onEnd` are CodedErrors.
 */
export interface Connection {
  readonly address: string;
  call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    limits: CallLimits,
  ): Promise<MethodResponse<S, M>>;
  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
  ): OutgoingStream<MethodRequest<S, M>>;
  /** Closes all sockets at once; open calls and streams end. */
  close(): void;
}

/** Makes connections. The SDK uses gRPC; simulations and tests have their own. */
export interface Transport {
  connect(address: string): Connection;
}
