import type { Admin } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** Makes the change of `strata cluster replace`. */
export async function replace(
  admin: Admin,
  brokerId: number,
  call: ChangeCall & { readonly acceptLoss: boolean },
): Promise<AcceptedChange> {
  const { brokers } = await admin.describeCluster({ signal: call.signal });
  await admin.replaceBroker(brokerId, call);
  const replicaCount = brokers.find((broker) => broker.brokerId === brokerId)?.replicaCount ?? 0;
  const lines = [
    `broker ${brokerId} may join with an empty data directory; its old one is refused for good`,
    ...(replicaCount === 0
      ? []
      : [`${formatCounted(replicaCount, "replica")} to restore from the other brokers`]),
  ];
  return { text: lines.join("\n"), json: { brokerId, replicaCount } };
}
