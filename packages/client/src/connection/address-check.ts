import { BASE_LEVEL, CodedError, present, SUBCODE, type Time } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";
import { AddressTrust } from "./core/address-trust.ts";
import { belowBaseLevel } from "./core/base-level.ts";
import { isForeign, otherClusterError, unknownClusterError } from "./core/foreign-address.ts";
import type { MetadataCache } from "./core/metadata-cache.ts";
import type { Responder } from "./core/route-texts.ts";
import { isFailedDial, wasNeverGreeted } from "./core/unreachable-error.ts";
import type { CheckableConnection, ConnectionGuard } from "../ports/checkable-connection.ts";
import type { CallLimits } from "../ports/transport.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { Scope } from "../runtime/scope.ts";
import { overlapAttempts } from "./overlapping-attempts.ts";

/** What the checks of all addresses of one client share. */
export interface OwnCluster {
  readonly time: Time;
  /** With timers that do not keep the process running. */
  readonly backgroundTime: Time;
  readonly requestTimeoutMs: number;
  /** The first broker that names its cluster sets the id. */
  readonly cache: MetadataCache;
  /** Whether any broker has reported the base level or a higher one. A level never falls. */
  hasBaseLevel?: boolean;
  /** How long the latest successful request for metadata took, at any address. */
  probeMs?: number;
}

/** A probe that several callers share. It is given up when the last of them has lost interest. */
interface SharedProbe {
  readonly outcome: Promise<unknown>;
  readonly abandoned: AbortController;
  callerCount: number;
}

/** A probe in the background has this long, and the time of a few other probes. */
const BRIEF_PROBE_MS = 1_000;
const BRIEF_PROBE_MARGIN = 3;
/** The least time between two probes that `probeIfDue` begins. */
const PROBE_PAUSE_MS = 5_000;
const GRPC_PERMISSION_DENIED = 7;
const GRPC_UNAUTHENTICATED = 16;

/** Finds out whether one address leads to the client's cluster, and holds calls back until then. */
export class AddressCheck implements ConnectionGuard {
  readonly scope: Scope;
  /** Why the latest response from the address did not count as one of the client's cluster. */
  refusal: CodedError | undefined;
  /** The broker of the client's cluster that has last responded at the address. */
  identity: Responder | undefined;
  /** Whether the latest attempt has reached the client's cluster; undefined before the first. */
  isReachable: boolean | undefined;
  readonly #address: string;
  readonly #own: OwnCluster;
  readonly #connection: () => CheckableConnection;
  readonly #trust = new AddressTrust();
  #probing: SharedProbe | undefined;
  #nextProbeMs = Number.NEGATIVE_INFINITY;

  constructor(address: string, own: OwnCluster, connection: () => CheckableConnection) {
    this.scope = new Scope(`connection to ${address}`, own.time.timers);
    this.#address = address;
    this.#own = own;
    this.#connection = connection;
  }

  get clusterId(): string | undefined {
    return this.#own.cache.clusterId;
  }

  /** Whether a request for metadata can stand in for the probe, without giving a token away. */
  get takesMetadataCall(): boolean {
    return this.clusterId === undefined || (!this.#hasCredentials && this.isReachable === true);
  }

  /** Whether a call would be admitted at once. */
  get isTrusted(): boolean {
    return this.#trust.holds(this.#nowMs);
  }

  /** Whether `identity` says who listens at the address now. */
  get isConfirmed(): boolean {
    const isKnown = this.identity !== undefined && this.isReachable === true;
    return isKnown && this.isTrusted && !this.scope.isClosed;
  }

  get hasBaseLevel(): boolean {
    return this.#own.hasBaseLevel === true;
  }

  get #hasCredentials(): boolean {
    return this.#connection().hasCredentials === true;
  }

  get #nowMs(): number {
    return this.#own.time.clock.monotonicMs();
  }

  isOneBroker(): boolean {
    const { cache } = this.#own;
    return cache.addresses().includes(this.#address) && !cache.isShared(this.#address);
  }

  admit(limits: CallLimits, isForNewSocket = false): Promise<void> | undefined {
    return this.#trust.holds(this.#nowMs, isForNewSocket) ? undefined : this.#awaitProbe(limits);
  }

  /** Probes again, because the level may have risen, and rejects if it is still too low. */
  async requireBaseLevel(limits: CallLimits): Promise<void> {
    await this.#awaitProbe(limits);
    if (!this.hasBaseLevel) throw belowBaseLevel();
  }

  /** Who listens at the address. Probes it, unless that is known. */
  async confirm(signal: AbortSignal): Promise<Responder> {
    if (!this.isConfirmed) await this.#shareProbe(this.#own.requestTimeoutMs, signal);
    return present(this.identity, "the identity after a probe");
  }

  /** Whether a probe succeeds. It is given up soon, because a dial keeps the process running. */
  async probeBriefly(): Promise<boolean> {
    const late = new AbortController();
    const limitMs = BRIEF_PROBE_MS + BRIEF_PROBE_MARGIN * (this.#own.probeMs ?? 0);
    const timer = this.#own.backgroundTime.timers.after(limitMs, () => late.abort());
    const probing = this.#shareProbe(this.#own.requestTimeoutMs, late.signal);
    const responds = await probing.then(
      () => true,
      () => false,
    );
    timer.cancel();
    return responds;
  }

  /** Begins a probe in the background, unless it has done so lately. Returns whether it did. */
  probeIfDue(): boolean {
    if (this.#nowMs < this.#nextProbeMs) return false;
    this.#nextProbeMs = this.#nowMs + PROBE_PAUSE_MS;
    void this.probeBriefly();
    return true;
  }

  /** Asks the broker that a connection through this address names, with the client's session. */
  probeThrough(connection: CheckableConnection, signal: AbortSignal): Promise<Responder> {
    const timeoutMs = this.#own.requestTimeoutMs;
    const ask = (each: AbortSignal): Promise<Responder> =>
      connection.probeCluster({ timeoutMs, signal: each }, "session");
    return this.#overlap(ask, signal);
  }

  noteOpened(socket: object): void {
    this.#trust.noteOpened(socket, this.#nowMs);
  }

  noteClosed(socket: object): void {
    this.#trust.noteClosed(socket);
  }

  noteSilent(): void {
    this.isReachable = false;
  }

  noteBroken(): void {
    this.#trust.revoke();
  }

  /** Learns from a failed call or stream, and returns the error to report. */
  noteFailure(error: CodedError): CodedError {
    this.#trust.noteFailedCall();
    if (isFailedDial(error) && !wasNeverGreeted(error)) this.isReachable = false;
    const { clusterId } = error.details;
    if (typeof clusterId !== "string" || isForeign(error)) return error;
    return this.#compare(clusterId) ?? error;
  }

  /** Learns from a request for metadata. Rejects if another cluster has responded. */
  async examine(asking: Promise<GetMetadataResponse>): Promise<GetMetadataResponse> {
    const startMs = this.#nowMs;
    const response = await asking.catch((thrown: unknown) => {
      const error = this.noteFailure(CodedError.from(thrown));
      if (!this.#hidesCluster(error)) throw error;
      this.refusal = unknownClusterError(this.#address, error);
      throw this.refusal;
    });
    const refusal = this.#compare(response.clusterId);
    if (refusal !== undefined) throw refusal;
    const { brokerId, relays, relayObstacle } = response;
    this.identity = { brokerId, relays, relayObstacle };
    this.#own.probeMs = this.#nowMs - startMs;
    if (response.featureLevel >= BASE_LEVEL) this.#own.hasBaseLevel = true;
    return response;
  }

  #hidesCluster({ code, details }: CodedError): boolean {
    const isRefused =
      code === "AUTHENTICATION_FAILED" && details["subcode"] !== SUBCODE.unencryptedLogIn;
    return isRefused && this.clusterId !== undefined && !this.#trust.holds(this.#nowMs);
  }

  #compare(clusterId: string): CodedError | undefined {
    const expectedClusterId = clusterId === "" ? "" : (this.#own.cache.clusterId ??= clusterId);
    if (clusterId === expectedClusterId) {
      this.#trust.confirm(this.#nowMs);
      this.refusal = undefined;
    } else {
      this.#trust.revoke();
      this.identity = undefined;
      this.refusal = otherClusterError(this.#address, { clusterId, expectedClusterId });
    }
    this.isReachable = this.refusal === undefined;
    return this.refusal;
  }

  /** Calls share one probe, which outlasts a short attempt so that it ends on a slow line too. */
  async #awaitProbe({ timeoutMs, signal }: CallLimits): Promise<void> {
    this.scope.check(signal);
    try {
      await this.scope.within(
        this.#shareProbe(Math.max(timeoutMs, this.#own.requestTimeoutMs)),
        { timeoutMs, signal },
        () => new CodedError("REQUEST_TIMED_OUT", "no answer in time"),
      );
    } catch (thrown) {
      // Whatever has happened to the probe, the call itself was not sent.
      const { code, message, details, cause } = CodedError.from(thrown);
      throw new CodedError(code, message, { details, cause, outcomeUnknown: false });
    }
  }

  /** A caller without a signal never loses interest. */
  async #shareProbe(timeoutMs: number, signal?: AbortSignal): Promise<void> {
    this.scope.check(signal);
    const probe = (this.#probing ??= this.#beginProbe(timeoutMs));
    probe.callerCount++;
    const leave = (): void => {
      if (--probe.callerCount > 0 || this.#probing !== probe) return;
      this.#probing = undefined;
      probe.abandoned.abort();
    };
    const forget = signal && onAbort(signal, leave);
    await this.scope.race(probe.outcome, signal).finally(forget);
  }

  #beginProbe(timeoutMs: number): SharedProbe {
    const abandoned = new AbortController();
    const ask = (signal: AbortSignal): Promise<GetMetadataResponse> =>
      this.#probe({ timeoutMs, signal });
    // Only an address at which brokers relay can be a load balancer that works.
    const asking =
      this.identity?.relays === true ? this.#overlap(ask, abandoned.signal) : ask(abandoned.signal);
    const outcome = this.examine(asking)
      .catch((thrown: unknown) => {
        if (!this.isConfirmed) this.isReachable = false;
        throw thrown;
      })
      .finally(() => {
        if (this.#probing?.abandoned === abandoned) this.#probing = undefined;
      });
    return { outcome, abandoned, callerCount: 0 };
  }

  /** A probe that was silent twice takes two sockets, which round robin gives to two brokers. */
  #overlap<T>(ask: (signal: AbortSignal) => Promise<T>, signal: AbortSignal): Promise<T> {
    let count = 0;
    const attempt = (each: AbortSignal): Promise<T> => {
      const first = ask(each);
      if (++count <= 2 || this.isOneBroker()) return first;
      return Promise.race([first, ask(each).catch(() => first)]);
    };
    return overlapAttempts(attempt, this.#own.backgroundTime.timers, signal);
  }

  async #probe(limits: CallLimits): Promise<GetMetadataResponse> {
    const connection = this.#connection();
    // The first contact is with an address that the program has given along with its credentials.
    if (this.clusterId === undefined) return await connection.probeCluster(limits, "session");
    try {
      return await connection.probeCluster(limits, "none");
    } catch (thrown) {
      if (!this.#hasCredentials || !mayWantCredentials(CodedError.from(thrown))) throw thrown;
    }
    return await connection.probeCluster(limits, "trial");
  }
}

/** A proxy may refuse an anonymous probe, which then names no cluster. */
function mayWantCredentials(error: CodedError): boolean {
  const { httpStatus } = error.details;
  if (httpStatus === 401 || httpStatus === 403) return true;
  // Some proxies give a gRPC status instead, which the transport keeps in the cause.
  const status = (error.cause as { readonly code?: unknown } | undefined)?.code;
  if (status === GRPC_UNAUTHENTICATED || status === GRPC_PERMISSION_DENIED) return true;
  return error.code === "AUTHENTICATION_FAILED" || error.code === "THROTTLED";
}
