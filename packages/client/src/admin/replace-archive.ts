import { toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ArchiveReplacement } from "./archive-types.ts";

/** The broker waits for every other broker's object store, twice. */
const ATTEMPT_TIMEOUT_MS = 25_000;

/** Asks any broker to replace the lost store, or only for the plan. */
export async function replaceArchive(
  cluster: Cluster,
  { isDryRun, signal }: { readonly isDryRun: boolean; readonly signal: AbortSignal | undefined },
): Promise<ArchiveReplacement> {
  const { url, needed, partitions } = await cluster.callAny({
    service: "AdminService",
    method: "replaceArchive",
    request: { validateOnly: isDryRun },
    effect: isDryRun ? "read" : "change",
    attemptTimeoutMs: ATTEMPT_TIMEOUT_MS,
    signal,
  });
  return {
    url,
    isNeeded: needed,
    partitions: partitions.map(({ topic, partition, startOffset, firstKeptOffset, endOffset }) =>
      publicResult({
        topic,
        partition,
        startOffset: toPublicOffset(startOffset),
        firstKeptOffset: toPublicOffset(firstKeptOffset),
        endOffset: toPublicOffset(endOffset),
      }),
    ),
  };
}
