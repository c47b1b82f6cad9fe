import { formatBytes } from "@stratalog/base";
import type { Repair, RepairsDescription } from "@stratalog/client";
import { formatCount, formatCounted, formatSpan } from "../output/figures.ts";
import { formatTable } from "../output/table.ts";

const ROWS_MAX = 50;

/** The numbers of all changes in one line. */
export function repairsSummary({ counts, bytesLeft }: RepairsDescription): string {
  const { moving, waiting, blocked } = counts;
  if (moving + waiting + blocked === 0) return "nothing moves, and nothing waits";
  const left = bytesLeft === 0 ? "" : `; ${formatBytes(bytesLeft)} to copy`;
  return `${formatCounted(moving, "move")} under way, ${formatCount(waiting)} waiting, ${formatCount(blocked)} blocked${left}`;
}

/** The first changes as a table. */
export function repairsTable(repairs: readonly Repair[]): string {
  const rows = repairs
    .slice(0, ROWS_MAX)
    .map((repair) => [
      repair.name,
      repair.reason,
      repair.from.join(" ") || "-",
      repair.to.join(" ") || "-",
      sizeOf(repair),
      formatSpan(repair.ageMs),
      stepOf(repair),
    ]);
  const table = formatTable(["partition", "why", "from", "to", "size", "since", "step"], rows);
  return repairs.length > ROWS_MAX ? `${table}\n... --json lists more` : table;
}

/** What a change does, or why it does nothing. */
export function stepOf({ state, detail }: Repair): string {
  return state === "moving" ? detail : `${state}: ${detail}`;
}

/** "broker 4", "brokers 4, 5". */
export function brokerNames(ids: readonly number[]): string {
  return `${ids.length === 1 ? "broker" : "brokers"} ${ids.join(", ")}`;
}

function sizeOf({ copiedBytes, totalBytes }: Repair): string {
  if (totalBytes === 0) return "-";
  return `${copiedBytes === 0 ? "" : `${formatBytes(copiedBytes)} of `}${formatBytes(totalBytes)}`;
}
