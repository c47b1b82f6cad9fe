import type { Socket } from "node:net";
import type { BrokerId } from "@stratalog/base";

/** Why a broker refuses a tunnel, or the function that takes its socket. */
export type TunnelAdmission = string | ((socket: Socket) => void);

/**
 * Connections between the peer ports of members. A tunnel carries the calls of one client
 * connection to one broker, and is closed when that broker goes down.
 */
export interface RelayTunnels {
  readonly isEncrypted: boolean;
  /** Opens a tunnel, and tells the other broker about its `client`. Rejects with the reason. */
  open(to: BrokerId, client: object): Promise<Socket>;
  /** Sets what decides about the tunnels that other brokers open. */
  serve(admit: (client: unknown) => TunnelAdmission): void;
}
