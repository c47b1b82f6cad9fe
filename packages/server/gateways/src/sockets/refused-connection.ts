import type { RefusalLog } from "@stratalog/base";

/** The line of every port for a connection that it closes, whose client may see no reason. */
export function logRefusedConnection(log: RefusalLog, address: string, reason: string): void {
  log.warn(`${address} ${reason}`, { address, reason }, "a connection was refused");
}
