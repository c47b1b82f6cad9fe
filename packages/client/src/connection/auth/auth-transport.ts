import { CodedError, SUBCODE } from "@stratalog/base";
import type { GetMetadataResponse, ServiceName } from "@stratalog/protocol";
import type {
  CheckableConnection,
  ConnectionGuard,
  GuardedTransport,
  ProbeCredentials,
} from "../../ports/checkable-connection.ts";
import type { TokenConnection, TokenTransport } from "../../ports/token-connection.ts";
import type {
  CallLimits,
  MethodRequest,
  MethodResponse,
  OutgoingStream,
  StreamListener,
  StreamName,
  UnaryName,
} from "../../ports/transport.ts";
import { askIdentity, useOnce } from "../probe-calls.ts";
import { Scope } from "../../runtime/scope.ts";
import { WaitingStream } from "../waiting-stream.ts";
import { LOG_IN_MS_MAX, SessionKeeper, type SessionKeeperOptions } from "./session-keeper.ts";

/** The transport to wrap, and how to log in. */
export interface AuthTransportOptions extends SessionKeeperOptions {
  readonly transport: TokenTransport;
  /** Why no token may be sent to an address; undefined when it may. */
  readonly objectionTo: (address: string) => string | undefined;
}

/** A transport whose calls and streams carry the token of one user. */
export function authTransport(options: AuthTransportOptions): GuardedTransport {
  const keeper = new SessionKeeper(options);
  return { connect: (address, guard) => new AuthConnection(address, keeper, options, guard) };
}

/**
 * When a broker refuses the token, the connection logs in once more. If that succeeds, a call is
 * repeated, and a stream ends with a retriable error so that its owner opens another.
 */
class AuthConnection implements CheckableConnection {
  readonly address: string;
  readonly scope: Scope;
  readonly #keeper: SessionKeeper;
  readonly #options: AuthTransportOptions;
  readonly #guard: ConnectionGuard | undefined;
  readonly #inner: TokenConnection;

  constructor(
    address: string,
    keeper: SessionKeeper,
    options: AuthTransportOptions,
    guard?: ConnectionGuard,
  ) {
    this.address = address;
    this.scope = new Scope(`connection to ${address}`, options.timers);
    this.#keeper = keeper;
    this.#options = options;
    this.#guard = guard;
    this.#inner = options.transport.connect(address, guard);
  }

  async call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    { timeoutMs, totalMs, signal }: CallLimits,
  ): Promise<MethodResponse<S, M>> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    const limits = (): CallLimits => ({
      timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()),
      signal,
    });
    const send = (token: string) =>
      this.#inner.call(service, method, request, { ...limits(), totalMs, token });
    const token = await this.#token(limits());
    try {
      return await send(token);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      if (error.code !== "AUTHENTICATION_FAILED") throw error;
      // The broker checks the token before it executes a call, so even a change may be repeated.
      this.#keeper.discard(token);
      return await send(await this.#token(limits()));
    }
  }

  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
  ): OutgoingStream<MethodRequest<S, M>> {
    const stream = new WaitingStream<MethodRequest<S, M>>();
    const limits = { timeoutMs: LOG_IN_MS_MAX, signal: stream.signal };
    const errorOf = (thrown: unknown): CodedError =>
      stream.signal.aborted ? this.scope.closedError() : CodedError.from(thrown);
    const openWith = (token: string): void => {
      const onEnd = (error: CodedError): void => {
        if (error.code !== "AUTHENTICATION_FAILED") return listener.onEnd(error);
        this.#keeper.discard(token);
        void this.#token(limits)
          .then(() => new CodedError("BROKER_NOT_AVAILABLE", error.message), errorOf)
          .then((end) => listener.onEnd(error.outcomeUnknown ? end.withOutcomeUnknown() : end));
      };
      const onMessage = (message: MethodResponse<S, M>): void => listener.onMessage(message);
      stream.attach(this.#inner.open(service, method, { onMessage, onEnd }, token));
    };
    this.#token(limits).then(openWith, (thrown: unknown) => listener.onEnd(errorOf(thrown)));
    return stream;
  }

  async probeCluster(
    limits: CallLimits,
    credentials: ProbeCredentials,
  ): Promise<GetMetadataResponse> {
    this.#checkEncryption();
    const target = { clusterId: this.#guard?.clusterId, brokerId: this.#guard?.brokerId };
    const ask = (token?: string): Promise<GetMetadataResponse> =>
      useOnce(this.#options.transport.connect(this.address, target), this.scope, (separate) =>
        askIdentity(separate, { ...limits, ...(token !== undefined && { token }) }),
      );
    if (credentials === "none") return await ask();
    const keeper = credentials === "session" ? this.#keeper : new SessionKeeper(this.#options);
    const { token } = this.#keeper;
    if (token !== undefined) {
      try {
        return await ask(token);
      } catch (thrown) {
        if (CodedError.from(thrown).code !== "AUTHENTICATION_FAILED") throw thrown;
        keeper.discard(token);
      }
    }
    return await ask(await keeper.obtain(this, limits));
  }

  get hasCredentials(): boolean {
    return true;
  }

  connectSeparately(): TokenConnection {
    return this.#options.transport.connect(this.address, { clusterId: this.#guard?.clusterId });
  }

  close(): void {
    this.scope.close();
    this.#inner.close();
  }

  async #token(limits: CallLimits): Promise<string> {
    this.#checkEncryption();
    return await this.#keeper.obtain(this, limits);
  }

  #checkEncryption(): void {
    const objection = this.#options.objectionTo(this.address);
    if (objection !== undefined) {
      const details = { subcode: SUBCODE.unencryptedLogIn };
      throw new CodedError("AUTHENTICATION_FAILED", objection, { details });
    }
  }
}
