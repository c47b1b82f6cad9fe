import { formatBytes } from "@stratalog/base";
import type { Admin, Repair } from "@stratalog/client";
import { formatCounted } from "../output/figures.ts";
import type { Goal } from "./await-goal.ts";
import { bytesLeftOf } from "./change-progress.ts";
import { repairsTable } from "./repairs-text.ts";
import type { ChangeCall, AcceptedChange } from "./run-change.ts";

/** Begins `strata cluster rebalance`. */
export async function beginRebalance(admin: Admin, call: ChangeCall): Promise<AcceptedChange> {
  const plan = async (): Promise<readonly Repair[]> =>
    (await admin.rebalance({ ...call, validateOnly: true })).repairs.filter(isBalancing);
  const goal: Goal = {
    text: "the brokers are already balanced; no move is needed",
    includes: isBalancing,
    check: async (left) => (left.length === 0 && (await plan()).length === 0 ? "done" : "pending"),
  };
  const moves = await plan();
  if (!call.validateOnly) await admin.rebalance(call);
  if (moves.length === 0) return { text: goal.text, facts: { moves } };
  const summary = `${formatCounted(moves.length, "move")}, ${formatBytes(bytesLeftOf(moves))} to copy`;
  return {
    text: call.validateOnly ? `${summary}\n${repairsTable(moves)}` : summary,
    facts: { moves },
    goal,
  };
}

function isBalancing({ reason }: Repair): boolean {
  return reason === "balance" || reason === "rack";
}
