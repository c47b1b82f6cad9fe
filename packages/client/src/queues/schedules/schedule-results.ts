import type { Schedule as WireSchedule, ScheduledJob as WireJob } from "@stratalog/protocol";
import type { RecordOrigin } from "../../core/consumed-record.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { withOrigin } from "../../core/public-result.ts";
import { consumedRecordOf } from "../peeked-record.ts";
import { requiredPart } from "../queue-calls.ts";
import type { Schedule, ScheduledJob, ScheduleSummary } from "./schedule-types.ts";

/** The result of `Queue.schedule`. */
export function scheduleSummaryOf(wire: WireSchedule): ScheduleSummary {
  const { name, cron, timeZone, everyMs, status } = wire;
  return { name, cron, timeZone, everyMs, nextRunMs: status?.nextMs };
}

/** A schedule whose partition's leader has answered. */
export function scheduleOf<Key, Value>(
  wire: WireSchedule,
  origin: RecordOrigin<Key, Value>,
): Schedule<Key, Value> {
  const { topic, partition } = origin;
  const { lastRun, failure, ...status } = requiredPart(wire.status);
  const run = lastRun && { ...lastRun, topic, partition, offset: toPublicOffset(lastRun.offset) };
  return {
    ...scheduleSummaryOf(wire),
    lastRun: run === null ? undefined : withOrigin(run, origin.jobOrigin),
    runCount: status.runCount,
    skippedCount: status.skippedCount,
    lastSkippedMs: status.lastSkippedMs,
    missedCount: status.missedCount,
    error: failure === null ? undefined : { code: failure.code, message: failure.message },
    job: wire.job === null ? undefined : jobOf(wire.job, origin),
  };
}

/** Decodes on access, so that a value which the serde no longer accepts does not hide the list. */
function jobOf<Key, Value>(
  job: WireJob,
  origin: RecordOrigin<Key, Value>,
): ScheduledJob<Key, Value> {
  const record = consumedRecordOf(origin, { ...job, offset: -1 });
  return {
    get key() {
      return record.key;
    },
    get value() {
      return record.value;
    },
    headers: record.headers,
    text: () => record.text(),
    json: () => record.json(),
  };
}
