import { CodedError } from "@stratalog/base";
import { StoreFailure } from "@stratalog/object-store";
import {
  type BrokerArchive,
  type LeadershipMoves,
  openLocalRanges,
  type ReplicaRegistry,
  ReuploadLeaders,
  StoreReplacer,
  TakeOverCheck,
} from "@stratalog/replicas";
import type { StoreReplacements } from "@stratalog/services";
import { type JoinedDependencies, localBrokerOf } from "./broker-dependencies.ts";

/**
 * Lets an operator replace a lost object store or take over an earlier cluster's objects, and finds
 * the leaders that can fill a new store.
 */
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
  const controller = deps.controller.node.client;
  const replacer = new StoreReplacer(local, { bucket, askRanges, controller });
  const check = bucket && new TakeOverCheck(bucket.store, local.steadyTime);
  return {
    replaceStore: (change) => replacer.replaceStore(change),
    checkTakeOver: async (earlierIds, signal) => {
      if (bucket === undefined || check === undefined) {
        throw unchecked(`broker ${local.brokerId} has no remote.storage.url`);
      }
      try {
        // A directory that is not mounted would show no sign of life either.
        const { claimedBy = bucket.clusterId, storeId } = local.view.image.archive ?? {};
        if (!(await bucket.hasId(claimedBy, storeId))) {
          throw unchecked(`${bucket.store.url} is not this cluster's store`);
        }
        await check.run({ clusterId: bucket.clusterId, earlierIds, signal });
      } catch (error) {
        throw error instanceof StoreFailure ? unchecked(error.message) : error;
      }
    },
  };
}

function unchecked(reason: string): CodedError {
  const message = `nothing was taken over, because the store must show that the original cluster has stopped: ${reason}`;
  return new CodedError("INVALID_REQUEST", message);
}
