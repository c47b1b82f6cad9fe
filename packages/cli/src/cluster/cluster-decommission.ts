import { formatBytes } from "@stratalog/base";
import type { Admin, BrokerDescription } from "@stratalog/client";
import { formatCount, formatCounted } from "../output/figures.ts";
import type { Goal } from "./await-goal.ts";
import { decommissionWarnings } from "./decommission-warnings.ts";
import { brokerNames } from "./repairs-text.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** Begins `strata cluster decommission`. */
export async function decommission(
  admin: Admin,
  ids: readonly number[],
  { cancel, ...call }: ChangeCall & { readonly cancel: boolean | undefined },
): Promise<AcceptedChange> {
  if (cancel === true) {
    await admin.cancelDecommission(ids, call);
    return { text: `${brokerNames(ids)} will stay in the cluster`, json: { staying: ids } };
  }
  const { brokers } = await admin.describeCluster({ signal: call.signal });
  const health = (await admin.describeRepairs({ signal: call.signal })).brokers;
  const leaving = brokers
    .filter(({ brokerId }) => ids.includes(brokerId))
    .map(({ brokerId, replicaCount, leaderCount, isControllerVoter }) => {
      const replicaBytes = health.find((each) => each.brokerId === brokerId)?.replicaBytes ?? 0;
      return { brokerId, replicaCount, replicaBytes, leaderCount, isControllerVoter };
    });
  const staying = brokers
    .filter(({ brokerId, isLeaving }) => isLeaving !== true && !ids.includes(brokerId))
    .map(({ brokerId }) => brokerId);
  // The warnings need answers from the leaving brokers, which may be gone soon after the change.
  const warnings = await decommissionWarnings(admin, staying, call.signal);
  await admin.decommissionBrokers(ids, call);
  const json = { leaving, staying };
  const goal = removal(admin, ids, call);
  if (leaving.length === 0) return { text: goal.text, json };
  const lines = [...leaving.map(loadText), `all of it moves to ${brokerNames(staying)}`];
  return { text: lines.join("\n"), json, warnings, goal };
}

function loadText(
  broker: Pick<
    BrokerDescription,
    "brokerId" | "replicaCount" | "leaderCount" | "isControllerVoter"
  > & { readonly replicaBytes: number },
): string {
  const holds = `${formatCounted(broker.replicaCount, "replica")} (${formatBytes(broker.replicaBytes)})`;
  const votes = broker.isControllerVoter ? ", votes on the controller" : "";
  return `broker ${broker.brokerId} holds ${holds}, leads ${formatCount(broker.leaderCount)}${votes}`;
}

/** The end to wait for: the brokers are gone. "superseded": the decommission was cancelled. */
function removal(admin: Admin, ids: readonly number[], call: ChangeCall): Goal {
  return {
    text: `${brokerNames(ids)} left the cluster and can be shut down`,
    includes: ({ from, to }) => ids.some((id) => from.includes(id) || to.includes(id)),
    check: async () => {
      const { brokers } = await admin.describeCluster({ signal: call.signal });
      const left = brokers.filter(({ brokerId }) => ids.includes(brokerId));
      if (left.length === 0) return "done";
      return left.some(({ isLeaving }) => isLeaving) ? "pending" : "superseded";
    },
  };
}
