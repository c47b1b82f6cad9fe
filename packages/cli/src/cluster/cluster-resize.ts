import { CodedError } from "@stratalog/base";
import type { Admin } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import { decommission } from "./cluster-decommission.ts";
import { brokerNames } from "./repairs-text.ts";
import type { AcceptedChange, ChangeCall } from "./run-change.ts";

/** Begins `strata cluster resize`: brokers 1 to `size` stay, and all others leave. */
export async function resize(
  admin: Admin,
  size: number,
  call: ChangeCall,
): Promise<AcceptedChange> {
  const { brokers } = await admin.describeCluster({ signal: call.signal });
  const kept = brokers.filter(({ brokerId }) => brokerId <= size);
  const surplus = brokers.filter(({ brokerId }) => brokerId > size).map(({ brokerId }) => brokerId);
  const missing = Array.from({ length: size }, (_, index) => index + 1).filter(
    (id) => !kept.some(({ brokerId }) => brokerId === id),
  );
  // With other numbers than 1 to N the cluster would end up smaller than was asked for.
  if (surplus.length > 0 && missing.length > 0) {
    throw new CodedError(
      "INVALID_REQUEST",
      `without ${brokerNames(surplus)} the cluster would have ${formatCounted(kept.length, "broker")}, ` +
        `not ${size}: start ${brokerNames(missing)} first, or use \`strata cluster decommission\``,
    );
  }
  // An earlier resize to fewer brokers may still be under way.
  const recalled = kept.filter(({ isLeaving }) => isLeaving).map(({ brokerId }) => brokerId);
  const lines = [];
  if (recalled.length > 0) {
    await admin.cancelDecommission(recalled, call);
    lines.push(`${brokerNames(recalled)} will stay in the cluster`);
  }
  if (surplus.length > 0) {
    const change = await decommission(admin, surplus, { ...call, cancel: false });
    return { ...change, text: [...lines, change.text].join("\n") };
  }
  lines.push(
    missing.length === 0
      ? `the cluster has ${formatCounted(size, "broker")}`
      : `no broker has to leave; start ${brokerNames(missing)}`,
  );
  const staying = kept.map(({ brokerId }) => brokerId);
  return { text: lines.join("\n"), json: { leaving: [], staying } };
}
