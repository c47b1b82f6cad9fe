import type { Stratalog } from "@stratalog/client";

/**
 * Closes the client when the process is asked to stop. Ctrl-C sends SIGINT, and systemd, Docker and
 * Kubernetes send SIGTERM. Running handlers get 25 seconds. Sending the same signal again ends
 * the process at once.
 */
export function closeOnSignal(log: Stratalog): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => void log.close());
  }
}
