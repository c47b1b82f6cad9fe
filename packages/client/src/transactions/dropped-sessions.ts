import type { Cluster } from "../connection/cluster.ts";
import type { WriterSession } from "./writer-session.ts";

/** One registry for each client, so that none keeps a client in memory. */
const REGISTRIES = new WeakMap<Cluster, FinalizationRegistry<WriterSession>>();
/** The coordinator forgets an id after an hour anyway, so releasing it need not try for long. */
const RELEASE_MS = 5_000;

/**
 * Closes a session once its owner is collected. A program that makes a producer for each
 * transaction, and closes none, would otherwise fill the coordinators with ids that are never used
 * again. Returns a function that ends the watch.
 */
export function closeWhenDropped(
  cluster: Cluster,
  owner: object,
  session: WriterSession,
): () => void {
  const registry = REGISTRIES.get(cluster) ?? newRegistry(cluster);
  registry.register(owner, session, session);
  return () => void registry.unregister(session);
}

function newRegistry(cluster: Cluster): FinalizationRegistry<WriterSession> {
  const registry = new FinalizationRegistry<WriterSession>((session) => {
    if (cluster.scope.isClosed) return;
    void session.close({ leftMs: cluster.timeLeft(RELEASE_MS), signal: cluster.scope.signal });
  });
  REGISTRIES.set(cluster, registry);
  return registry;
}
