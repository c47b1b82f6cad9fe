import { DUE_HEADER } from "@stratalog/record-batch";
import type { ClusterClock } from "../connection/cluster-clock.ts";
import type { RecordContent } from "../produce/producer-record.ts";
import type { JobTiming } from "./job-timing.ts";

/** Whether a job is due after `delayMs`, its own or that of its call. */
export function hasDelay(job: JobTiming, defaults: JobTiming): boolean {
  return Boolean(((job.delayMs ?? job.at ?? null) === null ? defaults : job).delayMs);
}

/**
 * Takes records whose due times were just counted from `time.nowMs()`. If that clock is not checked
 * yet, returns the function that corrects them once it is.
 */
export function delayCorrection(
  time: ClusterClock,
  records: readonly Pick<RecordContent, "headers">[],
): (() => void) | undefined {
  if (records.length === 0 || time.check() === undefined) return undefined;
  const { offsetMs } = time;
  return () => {
    for (const { headers } of records) {
      // The list and the header of a delay are the SDK's own, so they may be changed.
      const due = (headers as { key: string; value: string }[]).find(
        ({ key }) => key === DUE_HEADER,
      );
      if (due !== undefined) due.value = String(Number(due.value) + time.offsetMs - offsetMs);
    }
  };
}
