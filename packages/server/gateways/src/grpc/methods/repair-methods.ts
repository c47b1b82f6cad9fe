import {
  checkCount,
  type Contract,
  type Input,
  type RepairsDescription,
} from "@stratalog/protocol";
import type { RepairsView, Services } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const BROKER_IDS = { name: "broker_ids", min: 1, max: 1_000 };

type RepairMethods = Pick<
  ServiceMethods<Contract["AdminService"]>,
  | "describeRepairs"
  | "repairNow"
  | "rebalance"
  | "movePartition"
  | "cancelMove"
  | "decommissionBrokers"
  | "replaceBroker"
  | "takeOverArchive"
  | "alterReplicationFactor"
>;

/** The methods of stratalog.v1.AdminService that change replicas. */
export function repairMethods(repairs: Services["repairs"]): RepairMethods {
  return {
    describeRepairs: unary(async (_request, call) => ({
      repairs: repairsToWire(await repairs.describe(call)),
    })),
    repairNow: unary(async (_request, call) => ({
      repairs: repairsToWire(await repairs.repairNow(call)),
    })),
    rebalance: unary(async ({ validateOnly: isDryRun }, call) => ({
      repairs: repairsToWire(await repairs.rebalance({ isDryRun }, call)),
    })),
    movePartition: unary(async ({ topic, partition, brokerIds, validateOnly: isDryRun }, call) => {
      checkCount(brokerIds, BROKER_IDS);
      await repairs.move({ topic, partition, brokers: brokerIds, isDryRun }, call);
      return {};
    }),
    cancelMove: unary(async (request, call) => ({
      wasMoving: await repairs.cancelMove(request, call),
    })),
    decommissionBrokers: unary(async ({ brokerIds, cancel, validateOnly: isDryRun }, call) => {
      checkCount(brokerIds, BROKER_IDS);
      await repairs.decommission({ brokers: brokerIds, isLeaving: !cancel, isDryRun }, call);
      return {};
    }),
    replaceBroker: unary(async ({ brokerId, acceptLoss, validateOnly: isDryRun }, call) => {
      await repairs.replace({ broker: brokerId, acceptsLoss: acceptLoss, isDryRun }, call);
      return {};
    }),
    takeOverArchive: unary(async ({ validateOnly: isDryRun }, call) => ({
      clusterIds: await repairs.takeOverArchive({ isDryRun }, call),
    })),
    alterReplicationFactor: unary(async ({ name, replicationFactor, validateOnly }, call) => {
      const change = { name, replicationFactor, isDryRun: validateOnly };
      await repairs.alterReplicationFactor(change, call);
      return {};
    }),
  };
}

function repairsToWire({
  repairs,
  counts,
  bytesLeft,
  brokers,
}: RepairsView): Input<RepairsDescription> {
  return {
    repairs: repairs.map(({ from, to, ...repair }) => ({ ...repair, fromIds: from, toIds: to })),
    movingCount: counts.moving,
    waitingCount: counts.waiting,
    blockedCount: counts.blocked,
    bytesLeft,
    brokers,
  };
}
