import type { Anomaly } from "./anomaly.ts";
import { claimOf, type Fate, History } from "./history.ts";
import type { HistoryEvent } from "./history-event.ts";
import { pipelineAnomalies } from "./pipeline-rules.ts";
import { readerAnomalies } from "./reader-rules.ts";
import { recordAnomalies } from "./record-rules.ts";
import { fencingAnomalies, offsetAnomalies } from "./transaction-rules.ts";

/** The verdict on a history. An empty one has no anomalies, so look at the counts too. */
export interface HistoryReport {
  readonly anomalies: readonly Anomaly[];
  readonly counts: Readonly<Record<Fate, number>> & {
    /** Unknown transactions whose records were read. */
    readonly unknownCommitted: number;
    readonly sent: number;
    readonly read: number;
    readonly stored: number;
    /** Stored records of pipelines. */
    readonly outputs: number;
  };
}

/**
 * Checks what clients saw against the promises of transactions, after Jepsen's workload for Kafka.
 * Writers are not isolated, so cycles of writes are allowed. Throws `RangeError` when the history
 * itself is malformed.
 */
export function checkHistory(events: Iterable<HistoryEvent>): HistoryReport {
  const history = new History([...events]);
  const pipelines = history.all("pipeline");
  const anomalies = [
    recordAnomalies(history),
    readerAnomalies(history),
    offsetAnomalies(history),
    fencingAnomalies(history),
    ...pipelines.map((pipeline) => pipelineAnomalies(history, pipeline)),
  ].flatMap((found) => [...found]);
  const transactions = [...history.transactions.values()];
  const claimed = (fate: Fate) => transactions.filter((one) => claimOf(one) === fate);
  const stored = history.all("stored");
  const counts = {
    committed: claimed("committed").length,
    aborted: claimed("aborted").length,
    unknown: claimed("unknown").length,
    unknownCommitted: claimed("unknown").filter((one) => history.fateOf(one) === "committed")
      .length,
    sent: history.all("send").length,
    read: history.all("read").length,
    stored: stored.length,
    outputs: stored.filter(({ topic }) => pipelines.some(({ to }) => to === topic)).length,
  };
  return { anomalies, counts };
}
