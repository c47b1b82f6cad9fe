import { type Clock, CodedError, messageOf, SUBCODE } from "@stratalog/base";
import type { Input, WaitJobsRequest, WaitJobsResponse } from "@stratalog/protocol";
import {
  isOverConnectionLimit,
  isOverQuotaOfConnections,
} from "../connection/core/unreachable-error.ts";
import type { CallLimits } from "../ports/transport.ts";
import type { Scope } from "../runtime/scope.ts";
import { BulkChannel, type BulkChannelOptions } from "./bulk-channel.ts";
import { WAIT_JOBS } from "./bulk-methods.ts";
import { CALLS_IN_FLIGHT_MAX } from "./call-limiter.ts";
import { singleCall } from "./single-call.ts";

type Poll = Input<WaitJobsRequest>;

/** How long polls stay on the shared connection after a broker has refused a connection. */
const PAUSE_MS = 30_000;
/** With more polls than this on the shared connection, some would soon have to wait in line. */
const SHARED_POLLS_MAX = CALLS_IN_FLIGHT_MAX - 10;
/** Each then ends this soon, so that the line keeps moving. */
const SHORT_POLL_MS = 200;

/**
 * The long polls to one broker. Each holds a stream for seconds, so they have connections of their
 * own, and neither wait in line nor take the streams of other calls. Servers also close a
 * connection on which too many calls are cancelled, which then costs no other call its answer.
 */
export class LongPolls {
  readonly #clock: Clock;
  readonly #scope: Scope;
  readonly #address: string;
  readonly #channel: BulkChannel<Poll, WaitJobsResponse>;
  #sharedCount = 0;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, options: BulkChannelOptions, scope: Scope) {
    this.#clock = clock;
    this.#scope = scope;
    this.#address = options.address;
    this.#channel = new BulkChannel(WAIT_JOBS, options);
  }

  /** `callShared` makes an ordinary call, for a poll that gets no stream of its own. */
  async call(
    poll: Poll,
    limits: CallLimits & { readonly token?: string },
    callShared: (poll: Poll) => Promise<WaitJobsResponse>,
  ): Promise<WaitJobsResponse> {
    let wasInterrupted = false;
    if (!this.#isPaused) {
      try {
        return await singleCall(this.#channel, poll, limits, this.#scope);
      } catch (error) {
        if (!CodedError.is(error)) {
          const message = `${this.#address}: ${messageOf(error)}`;
          throw new CodedError("BROKER_NOT_AVAILABLE", message, { cause: error });
        }
        wasInterrupted = error.code === "CLOSED" && !this.#scope.isClosed;
        if (mayBeRefusedConnection(error)) this.#pause();
        else if (!wasInterrupted && error.details["subcode"] !== SUBCODE.tooManyStreams)
          throw error;
      }
    }
    const isCrowded = ++this.#sharedCount > SHARED_POLLS_MAX;
    const limitMs = isCrowded || wasInterrupted ? SHORT_POLL_MS : Infinity;
    const maxWaitMs = Math.min(poll.maxWaitMs ?? 0, limitMs);
    try {
      return await callShared({ ...poll, maxWaitMs });
    } finally {
      this.#sharedCount--;
    }
  }

  /** Polls can do without their own connections, so they give them up if another call gets none. */
  noteFailureOfOtherCall(error: CodedError): void {
    if (!isOverQuotaOfConnections(error) && !isOverConnectionLimit(error)) return;
    this.#pause();
    this.#channel.close();
  }

  /** Ends all polls at once. */
  close(): void {
    this.#channel.close();
  }

  get #isPaused(): boolean {
    return this.#clock.monotonicMs() < this.#pausedUntilMs;
  }

  #pause(): void {
    this.#pausedUntilMs = this.#clock.monotonicMs() + PAUSE_MS;
  }
}

/**
 * A user's quota of connections refuses with THROTTLED. Behind a load balancer, a new connection
 * may also lead to a broker that has not joined its cluster.
 */
function mayBeRefusedConnection(error: CodedError): boolean {
  return ["THROTTLED", "CLUSTER_NOT_FORMED"].includes(error.code) || isOverConnectionLimit(error);
}
