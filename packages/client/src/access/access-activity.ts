import { CodedError, present } from "@stratalog/base";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { Cluster } from "../connection/cluster.ts";
import { quotaFromWire, refusalFromWire } from "./access-messages.ts";
import type { AccessActivity, AccessRefusal } from "./access-types.ts";

const BROKER_TIMEOUT_MS = 5_000;

/** Asks all brokers at the same time, and combines their answers. */
export async function gatherActivity(
  cluster: Cluster,
  signal: AbortSignal | undefined,
): Promise<AccessActivity> {
  await cluster.refresh([], signal);
  const reports = await Promise.all(
    cluster.cache.brokerIds().map((id) => activityOf(cluster, id, signal)),
  );
  return {
    refusals: summed(reports.flatMap(({ refusals }) => refusals)),
    usage: reports.flatMap(({ usage }) => usage),
    silentBrokers: reports.flatMap(({ silentBrokers }) => silentBrokers),
  };
}

async function activityOf(
  cluster: Cluster,
  brokerId: number,
  signal: AbortSignal | undefined,
): Promise<AccessActivity> {
  try {
    const connection = present(cluster.broker(brokerId), "a listed broker has an address");
    const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
    const answer = await connection.call("AccessService", "describeAccessActivity", {}, limits);
    const usage = answer.usage.map(({ user, used, slowed }) => ({
      brokerId,
      user,
      used: quotaFromWire(used),
      isSlowed: slowed,
    }));
    return { refusals: answer.refusals.map(refusalFromWire), usage, silentBrokers: [] };
  } catch (error) {
    cluster.scope.check(signal);
    if (isAccessError(error)) throw error;
    const reason = CodedError.from(error).message;
    return { refusals: [], usage: [], silentBrokers: [{ brokerId, reason }] };
  }
}

/**
 * One entry for each event, user and need, the newest first. It has the fields of the need if any
 * broker sent them.
 */
export function summed(refusals: readonly AccessRefusal[]): readonly AccessRefusal[] {
  const sums = new Map<string, AccessRefusal>();
  for (const refusal of refusals.toSorted((a, b) => b.lastMs - a.lastMs)) {
    const key = `${refusal.event} ${refusal.user} ${refusal.needs}`;
    const newer = sums.get(key);
    sums.set(key, { ...refusal, ...newer, count: refusal.count + (newer?.count ?? 0) });
  }
  return [...sums.values()];
}
