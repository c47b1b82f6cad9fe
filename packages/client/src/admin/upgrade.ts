import { CodedError } from "@stratalog/base";
import { isAccessError } from "../connection/core/access-errors.ts";
import type { MethodResponse, Connection } from "../ports/transport.ts";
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
  options: AdminCallOptions,
): Promise<UpgradeDescription> {
  return (await findCapableBroker(cluster, options)).upgrade;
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
  const { connection } = await findCapableBroker(cluster, options);
  const limits = { timeoutMs: cluster.options.requestTimeoutMs, signal: options.signal };
  const request = { action: ACTIONS[action], withoutBrokerIds: options.without ?? [] };
  const { upgrade } = await connection.call("AdminService", "changeUpgrade", request, limits);
  return descriptionOf(upgrade);
}

/**
 * Asks the brokers in turn until one describes the upgrade. Brokers of the first release cannot,
 * and may run beside newer ones.
 */
async function findCapableBroker(
  cluster: Cluster,
  { signal }: AdminCallOptions,
): Promise<{ readonly connection: Connection; readonly upgrade: UpgradeDescription }> {
  await cluster.refresh([], signal);
  const failures: CodedError[] = [];
  for (const brokerId of cluster.cache.brokerIds()) {
    const connection = cluster.broker(brokerId);
    if (connection === undefined) continue;
    try {
      const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
      const { upgrade } = await connection.call("AdminService", "describeUpgrade", {}, limits);
      return { connection, upgrade: descriptionOf(upgrade) };
    } catch (error) {
      cluster.scope.check(signal);
      if (isAccessError(error)) throw error;
      failures.push(CodedError.from(error));
    }
  }
  if (failures.some(({ code }) => code === "UNSUPPORTED_VERSION")) {
    throw new CodedError(
      "UNSUPPORTED_VERSION",
      "every broker that answers runs the first release, which does not know upgrades: start the " +
        "next release on one of them",
    );
  }
  throw failures[0] ?? new CodedError("BROKER_NOT_AVAILABLE", "the cluster has no broker");
}

function descriptionOf(
  upgrade: MethodResponse<"AdminService", "describeUpgrade">["upgrade"],
): UpgradeDescription {
  if (upgrade === null) throw new CodedError("INTERNAL", "the broker's response has no upgrade");
  const { featureLevel, held, risesAtMs, brokers, silentVoterIds } = upgrade;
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
  };
}
