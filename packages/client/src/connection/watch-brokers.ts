import type { Timers } from "@stratalog/base";
import type { Cluster } from "./cluster.ts";

const INTERVAL_MS = 60_000;

/**
 * Keeps a client's list of brokers current until the client is closed. Otherwise every broker that
 * an idle client knows could be decommissioned, leaving it none to ask. The reference is weak,
 * because a program may never close its client.
 */
export function watchBrokers(reference: WeakRef<Cluster>, timers: Timers): void {
  timers.after(INTERVAL_MS, () => {
    const cluster = reference.deref();
    if (cluster === undefined || cluster.scope.isClosed) return;
    cluster.refreshBrokers().catch(() => {
      // The program's next call reports the failure.
    });
    watchBrokers(reference, timers);
  });
}
