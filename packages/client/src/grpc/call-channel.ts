import type { Clock } from "@stratalog/base";
import {
  type CallsRequest,
  type CallsResponse,
  type Input,
  STREAMED_REQUEST_BYTES_MAX,
} from "@stratalog/protocol";
import type { CallLimits } from "../ports/transport.ts";
import { BulkChannel, type BulkChannelOptions } from "./bulk-channel.ts";
import { CALLS } from "./bulk-methods.ts";
import { ClientCallStream, type EncodedCall, type StreamOutcome } from "./client-call-stream.ts";

/** How long calls stay unary after one had to be. The broker may be upgraded meanwhile. */
const PAUSE_MS = 30_000;

/**
 * Sends small calls to one broker over a call stream, and replaces a stream that has ended.
 *
 * The stream and the unary calls take turns, because the connection of each counts towards the
 * user's quota: a call that must be unary ends the stream.
 */
export class CallChannel {
  readonly #clock: Clock;
  readonly #options: BulkChannelOptions;
  readonly #channel: BulkChannel<Input<CallsRequest>, CallsResponse>;
  readonly #onInUse: () => void;
  #stream: ClientCallStream | undefined;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  /** `onInUse` is called when a new stream takes over, so that the unary connection can close. */
  constructor(clock: Clock, options: BulkChannelOptions, onInUse: () => void) {
    this.#onInUse = onInUse;
    this.#clock = clock;
    this.#options = options;
    this.#channel = new BulkChannel(CALLS, options);
  }

  /** After "unsent", the caller makes a unary call instead. */
  call(call: EncodedCall, limits: CallLimits): Promise<StreamOutcome> | "unsent" {
    const isSmall = call.request.length + call.authorization.length <= STREAMED_REQUEST_BYTES_MAX;
    if (!isSmall) this.#pause();
    return this.#openStream()?.call(call, limits) ?? "unsent";
  }

  /** Ends all calls at once. */
  close(): void {
    this.#channel.close();
  }

  #pause(): void {
    this.#pausedUntilMs = this.#clock.monotonicMs() + PAUSE_MS;
    this.#endStream();
  }

  #endStream(): void {
    this.#stream?.end();
    this.#stream = undefined;
  }

  #openStream(): ClientCallStream | undefined {
    if (this.#stream?.takesCalls === true) return this.#stream;
    this.#endStream();
    if (this.#clock.monotonicMs() < this.#pausedUntilMs) return undefined;
    try {
      this.#stream = new ClientCallStream({
        channel: this.#channel,
        timers: this.#options.timers,
        onRefused: () => this.#pause(),
        onInUse: this.#onInUse,
      });
    } catch {
      // The address cannot be dialled, which the unary call reports.
      this.#pause();
    }
    return this.#stream;
  }
}
