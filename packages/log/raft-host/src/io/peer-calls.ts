import { assert, type BrokerId, CodedError, type Timer, type Timers } from "@stratalog/base";
import {
  type CallResponse,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
} from "../core/call-codec.ts";
import type { Callers, CallHandler, CallOptions, Calls } from "../ports/calls.ts";
import { type Lane, PEER_MESSAGE, type PeerLink, type LaneResult } from "../ports/peer-link.ts";

export interface PeerCallsOptions {
  readonly self: BrokerId;
  readonly link: PeerLink;
  readonly timers: Timers;
  /**
   * Number of this process's first call. A random one keeps a late answer to the previous process
   * from matching a call of this one. Default 0.
   */
  readonly firstCorrelation?: number;
  /** Whether another broker is a member of the cluster. Default: all are. */
  readonly isMember?: (broker: BrokerId) => boolean;
}

interface Pending {
  readonly peer: BrokerId;
  readonly answer: PromiseWithResolvers<Uint8Array>;
  readonly end: () => void;
}

/**
 * A lane is one of the connections to a peer. Bodies above this size take the bulk lane, so that
 * they do not delay the votes and heartbeats on the control lane.
 */
const CONTROL_BYTES_MAX = 16 * 1024;
const PENDING_COUNT_MAX = 10_000;
/** Calls of one peer that this broker serves at a time. */
const SERVED_COUNT_MAX = 1000;

/**
 * Requests and responses between brokers. A call ends with the response, an error, its timeout, its
 * signal, or the loss of the connection. Without a response the call may still have taken effect. A
 * broker may call itself.
 */
export class PeerCalls implements Calls {
  readonly #options: PeerCallsOptions;
  readonly #handlers = new Map<
    string,
    { readonly callers: Callers; readonly handler: CallHandler }
  >();
  readonly #answerLanes = new Map<string, Lane>();
  /** This broker's unanswered calls, by correlation: the number that the response repeats. */
  readonly #pending = new Map<number, Pending>();
  readonly #servedCounts = new Map<BrokerId, number>();
  #nextCorrelation: number;

  constructor(options: PeerCallsOptions) {
    this.#options = options;
    this.#nextCorrelation = options.firstCorrelation ?? 0;
  }

  /** Sets the handler of a method. By default the size of an answer chooses its lane. */
  handle(
    method: string,
    callers: Callers,
    handler: CallHandler,
    options?: { readonly lane: Lane },
  ): void {
    assert(!this.#handlers.has(method), () => `two handlers for ${method}`);
    this.#handlers.set(method, { callers, handler });
    if (options !== undefined) this.#answerLanes.set(method, options.lane);
  }

  /** Throws for a guest. The error is retriable: its registration may be on the way here. */
  demandMember(broker: BrokerId): void {
    if (broker === this.#options.self || this.#options.isMember?.(broker) !== false) return;
    throw new CodedError("BROKER_NOT_AVAILABLE", `broker ${broker} is not registered (yet)`);
  }

  /** Calls a method of a peer. Rejects with a CodedError. */
  call(
    peer: BrokerId,
    method: string,
    body: Uint8Array,
    options: CallOptions,
  ): Promise<Uint8Array> {
    if (options.signal?.aborted === true) return Promise.reject(aborted(method));
    if (this.#pending.size >= PENDING_COUNT_MAX) {
      const message = `${PENDING_COUNT_MAX} calls to other brokers wait already; try again`;
      return Promise.reject(new CodedError("THROTTLED", message));
    }
    const correlation = this.#nextCorrelation++;
    const { promise } = this.#open(correlation, peer, { method, ...options });
    if (peer === this.#options.self) {
      this.#serveLocally(correlation, method, body);
      return promise;
    }
    const parts = encodeRequest({ correlation, method, body });
    const result = this.#send(peer, laneFor(body), PEER_MESSAGE.request, parts);
    if (CodedError.is(result)) {
      this.#settle(correlation, { error: result });
    } else if (result === "down") {
      const message = `broker ${peer} is not connected`;
      this.#settle(correlation, { error: new CodedError("BROKER_NOT_AVAILABLE", message) });
    } else if (result === "full") {
      const message = `the connection to broker ${peer} is full; try again`;
      this.#settle(correlation, { error: new CodedError("THROTTLED", message) });
    }
    return promise;
  }

  /** Serves a request. Throws MalformedMessageError for any other bytes. */
  handleRequest(from: BrokerId, payload: Uint8Array): void {
    const { correlation, method, body } = decodeRequest(payload);
    const served = this.#servedCounts.get(from) ?? 0;
    if (served >= SERVED_COUNT_MAX) {
      const message = `broker ${this.#options.self} serves ${served} calls of this broker already`;
      this.#respond(from, {
        correlation,
        outcome: { error: new CodedError("THROTTLED", message) },
      });
      return;
    }
    this.#servedCounts.set(from, served + 1);
    void this.#serve(from, method, body).then((outcome) => {
      this.#servedCounts.set(from, (this.#servedCounts.get(from) ?? 1) - 1);
      this.#respond(from, { correlation, outcome }, this.#answerLanes.get(method));
    });
  }

  /** Ends a call. Throws MalformedMessageError when the payload is no response. */
  handleResponse(from: BrokerId, payload: Uint8Array): void {
    const { correlation, outcome } = decodeResponse(payload);
    if (this.#pending.get(correlation)?.peer === from) this.#settle(correlation, outcome);
  }

  /** The connection closed: its pending calls fail. */
  handlePeerDown(peer: BrokerId): void {
    for (const [correlation, pending] of this.#pending) {
      if (pending.peer !== peer) continue;
      const message = `the connection to broker ${peer} was lost before it answered`;
      this.#settle(correlation, { error: new CodedError("REQUEST_TIMED_OUT", message) });
    }
  }

  /** Fails all pending calls. */
  close(): void {
    for (const correlation of this.#pending.keys()) {
      this.#settle(correlation, { error: new CodedError("CLOSED", "this broker is stopping") });
    }
  }

  #open(
    correlation: number,
    peer: BrokerId,
    call: CallOptions & { readonly method: string },
  ): PromiseWithResolvers<Uint8Array> {
    const { method, timeoutMs, signal } = call;
    const answer = Promise.withResolvers<Uint8Array>();
    const onAbort = (): void => this.#settle(correlation, { error: aborted(method) });
    const timer: Timer = this.#options.timers.after(timeoutMs, () => {
      const message = `broker ${peer} did not answer ${method} within ${timeoutMs} ms`;
      this.#settle(correlation, { error: new CodedError("REQUEST_TIMED_OUT", message) });
    });
    signal?.addEventListener("abort", onAbort, { once: true });
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener("abort", onAbort);
    };
    this.#pending.set(correlation, { peer, answer, end });
    return answer;
  }

  #settle(correlation: number, outcome: CallResponse["outcome"]): void {
    const pending = this.#pending.get(correlation);
    if (pending === undefined) return;
    this.#pending.delete(correlation);
    pending.end();
    if ("body" in outcome) pending.answer.resolve(outcome.body);
    else pending.answer.reject(outcome.error);
  }

  #serveLocally(correlation: number, method: string, body: Uint8Array): void {
    void this.#serve(this.#options.self, method, body).then((outcome) => {
      this.#settle(correlation, outcome);
    });
  }

  /** Runs the handler; never rejects. */
  async #serve(from: BrokerId, method: string, body: Uint8Array): Promise<CallResponse["outcome"]> {
    const served = this.#handlers.get(method);
    if (served === undefined) {
      const message = `broker ${this.#options.self} does not answer ${method} (yet)`;
      return { error: new CodedError("BROKER_NOT_AVAILABLE", message) };
    }
    try {
      if (served.callers === "members") this.demandMember(from);
      return { body: await served.handler(from, body) };
    } catch (error) {
      return { error: CodedError.from(error) };
    }
  }

  #respond(to: BrokerId, response: CallResponse, chosenLane?: Lane): void {
    const parts = encodeResponse(response);
    // The parts are the header and the body.
    const lane = chosenLane ?? (parts[1] === undefined ? "control" : laneFor(parts[1]));
    // If the link is full or down, the response is lost and the caller times out. If the response
    // is too large for the link, the caller gets that error instead.
    const result = this.#send(to, lane, PEER_MESSAGE.response, parts);
    if (!CodedError.is(result) || "error" in response.outcome) return;
    this.#respond(to, { correlation: response.correlation, outcome: { error: result } });
  }

  /** Returns an error when the parts are too large for the link. */
  #send(...message: Parameters<PeerLink["send"]>): LaneResult | CodedError {
    try {
      return this.#options.link.send(...message);
    } catch (error) {
      return CodedError.from(error);
    }
  }
}

function laneFor(body: Uint8Array): Lane {
  return body.byteLength > CONTROL_BYTES_MAX ? "bulk" : "control";
}

function aborted(method: string): CodedError {
  return new CodedError("ABORTED", `the call of ${method} was aborted`);
}
