import { type BrokerId, replicaIdentity } from "@stratalog/base";
import type { GroupStatus, RaftGroup } from "@stratalog/raft-host";
import type { FollowerProgress } from "@stratalog/services";

/** The part of a group that tells its progress. */
type LedGroupStatus = Pick<RaftGroup, "self" | "status">;

/**
 * Committed entries that a replica may lack and still take over. The leader accepts no records
 * while it sends them.
 */
const LAG_ENTRIES_MAX = 100;

/**
 * The broker's one meaning of "in sync": the replica runs, and has what its leader had committed an
 * election timeout ago. `isUp` tells whether a broker is connected: in an idle group even a replica
 * that is gone has everything.
 */
export function isInSync(
  { recentCommitIndex, stoppedReplicas }: GroupStatus,
  { id, match }: GroupStatus["progress"][number],
  isUp: (broker: BrokerId) => boolean,
): boolean {
  const isRunning = isUp(replicaIdentity(id).brokerId) && !stoppedReplicas.includes(id);
  return isRunning && match >= recentCommitIndex;
}

/** Progress of the other voters of a group led here. `isUp` tells whether a broker is connected. */
export function followerProgress(
  group: LedGroupStatus,
  isUp: (broker: BrokerId) => boolean,
): readonly FollowerProgress[] {
  const status = group.status();
  return status.progress
    .filter(({ id, isLearner }) => id !== group.self && !isLearner)
    .map((follower) => ({
      brokerId: replicaIdentity(follower.id).brokerId,
      lagEntries: Math.max(0, status.commit - follower.match),
      isInSync: isInSync(status, follower, isUp),
    }));
}

/** Brokers whose voter of a group led here is not in sync. Costs nothing for an idle group. */
export function laggingFollowers(
  group: LedGroupStatus & Pick<RaftGroup, "hibernation">,
  isUp: (broker: BrokerId) => boolean,
): readonly BrokerId[] {
  if (group.hibernation.isIdleAndInSync) return [];
  return followerProgress(group, isUp)
    .filter((follower) => !follower.isInSync)
    .map(({ brokerId }) => brokerId);
}

/** Brokers whose replica of a group led here could lead it after a moment. */
export function caughtUpFollowers(
  group: LedGroupStatus,
  isUp: (broker: BrokerId) => boolean,
): ReadonlySet<BrokerId> {
  const caughtUp = followerProgress(group, isUp).filter(
    (follower) => follower.isInSync && follower.lagEntries <= LAG_ENTRIES_MAX,
  );
  return new Set(caughtUp.map(({ brokerId }) => brokerId));
}
