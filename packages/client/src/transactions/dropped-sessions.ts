import type { Cluster } from "../connection/cluster.ts";
import { whenCollected } from "../runtime/when-collected.ts";
import type { WriterSession } from "./writer-session.ts";

/** The functions that close a client's watched sessions. They live no longer than that client. */
const CLOSERS = new WeakMap<Cluster, Set<() => void>>();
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
  const closers = CLOSERS.get(cluster) ?? new Set();
  const close = (): void => {
    if (!closers.delete(close) || cluster.scope.isClosed) return;
    void session.close({ leftMs: cluster.timeLeft(RELEASE_MS), signal: cluster.scope.signal });
  };
  CLOSERS.set(cluster, closers.add(close));
  whenCollected(owner, close);
  return () => void closers.delete(close);
}
