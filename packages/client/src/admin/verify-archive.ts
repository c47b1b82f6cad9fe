import { CodedError, mapConcurrently } from "@stratalog/base";
import type { VerifyArchiveRequest, VerifyArchiveResponse } from "@stratalog/protocol";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import { forgetLeader } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { retryUntil } from "../connection/retry-until.ts";
import type { ArchiveFault, ArchiveVerification, VerifyArchiveOptions } from "./archive-types.ts";

const PARTITIONS_AT_ONCE = 4;
/** Extra time for a step, in which the leader can retry a request that the store does not answer. */
const STORE_RETRY_MS = 90_000;

/** Lets the leaders check a topic's objects step by step, up to where the archive ends now. */
export async function verifyArchive(
  cluster: Cluster,
  topic: string,
  { deep = false, onProgress, signal }: VerifyArchiveOptions,
): Promise<ArchiveVerification> {
  const call = { service: "AdminService", method: "describeTopic", effect: "read" } as const;
  const described = await cluster.callAny({ ...call, request: { name: topic }, signal });
  const shares = described.topic?.partitions.map(() => 0) ?? [];
  const amount = { objectCount: 0, sizeBytes: 0 };
  const faults: ArchiveFault[] = [];
  const unchecked: { partition: number; reason: string }[] = [];
  const check = async (partition: number): Promise<void> => {
    let first: VerifyArchiveResponse | undefined;
    for (let fromOffset = 0; fromOffset < (first?.endOffset ?? 1);) {
      const step = await askStep(cluster, { topic, partition, fromOffset, deep }, signal);
      if (typeof step === "string") return void unchecked.push({ partition, reason: step });
      const { startOffset, endOffset } = (first ??= step);
      fromOffset = step.nextOffset;
      amount.objectCount += step.objectCount;
      amount.sizeBytes += step.sizeBytes;
      faults.push(...step.faults.map((fault) => faultOf(topic, partition, fault)));
      const doneCount = Math.max(0, fromOffset - startOffset);
      shares[partition] = fromOffset >= endOffset ? 1 : doneCount / (endOffset - startOffset || 1);
      const fraction = shares.reduce((sum, share) => sum + share, 0) / shares.length;
      onProgress?.({ ...amount, fraction });
    }
  };
  const limits = { concurrency: PARTITIONS_AT_ONCE, afterFailure: "stop" } as const;
  await mapConcurrently([...shares.keys()], limits, check);
  for (const list of [faults, unchecked]) list.sort((a, b) => a.partition - b.partition);
  const isIntact = faults.length === 0 && unchecked.length === 0;
  return { topic, isIntact, ...amount, faults, unchecked };
}

/** The step, or why neither leader nor store could make it. */
async function askStep(
  cluster: Cluster,
  request: VerifyArchiveRequest,
  signal: AbortSignal | undefined,
): Promise<VerifyArchiveResponse | string> {
  const { topic, partition } = request;
  const leftMs = cluster.timeLeft();
  const retries = { backoff: LEADER_BACKOFF, leftMs, signal };
  try {
    const step = await retryUntil<VerifyArchiveResponse>(cluster, retries, async () => {
      const leader = await cluster.leader(topic, partition, { leftMs, signal });
      const limits = { timeoutMs: Math.max(0, leftMs()) + STORE_RETRY_MS, signal };
      try {
        const value = await leader.call("AdminService", "verifyArchive", request, limits);
        return { ok: true, value };
      } catch (thrown) {
        const error = CodedError.from(thrown);
        if (!error.retriable) throw error;
        forgetLeader(cluster, request, error);
        return { ok: false, error };
      }
    });
    return step.trouble ?? step;
  } catch (thrown) {
    cluster.scope.check(signal);
    const error = CodedError.from(thrown);
    if (!error.retriable) throw error;
    return error.message;
  }
}

function faultOf(
  topic: string,
  partition: number,
  {
    object,
    missing,
    mark,
    fromOffset,
    endOffset,
    message,
  }: VerifyArchiveResponse["faults"][number],
): ArchiveFault {
  const range = { fromOffset: toPublicOffset(fromOffset), endOffset: toPublicOffset(endOffset) };
  const finding = { object, isMissing: missing, isMark: mark };
  return publicResult({ topic, partition, ...finding, ...range, message });
}
