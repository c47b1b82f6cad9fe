import type { GetMetadataResponse } from "@stratalog/protocol";
import type { CallLimits, Connection } from "./transport.ts";

/** Keeps the calls of one connection within the client's cluster. */
export interface ConnectionGuard {
  /** The cluster that each call names; undefined before the first contact. */
  readonly clusterId: string | undefined;
  /** The broker that each call names, if the address is an entry. Logins never name it. */
  readonly brokerId?: number | undefined;
  /** Whether exactly one broker advertises the address, which is then no load balancer. */
  isOneBroker?(): boolean;
  /** Resolves when a call may be sent. Returns undefined if it need not wait. */
  admit(limits: CallLimits, isForNewSocket?: boolean): Promise<void> | undefined;
  noteOpened(socket: object): void;
  /** Notes that a socket takes no more calls. */
  noteClosed(socket: object): void;
  /** Notes that a socket has broken, so the others may be dead without having noticed. */
  noteBroken(): void;
}

/**
 * How a probe authenticates: not at all, with the client's session, or in a trial that leaves the
 * session as it is, because another cluster may respond.
 */
export type ProbeCredentials = "none" | "session" | "trial";

/** A connection over a network, where another cluster may listen at the address. */
export interface CheckableConnection extends Connection {
  /** Asks for the ids of cluster and broker, on a new socket that is closed afterwards. */
  probeCluster(limits: CallLimits, credentials: ProbeCredentials): Promise<GetMetadataResponse>;
  /** Whether a probe can authenticate. */
  readonly hasCredentials?: boolean;
}

/** A transport as the client uses it. A custom one ignores the guard, and cannot be probed. */
export interface GuardedTransport {
  connect(address: string, guard?: ConnectionGuard): Connection | CheckableConnection;
}
