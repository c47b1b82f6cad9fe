import { CodedError, SUBCODE, type Time } from "@stratalog/base";
import type { GetMetadataResponse } from "@stratalog/protocol";
import { AddressTrust } from "./core/address-trust.ts";
import { isForeign, otherClusterError, unknownClusterError } from "./core/foreign-address.ts";
import type { CheckableConnection, ConnectionGuard } from "../ports/checkable-connection.ts";
import type { CallLimits } from "../ports/transport.ts";
import { Scope } from "../runtime/scope.ts";

/** What the checks of all addresses of one client share. */
export interface OwnCluster {
  readonly time: Time;
  readonly requestTimeoutMs: number;
  /** The first broker that names its cluster sets the id. */
  readonly cache: { clusterId: string | undefined };
  /**
   * Whether the brokers would list an anonymous probe as a violation, which their operator could
   * not tell from a real one. Those before 0.6.0 do so in the mode "report".
   */
  reportsProbes?: Promise<boolean> | undefined;
}

/** Probes wait for the access mode, so a silent broker must not hold it up for long. */
const ACCESS_MODE_LIMITS = { timeoutMs: 2_000 };
const GRPC_PERMISSION_DENIED = 7;
const GRPC_UNAUTHENTICATED = 16;

/** Finds out whether one address leads to the client's cluster, and holds calls back until then. */
export class AddressCheck implements ConnectionGuard {
  readonly scope: Scope;
  /** Why the latest response from the address did not count as one of the client's cluster. */
  refusal: CodedError | undefined;
  readonly #address: string;
  readonly #own: OwnCluster;
  readonly #connection: () => CheckableConnection;
  readonly #trust = new AddressTrust();
  #probing: Promise<unknown> | undefined;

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
    return this.clusterId === undefined || !this.#hasCredentials;
  }

  get #hasCredentials(): boolean {
    return this.#connection().probeAccessMode !== undefined;
  }

  get #nowMs(): number {
    return this.#own.time.clock.monotonicMs();
  }

  admit(limits: CallLimits, isForNewSocket = false): Promise<void> | undefined {
    return this.#trust.holds(this.#nowMs, isForNewSocket) ? undefined : this.#awaitProbe(limits);
  }

  noteOpened(socket: object): void {
    this.#trust.noteOpened(socket, this.#nowMs);
  }

  noteClosed(socket: object): void {
    this.#trust.noteClosed(socket);
  }

  noteBroken(): void {
    this.#trust.revoke();
  }

  /** Learns from a failed call or stream, and returns the error to report. */
  noteFailure(error: CodedError): CodedError {
    this.#trust.noteFailedCall();
    const { clusterId } = error.details;
    if (typeof clusterId !== "string" || isForeign(error)) return error;
    return this.#compare(clusterId) ?? error;
  }

  /** Learns from a request for metadata. Rejects if another cluster has responded. */
  async examine(asking: Promise<GetMetadataResponse>): Promise<GetMetadataResponse> {
    const response = await asking.catch((thrown: unknown) => {
      const error = this.noteFailure(CodedError.from(thrown));
      if (!this.#hidesCluster(error)) throw error;
      this.refusal = unknownClusterError(this.#address, error);
      throw this.refusal;
    });
    const isFirst = this.clusterId === undefined;
    const refusal = this.#compare(response.clusterId);
    if (refusal !== undefined) throw refusal;
    // Only brokers before 0.6.0 leave the feature level out.
    if (isFirst && response.featureLevel === 0) {
      const mode = this.#connection().probeAccessMode?.(ACCESS_MODE_LIMITS);
      this.#own.reportsProbes = mode?.then((name) => name === "report").catch(() => false);
    }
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
      this.refusal = otherClusterError(this.#address, { clusterId, expectedClusterId });
    }
    return this.refusal;
  }

  /** Calls share one probe, which outlasts a short attempt so that it ends on a slow line too. */
  async #awaitProbe({ timeoutMs, signal }: CallLimits): Promise<void> {
    this.scope.check(signal);
    const limits = { timeoutMs: Math.max(timeoutMs, this.#own.requestTimeoutMs) };
    this.#probing ??= this.examine(this.#probe(limits)).finally(() => (this.#probing = undefined));
    try {
      await this.scope.within(
        this.#probing,
        { timeoutMs, signal },
        () => new CodedError("REQUEST_TIMED_OUT", "no answer in time"),
      );
    } catch (thrown) {
      // Whatever has happened to the probe, the call itself was not sent.
      const { code, message, details, cause } = CodedError.from(thrown);
      throw new CodedError(code, message, { details, cause, outcomeUnknown: false });
    }
  }

  async #probe(limits: CallLimits): Promise<GetMetadataResponse> {
    const connection = this.#connection();
    // The first contact is with an address that the program has given along with its credentials.
    if (this.clusterId === undefined) return await connection.probeCluster(limits, "session");
    if ((await this.#own.reportsProbes) !== true) {
      try {
        return await connection.probeCluster(limits, "none");
      } catch (thrown) {
        if (!this.#hasCredentials || !mayWantCredentials(CodedError.from(thrown))) throw thrown;
      }
    }
    return await connection.probeCluster(limits, "trial");
  }
}

/** Brokers before 0.6.0 refuse anonymous calls without naming their cluster, and so do proxies. */
function mayWantCredentials(error: CodedError): boolean {
  // The transport reports a proxy's 401 or 403 as a broken call, with the gRPC status in its cause.
  const status = (error.cause as { readonly code?: unknown } | undefined)?.code;
  if (status === GRPC_UNAUTHENTICATED || status === GRPC_PERMISSION_DENIED) return true;
  return error.code === "AUTHENTICATION_FAILED" || error.code === "THROTTLED";
}
