import { startNumberOf } from "@stratalog/controller";
import {
  BrokerDrain,
  DiskWatch,
  LeadershipMoves,
  type LeadershipDependencies,
  openElections,
  PreferredLeaders,
} from "@stratalog/replicas";
import type { PreferredElections } from "@stratalog/services";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/** Share of the stop timeout for handing leaderships over. */
const HAND_OVER_SHARE = 0.4;

/**
 * Moves leaderships away when this broker stops, is drained for maintenance, or has a full or stuck
 * disk. Also returns leaderships to their preferred leaders once those are up again.
 */
export function moveLeaderships(
  deps: JoinedDependencies,
  { replicas, fullDisks }: Pick<LeadershipDependencies, "replicas" | "fullDisks">,
): {
  readonly drains: BrokerDrain;
  readonly elections: PreferredElections;
  readonly moves: LeadershipMoves;
} {
  const { brokerId, environment, config, peers, stops } = deps;
  const { logger, steadyTime, clock: wallClock } = environment;
  const { electionMs } = config.raft;
  const moves = new LeadershipMoves(localBrokerOf(deps), {
    replicas,
    fullDisks,
    electionMs,
    isDrained: (broker) => drain.isDrained(broker),
  });
  const drain = new BrokerDrain({
    broker: brokerId,
    channel: peers.hub.gossip,
    incarnationOf: (broker) => deps.controller.node.view.image.brokers.get(broker)?.incarnation,
    leaderships: () => moves.describe(),
    handOver: () => moves.handOverReady(electionMs),
    wallClock,
    ...steadyTime,
    logger: logger.child({ part: "leaders" }),
  });
  stops.add("drain", () => drain.stop());
  const stopHandOverMs = config.limits.shutdownTimeoutMs * HAND_OVER_SHARE;
  stops.add("leaderships", async () => {
    const { stillLed } = await moves.handOver(stopHandOverMs, (broker) => moves.isLive(broker));
    logger.info(
      { stillLed },
      "leadership was handed over for the partitions that another replica could take",
    );
  });
  watchDisk(deps, moves);
  if (config.leaderRebalance.isEnabled) returnLeaderships(deps, moves, drain);
  const elections = openElections({
    self: brokerId,
    calls: peers.hub.calls,
    giveBack: (groups) => moves.giveBackNow(groups),
  });
  return { drains: drain, elections, moves };
}

/** Hands leaderships over when the disk is full, or a write hangs for an election timeout. */
function watchDisk(deps: JoinedDependencies, moves: LeadershipMoves): void {
  const { environment, config, storage, stops } = deps;
  const { electionMs } = config.raft;
  const watch = new DiskWatch({
    timers: environment.steadyTime.timers,
    logger: environment.logger.child({ part: "disk" }),
    stuckMs: electionMs,
    currentBatch: () => storage.logs.stats().walBatchUnderWay,
    isFull: () => storage.logs.stats().isDiskFull,
    handOver: (reason) =>
      reason === "full"
        ? moves.leaveFullDisk(electionMs)
        : moves.handOver(electionMs, (broker) => moves.mayLead(broker)),
  });
  watch.start();
  stops.add("disk watch", () => watch.stop());
}

/**
 * Gives leaderships back to the preferred leaders. Pauses while this broker is drained, because the
 * drain hands all of them over anyway.
 */
function returnLeaderships(
  deps: JoinedDependencies,
  moves: LeadershipMoves,
  drain: BrokerDrain,
): void {
  const { brokerId, environment, config, peers, stops } = deps;
  const { delayMs } = config.leaderRebalance;
  // Wait longer after the first start: the brokers of a new cluster are still coming up, and its
  // first topics are still electing leaders.
  const isFirstStart = startNumberOf(peers.incarnation) === 1;
  const preferred = new PreferredLeaders({
    stableAfterMs: delayMs,
    firstDelayMs: isFirstStart ? 2 * delayMs : 0,
    brokers: () => moves.otherBrokers(),
    awayGroups: () => (drain.isDrained(brokerId) ? [] : moves.awayGroups()),
    transfer: (away) => moves.giveBack(away),
    ...environment.steadyTime,
    logger: environment.logger.child({ part: "leaders" }),
  });
  preferred.start();
  stops.add("preferred leaders", () => preferred.stop());
}
