import {
  type BrokerArchive,
  type LeadershipMoves,
  openLocalRanges,
  type ReplicaRegistry,
  ReuploadLeaders,
  StoreReplacer,
} from "@stratalog/replicas";
import type { StoreReplacements } from "@stratalog/services";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/** Lets an operator replace a lost object store, and finds the leaders that can fill the new one. */
export function openStoreReplacements(
  deps: JoinedDependencies,
  { bucket, stopping }: BrokerArchive,
  replicas: ReplicaRegistry,
  moves: LeadershipMoves,
): StoreReplacements {
  const local = localBrokerOf(deps);
  const askRanges = openLocalRanges(local, replicas);
  const leaders = new ReuploadLeaders(local, {
    replicas,
    askRanges,
    handTo: (group, brokers) => moves.handTo(group, brokers),
    logger: deps.environment.logger.child({ part: "archive" }),
  });
  leaders.start();
  stopping.addEventListener("abort", () => leaders.stop());
  return new StoreReplacer(local, { bucket, askRanges, controller: deps.controller.node.client });
}
