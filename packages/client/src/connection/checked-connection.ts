import { CodedError } from "@stratalog/base";
import type { GetMetadataResponse, ServiceName } from "@stratalog/protocol";
import { isForeign } from "./core/foreign-address.ts";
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
import type { AddressCheck, OwnCluster } from "./address-check.ts";
import { WaitingStream } from "./waiting-stream.ts";

/** How long a stream, which has no timeout of its own, waits for the probe. */
const STREAM_PROBE_MS = 30_000;

interface CheckedOptions extends Pick<OwnCluster, "time"> {
  /** Returns the error for a call whose address does not lead to the client's cluster. */
  readonly onForeign: (refusal: CodedError) => CodedError;
}

/**
 * A connection whose calls and streams wait until the address is known to lead to the client's
 * cluster. Naming the cluster in each call is not enough, because brokers before 0.6.0 ignore that.
 */
export class CheckedConnection implements Connection {
  readonly address: string;
  readonly check: AddressCheck;
  readonly #inner: Connection;
  readonly #options: CheckedOptions;

  constructor(inner: Connection, check: AddressCheck, options: CheckedOptions) {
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
    const isMetadata = method === "getMetadata";
    try {
      const admitted = isMetadata && check.takesMetadataCall ? undefined : check.admit(limits);
      const left = admitted === undefined ? limits : await this.#leftAfter(admitted, limits);
      const asking = this.#inner.call(service, method, request, left);
      if (isMetadata) await check.examine(asking as Promise<GetMetadataResponse>);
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
    const stream = new WaitingStream<MethodRequest<S, M>>();
    const { signal } = stream;
    const admitted = this.check.admit({ timeoutMs: STREAM_PROBE_MS, signal });
    if (admitted === undefined) return open();
    admitted.then(
      () => stream.attach(open()),
      (thrown: unknown) => onEnd(signal.aborted ? this.check.scope.closedError() : thrown),
    );
    return stream;
  }

  close(): void {
    this.check.scope.close();
    this.#inner.close();
  }

  async #leftAfter(wait: Promise<void>, limits: CallLimits): Promise<CallLimits> {
    const { clock } = this.#options.time;
    const deadlineMs = clock.monotonicMs() + limits.timeoutMs;
    await wait;
    return { ...limits, timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) };
  }

  #failure(thrown: unknown): CodedError {
    const error = this.check.noteFailure(CodedError.from(thrown));
    return isForeign(error) ? this.#options.onForeign(error) : error;
  }
}
