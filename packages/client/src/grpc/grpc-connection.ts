import { type Client, connectivityState } from "@grpc/grpc-js";
import {
  backgroundTimers,
  type Clock,
  CodedError,
  type Logger,
  messageOf,
  present,
  type Timers,
} from "@stratalog/base";
import {
  callUnary,
  createServiceClient,
  type GetMetadataRequest,
  type GetMetadataResponse,
  isStreamed,
  type ServiceName,
  type UnaryInvoke,
} from "@stratalog/protocol";
import { onAbort } from "../runtime/abort-watch.ts";
import { leftAfter } from "../connection/checked-connection.ts";
import { askIdentity, useOnce } from "../connection/probe-calls.ts";
import { abortedError, Scope } from "../runtime/scope.ts";
import type { CheckableConnection, ConnectionGuard } from "../ports/checkable-connection.ts";
import type { ClientTelemetry } from "../ports/client-telemetry.ts";
import type { TokenConnection, TokenTransport } from "../ports/token-connection.ts";
import type {
  CallLimits,
  OutgoingStream,
  MethodRequest,
  MethodResponse,
  StreamListener,
  StreamName,
  UnaryName,
} from "../ports/transport.ts";
import { BrokerProbe, type SocketWatches } from "./broker-probe.ts";
import { BulkChannel, type BulkChannelOptions, CONNECT_TIMEOUT_MS } from "./bulk-channel.ts";
import { CONSUME, GROUP_SESSION, PRODUCE_STREAM, WORK } from "./bulk-methods.ts";
import { CallChannel } from "./call-channel.ts";
import { CallLimiter } from "./call-limiter.ts";
import { type ClientSockets, SOCKET_OF } from "./client-sockets.ts";
import type { ChannelSecurity, SecurityOf } from "./client-tls.ts";
import type { DropWatch } from "./drop-watch.ts";
import { GreetingWatch } from "./greeting-watch.ts";
import { callIdentity } from "./identity-call.ts";
import { LongPolls } from "./long-polls.ts";
import { isEarlyHangUp } from "./refused-certificate.ts";
import { lateTlsError } from "./renewed-tls.ts";
import { reportSocket } from "./report-socket.ts";
import { isOutOfStreamIds } from "./stream-ids.ts";
import { definitionOf, metadataOf, transportError } from "./unary-call.ts";

type Poll = MethodRequest<"QueueService", "waitJobs">;
type CallOptions = CallLimits & { readonly token?: string };

/** A connection without a response for this long is checked before it carries a change. */
const QUIET_MS = 1_000;
/** A call with less time could not wait for the outcome of that check. */
const CHECKED_TIMEOUT_MS_MIN = 4_000;

/** Stands in for a stream that could not be opened. */
const NO_STREAM: OutgoingStream<unknown> = {
  write: () => true,
  onDrain: () => {},
  end: () => {},
  cancel: () => {},
};

/**
 * A broker over gRPC. Each kind of stream has sockets of its own, and so have long polls. So
 * heartbeats of a group never queue behind bulk data, and no call waits for a stream to end.
 */
class GrpcConnection implements TokenConnection, CheckableConnection {
  readonly address: string;
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #telemetry: ClientTelemetry | undefined;
  readonly #guard: Partial<ConnectionGuard>;
  readonly #connectSeparately: () => TokenConnection;
  readonly #security: Partial<ChannelSecurity>;
  readonly #channelOptions: BulkChannelOptions;
  readonly #callChannels = new Map<ServiceName, CallChannel>();
  /** By service and method. */
  readonly #bulk: ReadonlyMap<string, BulkChannel<unknown, unknown>>;
  readonly #longPolls: LongPolls;
  readonly #clients = new Map<ServiceName, Client>();
  readonly #sockets = new Map<ServiceName, ClientSockets>();
  readonly #probe: BrokerProbe;
  readonly #scope: Scope;
  /** By method. */
  readonly #limiters = new Map<PropertyKey, CallLimiter>();
  /** Clients that are connecting, with a time limit. */
  readonly #dialling = new Set<Client>();
  /** Cancels the open calls. */
  readonly #cancels = new Set<() => void>();

  constructor(
    address: string,
    options: GrpcTransportOptions,
    watches: SocketWatches,
    guard: Partial<ConnectionGuard> = {},
  ) {
    this.address = address;
    this.#guard = guard;
    this.#connectSeparately = () => {
      const { clusterId, brokerId } = guard;
      return new GrpcConnection(address, options, watches, { clusterId, brokerId });
    };
    this.#clock = options.clock;
    this.#security = options.security?.(address) ?? {};
    const { tls, explainHangUp } = this.#security;
    const { timers, logger } = options;
    this.#timers = timers;
    this.#telemetry = options.telemetry;
    this.#scope = new Scope(`connection to ${address}`, timers);
    this.#probe = new BrokerProbe({ address, tls, guard, clock: options.clock, ...watches });
    const channel = { address, timers, logger, tls, explainHangUp, guard, probe: this.#probe };
    this.#channelOptions = channel;
    this.#longPolls = new LongPolls(options.clock, channel, this.#scope);
    this.#bulk = new Map<string, BulkChannel<unknown, unknown>>([
      ["ProduceService.produceStream", new BulkChannel(PRODUCE_STREAM, channel)],
      ["FetchService.consume", new BulkChannel(CONSUME, channel)],
      ["GroupService.groupSession", new BulkChannel(GROUP_SESSION, channel)],
      ["QueueService.work", new BulkChannel(WORK, channel)],
    ]);
  }

  call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallOptions,
  ): Promise<MethodResponse<S, M>> {
    const loading = this.#security.firstLoad?.();
    if (loading !== undefined) {
      const loaded = this.#scope.within(loading, options, lateTlsError);
      return loaded.then(() => this.call(service, method, request, options));
    }
    if (method !== "waitJobs") return this.#callInTurn(service, method, request, options);
    return this.#poll(request as Poll, options) as Promise<MethodResponse<S, M>>;
  }

  async #poll(request: Poll, options: CallOptions): Promise<unknown> {
    const left = leftAfter(this.#clock, options);
    await this.#readmit("waitJobs", options);
    return await this.#longPolls.call(request, left(), (poll) =>
      this.#callInTurn("QueueService", "waitJobs", poll, left()),
    );
  }

  #callInTurn<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallOptions,
  ): Promise<MethodResponse<S, M>> {
    const { totalMs } = options;
    if (totalMs === undefined) return this.#call(service, method, request, options);
    const limiter = this.#limiters.getOrInsertComputed(
      method,
      () => new CallLimiter({ clock: this.#clock, timers: this.#timers }),
    );
    return limiter.run({ ...options, totalMs }, (timeoutMs) =>
      this.#call(service, method, request, { ...options, timeoutMs }),
    );
  }

  probeCluster(limits: CallLimits): Promise<GetMetadataResponse> {
    return useOnce(this.#connectSeparately(), this.#scope, (separate) =>
      askIdentity(separate, limits),
    );
  }

  #call<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallOptions,
  ): Promise<MethodResponse<S, M>> {
    if (this.#isProbe(method, request)) {
      const asking = callIdentity(this.#channelOptions, options, this.#scope);
      return asking as Promise<MethodResponse<S, M>>;
    }
    return isStreamed(service, method)
      ? this.#callOnStream(service, method, request, options)
      : this.#callUnary(service, method, request, options);
  }

  /** The first contact is left to the gRPC library, which tells more about a wrong address. */
  #isProbe(method: PropertyKey, request: unknown): boolean {
    if (method !== "getMetadata" || this.#guard.clusterId === undefined) return false;
    return (request as Partial<GetMetadataRequest>).identityOnly === true;
  }

  /** Falls back to the unary method if the call stream has not sent the call. */
  async #callOnStream<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallOptions,
  ): Promise<MethodResponse<S, M>> {
    const deadlineMs = this.#clock.monotonicMs() + options.timeoutMs;
    const admitted = this.#readmit(method, options);
    if (admitted !== undefined) await admitted;
    this.#scope.check();
    const { path, requestSerialize, responseDeserialize } = definitionOf(service, method);
    const authorization = options.token === undefined ? "" : `Bearer ${options.token}`;
    try {
      const call = { method: path, request: requestSerialize(request), authorization };
      const outcome = await this.#callChannel(service).call(call, options);
      // The bytes of a decoded message are buffers.
      if (outcome !== "unsent") return responseDeserialize(outcome as Buffer);
    } catch (error) {
      throw CodedError.from(error);
    }
    const timeoutMs = Math.max(1, deadlineMs - this.#clock.monotonicMs());
    return await this.#callUnary(service, method, request, { ...options, timeoutMs });
  }

  async #callUnary<S extends ServiceName, M extends UnaryName<S>>(
    service: S,
    method: M,
    request: MethodRequest<S, M>,
    options: CallOptions,
  ): Promise<MethodResponse<S, M>> {
    const { timeoutMs, signal } = options;
    const deadlineMs = this.#clock.wallMs() + timeoutMs;
    const owner = SOCKET_OF[service] ?? service;
    if (isOutOfStreamIds(this.#sockets.get(owner)?.newest ?? {})) this.#closeClient(owner);
    const checking = this.#checkBeforeChange(owner, options);
    if (checking !== undefined) await checking;
    const left = { timeoutMs: deadlineMs - this.#clock.wallMs(), signal };
    const admitted = this.#readmit(method, left, !this.#sockets.get(owner)?.watches.size);
    if (admitted !== undefined) await admitted;
    this.#scope.check();
    const client = this.#client(owner);
    const sockets = present(this.#sockets.get(owner), "the sockets of a client");
    const { path, requestSerialize, responseDeserialize } = definitionOf(service, method);
    let cancel = (): void => {};
    const invoke: UnaryInvoke<unknown, MethodResponse<S, M>> = (message, _metadata, ...rest) => {
      const args = [message, metadataOf(options.token, this.#guard), ...rest] as const;
      const start = () =>
        client.makeUnaryRequest(path, requestSerialize, responseDeserialize, ...args);
      const started = this.#telemetry?.wrapGrpcCall?.(start) ?? start();
      cancel = () => started.cancel();
      this.#cancels.add(cancel);
      return started;
    };
    const isAborted = (): boolean => signal?.aborted === true;
    if (isAborted()) throw abortedError(signal);
    const forget = signal === undefined ? undefined : onAbort(signal, () => cancel());
    try {
      const sends = [...sockets.watches].map((watch) => ({ watch, send: watch.noteSend() }));
      const response = await callUnary(invoke, request, { deadlineMs });
      for (const { watch, send } of sends) watch.noteArrived(send);
      sockets.answeredMs = this.#clock.wallMs();
      return response;
    } catch (error) {
      // The call was sent, so the broker may still execute it.
      if (isAborted()) throw abortedError(signal).withOutcomeUnknown();
      if (this.#scope.isClosed) throw this.#scope.closedError().withOutcomeUnknown();
      const failure = transportError(this.address, CodedError.from(error));
      this.#longPolls.noteFailureOfOtherCall(failure);
      // Behind a load balancer, the next socket may get to a broker that has joined its cluster.
      if (failure.code === "CLUSTER_NOT_FORMED" && this.#sockets.get(owner) === sockets)
        this.#closeClient(owner);
      throw (isEarlyHangUp(failure) && this.#security.explainHangUp?.(failure)) || failure;
    } finally {
      forget?.();
      this.#cancels.delete(cancel);
    }
  }

  /** The broker may have left its address while a call waited for a login, a slot or a ping. */
  #readmit(method: PropertyKey, limits: CallLimits, dials = false): Promise<void> | undefined {
    return method === "getMetadata" ? undefined : this.#guard.admit?.(limits, dials);
  }

  /**
   * A change that is lost with its connection cannot be repeated, because its outcome is unknown.
   * So a quiet connection first has to answer a ping, for up to half of the call's time.
   */
  #checkBeforeChange(service: ServiceName, limits: CallLimits): Promise<void> | undefined {
    const { timeoutMs, totalMs, signal } = limits;
    const sockets = this.#sockets.get(service);
    const isRead = totalMs !== undefined;
    if (sockets === undefined || isRead || timeoutMs < CHECKED_TIMEOUT_MS_MIN) return undefined;
    if (this.#clock.wallMs() - sockets.answeredMs < QUIET_MS) return undefined;
    const checks = [...sockets.watches].map((watch) => watch.check());
    const checked = Promise.all(checks).then((answers) => {
      if (!answers.includes(false)) return;
      // The guard and grpc-js would learn of the connection's end too late for this call.
      this.#guard.noteBroken?.();
      if (this.#sockets.get(service) === sockets) this.#closeClient(service);
    });
    return this.#scope.waitFor(this.#scope.race(checked, signal), timeoutMs / 2);
  }

  /** Never throws, because timers open streams and no caller would catch the exception. */
  open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
    token?: string,
  ): OutgoingStream<MethodRequest<S, M>> {
    try {
      return this.#open(service, method, listener, token);
    } catch (error) {
      const why = messageOf(error);
      const failure = CodedError.is(error)
        ? error
        : new CodedError("BROKER_NOT_AVAILABLE", `${this.address}: ${why}`, { cause: error });
      this.#timers.endOfStep(() => listener.onEnd(failure));
      return NO_STREAM;
    }
  }

  #open<S extends ServiceName, M extends StreamName<S>>(
    service: S,
    method: M,
    listener: StreamListener<MethodResponse<S, M>>,
    token: string | undefined,
  ): OutgoingStream<MethodRequest<S, M>> {
    this.#scope.check();
    const name = `${service}.${String(method)}`;
    const watched: typeof listener = {
      onMessage: (message) => listener.onMessage(message),
      onEnd: (error) => {
        this.#longPolls.noteFailureOfOtherCall(error);
        listener.onEnd(error);
      },
    };
    return present(this.#bulk.get(name), `the channel of ${name}`).open(watched, token);
  }

  close(): void {
    if (this.#scope.isClosed) return;
    this.#scope.close();
    this.#probe.close();
    for (const cancel of this.#cancels) cancel();
    const clients = [...this.#clients.values()];
    // Cleared first: closing a client wakes its watch in `#limitDial`, which must find it gone.
    this.#clients.clear();
    for (const client of clients) client.close();
    for (const channel of this.#bulk.values()) channel.close();
    for (const channel of this.#callChannels.values()) channel.close();
    this.#longPolls.close();
  }

  /** Each service has its own, so that a commit never waits behind a long read. */
  #callChannel(service: ServiceName): CallChannel {
    return this.#callChannels.getOrInsertComputed(
      service,
      () => new CallChannel(this.#clock, this.#channelOptions, () => this.#closeClient(service)),
    );
  }

  /** The calls that the client has sent still get their answers. */
  #closeClient(service: ServiceName): void {
    const client = this.#clients.get(service);
    this.#clients.delete(service);
    this.#sockets.delete(service);
    client?.close();
  }

  #client(service: ServiceName): Client {
    let client = this.#clients.get(service);
    if (client === undefined) {
      const { address } = this;
      const watches = new Set<DropWatch>();
      const sockets: ClientSockets = { watches, answeredMs: this.#clock.wallMs() };
      client = createServiceClient(service, {
        address,
        ...this.#security,
        onSocket: (socket) => this.#probe.awaitGreeting(socket),
        onSession: (session, socket) => {
          sockets.newest = session;
          reportSocket(this.#guard, session, socket);
          const watch = this.#probe.watch(session, socket);
          watches.add(watch);
          socket.once("close", () => watches.delete(watch));
        },
      });
      this.#sockets.set(service, sockets);
      this.#clients.set(service, client);
    }
    this.#limitDial(service, client);
    return client;
  }

  /**
   * Closes a client that cannot connect in time, so that the next call resolves the host name
   * again. grpc-js has no such limit, and the operating system tries for minutes when a host drops
   * packets. `waitForReady` is avoided, because it makes even a closed channel dial forever.
   */
  #limitDial(service: ServiceName, client: Client): void {
    const channel = client.getChannel();
    const isReady = (): boolean => channel.getConnectivityState(false) === connectivityState.READY;
    if (isReady() || this.#dialling.has(client)) return;
    this.#dialling.add(client);
    // A deadline of the library would depend on the date, which tests of applications fake.
    const timer = this.#timers.after(CONNECT_TIMEOUT_MS, () => this.#closeClient(service));
    const watch = (): void => {
      if (this.#clients.get(service) === client && !isReady()) {
        channel.watchConnectivityState(channel.getConnectivityState(false), Infinity, watch);
        return;
      }
      timer.cancel();
      this.#dialling.delete(client);
    };
    watch();
  }
}

/** Options of the gRPC transport. */
export interface GrpcTransportOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Default: no encryption. */
  readonly security?: SecurityOf | undefined;
  readonly telemetry?: ClientTelemetry | undefined;
}

/** The SDK's transport. */
export function grpcTransport(options: GrpcTransportOptions): TokenTransport {
  const greetings = new GreetingWatch({ clock: options.clock, timers: backgroundTimers });
  const watches = { watches: new Set<DropWatch>(), greetings };
  return { connect: (address, guard) => new GrpcConnection(address, options, watches, guard) };
}
