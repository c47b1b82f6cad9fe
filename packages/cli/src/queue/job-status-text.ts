import type { JobStatus } from "@stratalog/client";
import { formatSpan } from "../output/figures.ts";
import { shownBytes } from "../output/terminal-text.ts";
import { addressOf, jobErrorText, OUTCOME_TEXTS } from "./queue-text.ts";

const FIELD_BYTES_MAX = 200;

/** The lines of `strata queue get`. What does not apply to the job is left out. */
export function statusRows(job: JobStatus, nowMs: number): string[][] {
  if (job.state === "finished") {
    const { outcome = "unknown" } = job;
    return [
      ["state", "finished"],
      ["outcome", `${outcome} (${OUTCOME_TEXTS[outcome]})`],
    ];
  }
  const { state, partition, dueMs, lock, error, progress, behindOffset, record } = job;
  const span = formatSpan(Math.max(0, dueMs === undefined ? nowMs - job.timeMs : dueMs - nowMs));
  const rows = {
    state: `${state}, ${dueMs === undefined ? "for" : "due in"} ${span}`,
    aborted: job.isAborted && "yes; its worker has not stopped it yet",
    attempts: `${job.attempts} of ${Math.max(job.attempts, job.maxAttempts)}`,
    progress: progress !== undefined && JSON.stringify(progress),
    worker: lock && `${lock.worker}, lock ends in ${formatSpan(lock.leftMs)}`,
    "last error": error && jobErrorText(error),
    "behind job": behindOffset !== undefined && addressOf({ partition, offset: behindOffset }),
    priority: String(job.priority),
    key: fieldText(record?.keyBytes),
    value: fieldText(record?.valueBytes),
  };
  return Object.entries(rows).flatMap(([name, text]) =>
    typeof text === "string" ? [[name, text.replaceAll(/\s*\n\s*/g, " ")]] : [],
  );
}

function fieldText(bytes: Uint8Array | null | undefined): string | undefined {
  if (bytes === null || bytes === undefined) return undefined;
  if (bytes.length <= FIELD_BYTES_MAX) return shownBytes(bytes);
  return `${shownBytes(bytes.subarray(0, FIELD_BYTES_MAX))}... (-o json prints all of it)`;
}
