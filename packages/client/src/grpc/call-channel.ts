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

/** How long a broker that has refused a call stream is not asked again. It may be upgraded. */
const REFUSED_MS = 30_000;

/** Sends small calls to one broker over a call stream, and replaces a stream that has ended. */
export class CallChannel {
  readonly #clock: Clock;
  readonly #options: BulkChannelOptions;
  readonly #channel: BulkChannel<Input<CallsRequest>, CallsResponse>;
  #stream: ClientCallStream | undefined;
  #refusedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, options: BulkChannelOptions) {
    this.#clock = clock;
    this.#options = options;
    this.#channel = new BulkChannel(CALLS, options);
  }

  /** After "unsent", the caller makes a unary call instead. */
  call(call: EncodedCall, limits: CallLimits): Promise<StreamOutcome> | "unsent" {
    const isSmall = call.request.length + call.authorization.length <= STREAMED_REQUEST_BYTES_MAX;
    return (isSmall ? this.#openStream()?.call(call, limits) : undefined) ?? "unsent";
  }

  /** Ends all calls at once. */
  close(): void {
    this.#channel.close();
  }

  #openStream(): ClientCallStream | undefined {
    if (this.#stream?.takesCalls === true) return this.#stream;
    this.#stream?.end();
    this.#stream = undefined;
    if (this.#clock.monotonicMs() < this.#refusedUntilMs) return undefined;
    const onRefused = (): void => {
      this.#refusedUntilMs = this.#clock.monotonicMs() + REFUSED_MS;
    };
    try {
      const { timers } = this.#options;
      this.#stream = new ClientCallStream({ channel: this.#channel, timers, onRefused });
    } catch {
      // The address cannot be dialled, which the unary call reports.
      onRefused();
    }
    return this.#stream;
  }
}
