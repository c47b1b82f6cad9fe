import { browserClock } from "../browser/browser-time.ts";
import { type ActivitySpan, type ActivitySums, sumActivity } from "../core/queue-activity.ts";
import { answered, callApi } from "./api.ts";
import type { QueueName } from "./queues.ts";

/** A broker that takes longer counts as down. */
const TIMEOUT_MS = 2_000;

/** A queue's history, and what it leaves out. */
export interface ActivityOverview {
  /** Undefined when no broker has answered. */
  readonly sums: ActivitySums | undefined;
  /** The brokers that have not answered. */
  readonly missing: readonly number[];
  /** The broker whose counts begin last, if that is within the span. */
  readonly latest: { readonly broker: number; readonly sinceMs: number } | undefined;
}

/** Asks every broker, because former leaders keep what they have counted. */
export async function loadActivities(
  queues: readonly QueueName[],
  span: ActivitySpan,
): Promise<readonly ActivityOverview[]> {
  if (queues.length === 0) return [];
  const brokers = (await callApi("getMetadata", {})).brokers.map(({ brokerId }) => brokerId);
  return await Promise.all(queues.map((queue) => loadActivity(queue, span, brokers)));
}

async function loadActivity(
  { name, topic }: QueueName,
  span: ActivitySpan,
  brokers: readonly number[],
): Promise<ActivityOverview> {
  const request = { queue: name, topic, ...span };
  const ask = async (broker: number) => {
    const routing = { broker, timeoutMs: TIMEOUT_MS };
    return { broker, ...(await callApi("getQueueActivity", request, routing)) };
  };
  const shares = await answered(brokers.map(ask));
  const nowMs = browserClock.wallMs();
  const [latest] = shares
    .filter(({ coveredMs }) => coveredMs < span.stepMs * span.stepCount)
    .sort((a, b) => a.coveredMs - b.coveredMs);
  return {
    sums: shares.length === 0 ? undefined : sumActivity(shares, span, nowMs),
    missing: brokers.filter((broker) => !shares.some((share) => share.broker === broker)),
    latest: latest && { broker: latest.broker, sinceMs: nowMs - latest.coveredMs },
  };
}
