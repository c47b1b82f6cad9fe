import { type BrokerId, replicaIdentity } from "@stratalog/base";
import type { RaftGroup } from "@stratalog/raft-host";
import type { FollowerProgress } from "@stratalog/services";

/** The part of a group that tells its progress. */
type LedGroupStatus = Pick<RaftGroup, "self" | "status">;

/**
 * Committed entries that a replica may lack and still take over. The leader accepts no records
 * while it sends them.
 */
const LAG_ENTRIES_MAX = 100;

/**
 * Whether the leader streams to a follower, or the follower has every committed entry. In an idle
 * group this stays true for a follower that is gone, so callers must check its connection too.
 */
export function isFed(
  { match, state }: { readonly match: number; readonly state: string },
  commit: number,
): boolean {
  return state === "replicate" || match >= commit;
}

/** Progress of the other voters of a group led here. `isUp` tells whether a broker is connected. */
export function followerProgress(
  group: LedGroupStatus,
  isUp: (broker: BrokerId) => boolean,
): readonly FollowerProgress[] {
  const { commit, progress, stoppedReplicas } = group.status();
  return progress
    .filter(({ id, isLearner }) => id !== group.self && !isLearner)
    .map((follower) => {
      const { brokerId } = replicaIdentity(follower.id);
      const isRunning = isUp(brokerId) && !stoppedReplicas.includes(follower.id);
      const lagEntries = Math.max(0, commit - follower.match);
      return { brokerId, lagEntries, isReplicating: isRunning && isFed(follower, commit) };
    });
}

/** Brokers whose replica of a group led here could lead it after a moment. */
export function caughtUpFollowers(
  group: LedGroupStatus,
  isUp: (broker: BrokerId) => boolean,
): ReadonlySet<BrokerId> {
  const caughtUp = followerProgress(group, isUp).filter(
    ({ lagEntries, isReplicating }) => isReplicating && lagEntries <= LAG_ENTRIES_MAX,
  );
  return new Set(caughtUp.map(({ brokerId }) => brokerId));
}
