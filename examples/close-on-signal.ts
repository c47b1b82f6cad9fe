import type { Stratalog } from "@stratalog/client";

/**
 * Closes a client when its process is asked to end: Ctrl-C sends SIGINT; systemd, Docker and
 * Kubernetes send SIGTERM. Running handlers get up to 25 seconds to finish, offsets are committed,
 * and other members get the partitions at once. They wait ten seconds for those of a process that
 * ends without closing. A second signal ends the process at once.
 */
export function closeOnSignal(log: Stratalog): void {
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => void log.close({ timeoutMs: 25_000 }));
  }
}
