import type { Socket } from "node:net";
import type { BrokerId } from "@stratalog/base";

/** Why a broker refuses a lane, or the function that takes its socket. */
export type TunnelAdmission = string | ((socket: Socket) => void);

/**
 * Connections between the peer ports of members. A lane carries the calls of one client connection
 * to one broker, and is closed when that broker goes down.
 */
export interface RelayTunnels {
  readonly isEncrypted: boolean;
  /** Opens a lane, and tells the other broker about its `client`. Rejects with the reason. */
  open(to: BrokerId, client: object): Promise<Socket>;
  /** Sets what decides about the lanes that other brokers open. */
  serve(admit: (client: unknown) => TunnelAdmission): void;
}
