import {
  type Contract,
  type Input,
  invalidRequest,
  type UpgradeAction,
  type UpgradeDescription,
} from "@stratalog/protocol";
import type { Services, UpgradeCommand, UpgradeView } from "@stratalog/services";
import { type ServiceMethods, unary } from "./method.ts";

const COMMANDS: Readonly<Record<UpgradeAction, UpgradeCommand | undefined>> = {
  UPGRADE_ACTION_UNSPECIFIED: undefined,
  UPGRADE_ACTION_FINISH: "finish",
  UPGRADE_ACTION_HOLD: "hold",
  UPGRADE_ACTION_RESUME: "resume",
};

/** The methods of stratalog.v1.AdminService for upgrades. */
export function upgradeMethods(
  cluster: Services["cluster"],
): Pick<ServiceMethods<Contract["AdminService"]>, "describeUpgrade" | "changeUpgrade"> {
  return {
    describeUpgrade: unary(async (_request, call) => ({
      upgrade: upgradeToWire(await cluster.describeUpgrade(call)),
    })),
    changeUpgrade: unary(async ({ action, withoutBrokerIds }, call) => {
      const command = COMMANDS[action];
      if (command === undefined) throw invalidRequest("action: name one of finish, hold, resume");
      return {
        upgrade: upgradeToWire(await cluster.changeUpgrade(command, call, withoutBrokerIds)),
      };
    }),
  };
}

function upgradeToWire(view: UpgradeView): Input<UpgradeDescription> {
  const { featureLevel, isHeld: held, risesAtMs, silentVoters: silentVoterIds, brokers } = view;
  return {
    featureLevel,
    held,
    ...(risesAtMs !== undefined && { risesAtMs }),
    silentVoterIds,
    brokers: brokers.map(({ brokerId, featureLevels }) => ({
      brokerId,
      featureLevelMin: featureLevels?.min ?? 0,
      featureLevelMax: featureLevels?.max ?? 0,
    })),
  };
}
