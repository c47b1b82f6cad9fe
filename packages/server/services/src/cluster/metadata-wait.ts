import { CodedError, type Timers } from "@stratalog/base";
import type { ClusterMetadata } from "../ports/cluster.ts";

/**
 * Longest wait for a change to reach this broker's copy of the metadata. That normally takes one
 * network hop, so a broker that waits this long is cut off from the controller.
 */
const FOLLOW_TIMEOUT_MS = 5_000;

/** State that calls back when it changes. */
interface Changing {
  onChange(callback: () => void): () => void;
}

/**
 * Resolves with true once `isDone` is true, now or after a change, and with false at the timeout.
 */
export function waitForChange(
  source: Changing,
  isDone: () => boolean,
  limit: { readonly timers: Timers; readonly timeoutMs: number },
): Promise<boolean> {
  if (isDone()) return Promise.resolve(true);
  return new Promise((resolve) => {
    const finish = (answer: boolean): void => {
      timer.cancel();
      stop();
      resolve(answer);
    };
    const timer = limit.timers.after(limit.timeoutMs, () => finish(false));
    const stop = source.onChange(() => {
      if (isDone()) finish(true);
    });
  });
}

/**
 * Waits until this broker's copy of the metadata shows a change that the controller accepted, so
 * that the client's next read sees it. Resolves at the timeout as well.
 */
export async function followChange(
  metadata: ClusterMetadata,
  call: { readonly timeoutMs: number; readonly timers: Timers },
  isDone: () => boolean,
): Promise<void> {
  const timeoutMs = Math.min(call.timeoutMs, FOLLOW_TIMEOUT_MS);
  await waitForChange(metadata, isDone, { timers: call.timers, timeoutMs });
}

/** Throws CLUSTER_NOT_FORMED before there is a cluster. */
export function checkFormed(metadata: Pick<ClusterMetadata, "image" | "obstacle">): void {
  if (metadata.image.clusterId !== undefined) return;
  throw new CodedError(
    "CLUSTER_NOT_FORMED",
    metadata.obstacle ??
      "this broker is starting, or the cluster has not formed yet: for that all brokers of " +
        "`seeds` must run",
  );
}

/** Throws a retriable error until this broker has caught up with the controller. */
export function checkCurrent(metadata: Pick<ClusterMetadata, "image" | "isCurrent">): void {
  checkFormed(metadata);
  if (metadata.isCurrent) return;
  const message = "this broker has just started and has not heard from the controller yet";
  throw new CodedError("CONTROLLER_NOT_AVAILABLE", message);
}
