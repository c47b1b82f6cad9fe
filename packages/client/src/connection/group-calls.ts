import { CodedError } from "@stratalog/base";
import { RETRY_BACKOFF } from "./core/backoff.ts";
import type { Connection, MethodRequest, MethodResponse, UnaryName } from "../ports/transport.ts";
import { type Cluster, UNKNOWN_TOPIC_MS } from "./cluster.ts";
import { answerTimeoutMs, retryUntil } from "./retry-until.ts";

/**
 * Methods that get a short timeout and are then repeated. The others get all the remaining time,
 * because a commit that timed out could still arrive and undo a newer one.
 */
const READS: readonly PropertyKey[] = ["describeGroup", "fetchOffsets"];
/** Methods that are not repeated: a retry would find nothing, or delete what was stored since. */
const DELETIONS: readonly PropertyKey[] = ["deleteGroup", "deleteOffsets"];

/** A broker that coordinates a group or a transactional id. */
export interface Coordinator {
  readonly brokerId: number;
  readonly connection: Connection;
}

/** Finds the broker that coordinates a group. `onFailure` gets the errors that are retried. */
export async function findCoordinator(
  cluster: Cluster,
  groupId: string,
  signal?: AbortSignal,
  onFailure: (error: CodedError) => void = () => {},
): Promise<Coordinator> {
  const found = await cluster.callAny({
    service: "GroupService",
    method: "findCoordinator",
    request: { groupId },
    effect: "read",
    isLookUp: true,
    onFailure,
    signal,
  });
  const connection = cluster.brokerAt(found.brokerId, found.host, found.port);
  return { brokerId: found.brokerId, connection };
}

/** Calls a group's coordinator; retries when it moved. */
export async function callCoordinator<M extends UnaryName<"GroupService">>(
  cluster: Cluster,
  groupId: string,
  call: {
    readonly method: M;
    readonly request: MethodRequest<"GroupService", M>;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<MethodResponse<"GroupService", M>> {
  const { method, request, signal } = call;
  const leftMs = cluster.timeLeft();
  const startMs = cluster.environment.clock.monotonicMs();
  const isRead = READS.includes(method);
  let topicLeftMs: (() => number) | undefined;
  return await retryUntil(cluster, { backoff: RETRY_BACKOFF, leftMs, signal }, async (attempt) => {
    try {
      const { connection } = await findCoordinator(cluster, groupId, signal);
      const timeoutMs = isRead ? answerTimeoutMs(attempt, leftMs()) : Math.max(1, leftMs());
      const limits = { timeoutMs, totalMs: isRead ? leftMs() : undefined, signal };
      const value = await connection.call("GroupService", method, request, limits);
      return { ok: true, value };
    } catch (thrown) {
      const error = CodedError.from(thrown);
      const isFinal = DELETIONS.includes(method) && error.outcomeUnknown;
      if (isFinal || !error.retriable) throw error;
      if (error.code === "UNKNOWN_TOPIC_OR_PARTITION") {
        topicLeftMs ??= cluster.timeLeft(UNKNOWN_TOPIC_MS);
        if (topicLeftMs() <= 0) throw error;
      }
      if (isHeldByTransaction(error))
        cluster.waits.note(`offsets of ${groupId}`, heldText(groupId), startMs);
      return { ok: false, error };
    }
  });
}

/** Only the message tells this refusal from that of a coordinator that is not ready. */
function isHeldByTransaction({ code, message }: CodedError): boolean {
  return code === "COORDINATOR_NOT_AVAILABLE" && message.includes("an open transaction holds");
}

function heldText(groupId: string): string {
  return (
    `an open transaction holds offsets of group ${groupId} until it ends or times out. If its ` +
    'producer is gone, find it with "strata transaction list" and end it with "strata transaction abort ID"'
  );
}
