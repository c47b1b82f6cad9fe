import type { Member, PartitionKey, Poll, Polled } from "@stratalog/groups";

/**
 * What a leader has sent to a member that polls. Below the feature level `pollingSteps` a member's
 * assignment also changes between its heartbeats, and only this tells what the member has heard of.
 */
export interface SentAssignment {
  readonly revision: number;
  /** The partitions of its last report, and all that it was sent since. */
  readonly mayOwn: ReadonlySet<PartitionKey>;
}

/**
 * The partitions that a heartbeat counts as owned. A member that has not been sent its latest
 * revocation keeps all that it may own, and the rest is free without a report.
 */
export function withUnsentFree(
  { owned, isFull }: Poll,
  member: Member | undefined,
  sent: SentAssignment | undefined,
): Poll["owned"] {
  if (isFull || member === undefined || sent === undefined) return owned;
  if (member.revision === sent.revision || member.revoking.size === 0) return owned;
  return new Set(heldBy(member).filter((key) => sent.mayOwn.has(key) || owned?.has(key)));
}

/** What has been sent once a heartbeat is answered. */
export function afterAnswer(
  { owned }: Poll,
  member: Member,
  sent: SentAssignment | undefined,
  { revision, assigned }: Polled,
): SentAssignment {
  const before = owned ?? sent?.mayOwn ?? heldBy(member);
  return { revision, mayOwn: new Set([...before, ...assigned]) };
}

function heldBy({ assigned, revoking }: Member): readonly PartitionKey[] {
  return [...assigned.keys(), ...revoking.keys()];
}
