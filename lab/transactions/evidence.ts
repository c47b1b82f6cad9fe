import { cp, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { checkHistory, type HistoryEvent } from "@stratalog/simulator";
import type { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";

const ANOMALIES_SHOWN = 10;

/** Returns the history's counts, or throws its first anomalies. */
export function judge(events: readonly HistoryEvent[]): ReturnType<typeof checkHistory>["counts"] {
  const { anomalies, counts } = checkHistory(events);
  if (anomalies.length === 0) return counts;
  const lines = anomalies.slice(0, ANOMALIES_SHOWN).map(({ kind, text }) => `${kind}: ${text}`);
  throw new Error(`${anomalies.length} anomalies\n${lines.join("\n")}`);
}

/** Keeps the brokers' logs, and the lines that a failed run has written. */
export async function keepEvidence(
  name: string,
  cluster: ProcessCluster,
  lines: readonly object[],
): Promise<void> {
  const kept = join(repositoryRoot, "test-results", "transactions", name);
  await rm(kept, { recursive: true, force: true });
  const filter = (path: string): boolean => basename(path) !== "data";
  await cp(cluster.directory, kept, { recursive: true, filter });
  await writeFile(
    join(kept, "history.jsonl"),
    lines.map((line) => `${JSON.stringify(line)}\n`),
  );
}
