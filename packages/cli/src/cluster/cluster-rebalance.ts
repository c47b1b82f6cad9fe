import { formatBytes } from "@stratalog/base";
import type { Admin, BrokerRepairState, Repair, RepairsDescription } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";
import type { Goal } from "./await-goal.ts";
import { bytesLeftOf } from "./change-progress.ts";
import { brokerNames, repairsTable } from "./repairs-text.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** A disk above this use gets a warning when there is nothing to move. */
const WARNING_PERCENT = 80;

/** Begins `strata cluster rebalance`. */
export async function beginRebalance(admin: Admin, call: ChangeCall): Promise<AcceptedChange> {
  const plan = (): Promise<RepairsDescription> => admin.rebalance({ ...call, validateOnly: true });
  const goal: Goal = {
    text: "the brokers are balanced as far as moves can help",
    includes: isBalancing,
    async check(left) {
      if (left.length > 0) return "pending";
      if (!(await plan()).repairs.some(isBalancing)) return "done";
      // Moves are needed and none is under way: a new controller does not know of the request.
      await admin.rebalance(call);
      return "pending";
    },
  };
  const { repairs, brokers } = await plan();
  const moves = repairs.filter(isBalancing);
  const json = { moves, brokers };
  if (!call.validateOnly) await admin.rebalance(call);
  const sizes = call.validateOnly ? `\n\n${sizesTable(brokers, moves)}\n` : "";
  if (moves.length === 0) {
    const warning = fullDiskWarning(brokers);
    const text =
      warning === undefined
        ? "the brokers are already balanced; no move is needed"
        : "no move is planned";
    return { text: text + sizes, json, warnings: [warning] };
  }
  const summary = `${formatCounted(moves.length, "move")}, ${formatBytes(bytesLeftOf(moves))} to copy`;
  const text = call.validateOnly ? `${summary}\n${repairsTable(moves)}${sizes}` : summary;
  return { text, json, goal };
}

/** What each broker holds, and how the moves change that. */
function sizesTable(brokers: readonly BrokerRepairState[], moves: readonly Repair[]): string {
  const rows = brokers.map(({ brokerId, diskUsePercent, replicaBytes }) => {
    let afterBytes = replicaBytes;
    for (const { from, to, state, totalBytes } of moves) {
      if (from.includes(brokerId)) afterBytes -= totalBytes;
      // A replica that is being copied is already part of `replicaBytes`.
      if (to.includes(brokerId) && state === "waiting") afterBytes += totalBytes;
    }
    const use = diskUsePercent === undefined ? "-" : `${diskUsePercent}%`;
    return [`${brokerId}`, use, formatBytes(replicaBytes), formatBytes(afterBytes)];
  });
  return formatTable(["broker", "disk use", "size now", "size after"], rows);
}

function fullDiskWarning(brokers: readonly BrokerRepairState[]): string | undefined {
  const full = brokers.filter(({ diskUsePercent = 0 }) => diskUsePercent > WARNING_PERCENT);
  if (full.length === 0) return undefined;
  return (
    `disk use is above ${WARNING_PERCENT}% on ${brokerNames(full.map(({ brokerId }) => brokerId))}, ` +
    "and balancing cannot lower it now; add disk space or a broker, or shorten the retention"
  );
}

function isBalancing({ reason }: Repair): boolean {
  return reason === "balance" || reason === "rack";
}
