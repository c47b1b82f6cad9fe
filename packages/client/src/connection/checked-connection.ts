import { type Clock, CodedError } from "@stratalog/base";
import type { GetMetadataResponse, ServiceName } from "@stratalog/protocol";
import { belowBaseLevel, isUpgradeCall } from "./core/base-level.ts";
import { isForeign } from "./core/foreign-address.ts";
import type { Responder } from "./core/route-texts.ts";
import type { CheckableConnection } from "../ports/checkable-connection.ts";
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
import type { Scope } from "../runtime/scope.ts";
import type { AddressCheck, OwnCluster } from "./address-check.ts";
import { WaitingStream } from "./waiting-stream.ts";

/** How long a stream, which has no timeout of its own, waits for the probe. */
const STREAM_PROBE_MS = 30_000;

interface CheckedOptions extends Pick<OwnCluster, "time"> {
  /** Returns the error for a call whose address does not lead to the client's cluster. */
  readonly onForeign: (refusal: CodedError) => CodedError;
  /** Whether this is a further connection to an entry, which shares that entry's check. */
  readonly isThroughEntry?: boolean;
}

/**
 * A connection whose calls and streams wait until the address is known to lead to the client's
 * cluster, so that no other cluster gets a token or a record. It refuses calls to a cluster below
 * the base level. Streams need no such check, because a call has to find their broker first.
 */
export class CheckedConnection implements Connection {
  readonly address: string;
  readonly check: AddressCheck;
  readonly #inner: CheckableConnection;
  readonly #options: CheckedOptions;

  constructor(inner: CheckableConnection, check: AddressCheck, options: CheckedOptions) {
    this.address = inner.address;
    this.check = check;
    this.#inner = inner;
    this.#options = options;
  }

  async call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    limits: CallLimits,
  ): Promise<MethodResponse<S, M>> {
    const { check } = this;
    const isMetadata = method === "getMetadata" && this.#options.isThroughEntry !== true;
    try {
      const admitted = isMetadata && check.takesMetadataCall ? undefined : check.admit(limits);
      const { clock } = this.#options.time;
      const left = admitted === undefined ? limits : await admitted.then(leftAfter(clock, limits));
      if (!check.hasBaseLevel && !isMetadata && !isUpgradeCall(method))
        await check.requireBaseLevel(left);
      const asking = this.#inner.call(service, method, request, left);
      if (isMetadata) {
        await check.examine(asking as Promise<GetMetadataResponse>);
        if (!check.hasBaseLevel) throw belowBaseLevel();
      }
      return await asking;
    } catch (thrown) {
      throw this.#failure(thrown);
    }
  }

  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
  ): OutgoingStream<MethodRequest<S, M>> {
    const onMessage = (message: MethodResponse<S, M>): void => listener.onMessage(message);
    const onEnd = (thrown: unknown): void => listener.onEnd(this.#failure(thrown));
    const open = (): OutgoingStream<MethodRequest<S, M>> =>
      this.#inner.open(service, method, { onMessage, onEnd });
    if (this.check.isTrusted) return open();
    const admit = async (limits: CallLimits): Promise<void> => await this.check.admit(limits);
    return openAfter(admit, { open, onFailure: onEnd }, this.check.scope);
  }

  /** Who listens at the address. Rejects with the error that a call would get. */
  confirm(signal: AbortSignal): Promise<Responder> {
    return this.check.confirm(signal).catch((thrown: unknown) => {
      throw this.#failure(thrown);
    });
  }

  /** Who responds through the entry, on a new socket. */
  probeTarget(signal: AbortSignal): Promise<Responder> {
    return this.check.probeThrough(this.#inner, signal).catch((thrown: unknown) => {
      throw this.#failure(thrown);
    });
  }

  close(): void {
    if (this.#options.isThroughEntry !== true) this.check.scope.close();
    this.#inner.close();
  }

  #failure(thrown: unknown): CodedError {
    const error = this.check.noteFailure(CodedError.from(thrown));
    return isForeign(error) ? this.#options.onForeign(error) : error;
  }
}

/** Returns a function for what is left of limits that begin now. */
export function leftAfter<Limits extends CallLimits>(clock: Clock, limits: Limits): () => Limits {
  const deadlineMs = clock.monotonicMs() + limits.timeoutMs;
  return () => ({ ...limits, timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) });
}

/** A stream that is opened once a wait for a probe is over. */
export function openAfter<Found, Message>(
  wait: (limits: CallLimits) => Promise<Found>,
  next: { open(found: Found): OutgoingStream<Message>; onFailure(thrown: unknown): void },
  scope: Scope,
): OutgoingStream<Message> {
  const stream = new WaitingStream<Message>();
  const { signal } = stream;
  wait({ timeoutMs: STREAM_PROBE_MS, signal }).then(
    (found) => stream.attach(next.open(found)),
    (thrown: unknown) => next.onFailure(signal.aborted ? scope.closedError() : thrown),
  );
  return stream;
}
