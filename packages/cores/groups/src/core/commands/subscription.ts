import { type Refusal, refuse } from "@stratalog/base";
import type { Subscription } from "../group.ts";
import {
  NAME_LENGTH_MAX,
  REBALANCE_TIMEOUT_MS,
  SESSION_TIMEOUT_MS,
  TOPICS_PER_MEMBER_MAX,
} from "../limits.ts";

const MEMBER_ID = /^[!-~]{1,255}$/;

/** Refuses an invalid subscription. */
export function refuseSubscription(subscription: Subscription): Refusal | undefined {
  const { memberId, topics, prefixes = [], sessionTimeoutMs, rebalanceTimeoutMs } = subscription;
  if (!MEMBER_ID.test(memberId)) {
    return refuse(
      "INVALID_REQUEST",
      "a member id has 1 to 255 letters, digits or punctuation marks",
    );
  }
  const wanted = topics.length + prefixes.length;
  if (wanted > TOPICS_PER_MEMBER_MAX) {
    const message = `a member has ${TOPICS_PER_MEMBER_MAX} topics and prefixes at most, not ${wanted}`;
    return refuse("INVALID_REQUEST", message);
  }
  if (prefixes.includes("")) {
    return refuse("INVALID_REQUEST", "an empty prefix would match every topic; use a longer one");
  }
  const names = [
    subscription.instanceId,
    subscription.clientId,
    subscription.rack,
    ...topics,
    ...prefixes,
  ];
  if (names.some((name) => name !== undefined && name.length > NAME_LENGTH_MAX)) {
    const message = `names of topics, clients, racks and instances have at most ${NAME_LENGTH_MAX} characters`;
    return refuse("INVALID_REQUEST", message);
  }
  return (
    refuseTimeout("session timeout", sessionTimeoutMs, SESSION_TIMEOUT_MS) ??
    refuseTimeout("rebalance timeout", rebalanceTimeoutMs, REBALANCE_TIMEOUT_MS)
  );
}

function refuseTimeout(
  name: string,
  timeoutMs: number,
  range: { readonly min: number; readonly max: number },
): Refusal | undefined {
  if (timeoutMs >= range.min && timeoutMs <= range.max) return undefined;
  const message = `a ${name} is ${range.min} to ${range.max} ms, not ${timeoutMs}`;
  return refuse("INVALID_REQUEST", message);
}
