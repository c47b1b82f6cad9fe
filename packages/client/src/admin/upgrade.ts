import { CodedError } from "@stratalog/base";
import type { MethodResponse } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import type {
  AdminCallOptions,
  ChangeUpgradeOptions,
  UpgradeAction,
  UpgradeDescription,
} from "./admin-types.ts";

const BROKER_TIMEOUT_MS = 5_000;
const ACTIONS = {
  finish: "UPGRADE_ACTION_FINISH",
  hold: "UPGRADE_ACTION_HOLD",
  resume: "UPGRADE_ACTION_RESUME",
} as const;

/** The state of the cluster's upgrade to a new release. */
export async function describeUpgrade(
  cluster: Cluster,
  { signal }: AdminCallOptions,
): Promise<UpgradeDescription> {
  const { upgrade } = await cluster.callAny({
    service: "AdminService",
    method: "describeUpgrade",
    request: {},
    effect: "read",
    attemptTimeoutMs: BROKER_TIMEOUT_MS,
    signal,
  });
  return descriptionOf(upgrade);
}

/** Finishes, holds or resumes the upgrade. */
export async function changeUpgrade(
  cluster: Cluster,
  action: UpgradeAction,
  options: ChangeUpgradeOptions,
): Promise<UpgradeDescription> {
  if (!Object.hasOwn(ACTIONS, action)) {
    const names = Object.keys(ACTIONS).join(", ");
    throw new CodedError("INVALID_REQUEST", `${String(action)} is not one of ${names}`);
  }
  const { upgrade } = await cluster.callAny({
    service: "AdminService",
    method: "changeUpgrade",
    request: { action: ACTIONS[action], withoutBrokerIds: options.without ?? [] },
    effect: "change",
    signal: options.signal,
  });
  return descriptionOf(upgrade);
}

function descriptionOf(
  upgrade: MethodResponse<"AdminService", "describeUpgrade">["upgrade"],
): UpgradeDescription {
  if (upgrade === null) throw new CodedError("INTERNAL", "the broker's response has no upgrade");
  const { featureLevel, held, risesAtMs, brokers, silentVoterIds, obstacles } = upgrade;
  return {
    featureLevel,
    isHeld: held,
    risesAtMs,
    brokers: brokers.map(({ brokerId, featureLevelMin, featureLevelMax }) => ({
      brokerId,
      featureLevels:
        featureLevelMax === 0 ? undefined : { min: featureLevelMin, max: featureLevelMax },
    })),
    silentVoters: silentVoterIds,
    obstacles,
  };
}
