import type { Clock, CodedError, Timers } from "@stratalog/base";
import type { BidiMethod, Input, UnaryMethod } from "@stratalog/protocol";
import type { Call, Principal, Services } from "@stratalog/services";
import { withLeaderAddress } from "../../leader-address.ts";

/** A unary method. It returns the response, or fails with a CodedError. */
export type Answer<Request, Response> = (
  request: Request,
  call: Call,
) => Input<Response> | Promise<Input<Response>>;

/** How a unary method is answered. */
export interface UnaryAnswer<Request, Response> {
  readonly kind: "unary";
  readonly answer: Answer<Request, Response>;
  /**
   * For a method whose refusals are inside its response: the broker to which the whole response
   * points, if the call had no effect.
   */
  leaderIn?(response: Input<Response>): number | undefined;
}

/** The service's side of one stream. */
export interface StreamHandler<Request> {
  /** Handles a message. An exception ends the stream. */
  onMessage(request: Request): void;
  /** Called when the stream accepts messages again. */
  onWritable(): void;
  /** Called when the client has ended its side. */
  onEnd(): void;
  /** Releases everything at the end of the stream. Called once. */
  onClose(): void;
}

/** An open stream as its handler uses it. */
export interface OpenStream<Response> {
  /** Address of the client. */
  readonly peer: string;
  readonly principal: Principal;
  readonly isWritable: boolean;
  /**
   * Writes a message; check `isWritable` first. After `onReleased` the message's bytes may be
   * reused. A transport that hands them on, or that breaks, never calls it.
   */
  write(response: Input<Response>, onReleased?: () => void): void;
  /** Pauses or resumes reading. */
  setReading(isReading: boolean): void;
  /**
   * Sets the size of the state that the handler keeps for the client, such as subscriptions.
   * Returns false when there is no room; the handler must then refuse the request.
   */
  setHeldBytes(bytes: number): boolean;
  /** Ends the stream with success after the written messages. */
  end(): void;
  /** Ends the stream with an error. */
  fail(error: unknown): void;
  /** Reads no more, and ends the stream with this error once started work is answered. */
  drain(reason: CodedError): void;
}

/** A streaming method: creates the handler of a stream. An exception ends the stream. */
export type Serve<Request, Response> = (stream: OpenStream<Response>) => StreamHandler<Request>;

/**
 * The methods of one service in the contract, without a transport. The gRPC listener binds them to
 * sockets; the local port calls them directly.
 */
export type ServiceMethods<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends UnaryMethod<infer Request, infer Response>
    ? UnaryAnswer<Request, Response>
    : Service[Name] extends BidiMethod<infer Request, infer Response>
      ? { readonly kind: "stream"; readonly serve: Serve<Request, Response> }
      : never;
};

/** A method without its message types, for code that treats all methods alike. */
export type AnyMethod =
  | UnaryAnswer<unknown, unknown>
  | { readonly kind: "stream"; readonly serve: Serve<unknown, unknown> };

/** What the methods of one listener share. */
export interface MethodEnvironment {
  /** Name of the listener. Answers contain the brokers' addresses on the listener of this name. */
  readonly listener: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly services: Services;
  /** Why the listener relays no calls to other brokers. Default: its transport cannot. */
  readonly relayObstacle?: () => string | undefined;
  /** Replaces the limits of each produce stream, so that a simulation reaches them. */
  readonly produceLimits?: { readonly inflightBytes: number; readonly inflightCount: number };
}

/** Adds the leader's address on the client's listener to an error that names a leader. */
export function localized(environment: MethodEnvironment, error: unknown): unknown {
  const { services, listener } = environment;
  return withLeaderAddress(error, services.metadata.image, listener);
}

/** Declares a unary method. */
export function unary<Request, Response>(
  answer: Answer<Request, Response>,
): UnaryAnswer<Request, Response> {
  return { kind: "unary", answer };
}

/** Declares a streaming method. */
export function stream<Request, Response>(
  serve: Serve<Request, Response>,
): { readonly kind: "stream"; readonly serve: Serve<Request, Response> } {
  return { kind: "stream", serve };
}
