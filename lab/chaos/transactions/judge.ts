import { checkHistory, type HistoryEvent } from "@stratalog/simulator";

const ANOMALIES_SHOWN = 10;

/** Returns the history's counts, or throws its first anomalies. */
export function judge(events: readonly HistoryEvent[]): ReturnType<typeof checkHistory>["counts"] {
  const { anomalies, counts } = checkHistory(events);
  if (anomalies.length === 0) return counts;
  const lines = anomalies.slice(0, ANOMALIES_SHOWN).map(({ kind, text }) => `${kind}: ${text}`);
  throw new Error(`${anomalies.length} anomalies\n${lines.join("\n")}`);
}
