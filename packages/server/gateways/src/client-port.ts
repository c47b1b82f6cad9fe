import type { TunnelAdmission } from "./grpc/relay/relay-tunnels.ts";
import type { RelayedClient } from "./grpc/relay/relayed-client.ts";

/** A port for clients, independent of the transport: gRPC, or memory in a simulation. */
export interface ClientPort {
  /** Binds the port and resolves with its number. Rejects with ADDRESS_IN_USE or INVALID_CONFIG. */
  start(): Promise<number>;
  /** Sets the answer to health checks. */
  setServing(isServing: boolean): void;
  /**
   * Refuses new clients, ends streams and long polls once started work is answered, and closes the
   * remaining connections after `graceMs`. Resolves when all are closed.
   */
  stop(graceMs: number): Promise<void>;
  /** Decides about a client that another broker relays here. Only gRPC ports have this. */
  admitRelayed?(client: RelayedClient): TunnelAdmission;
  readonly connectionCount: number;
  readonly refusedConnectionCount: number;
}
