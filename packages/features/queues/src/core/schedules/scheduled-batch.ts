import { encodeUtf8 } from "@stratalog/base";
import {
  BATCH_HEADER_BYTES,
  BatchBuilder,
  crc32c,
  SCHEDULE_AT_HEADER,
  SCHEDULE_NAME_HEADER,
} from "@stratalog/record-batch";
import type { ScheduleDefinition } from "./schedule.ts";

/** The batch with the job of one scheduled time. */
export function scheduledBatch(
  { name, job }: Pick<ScheduleDefinition, "name" | "job">,
  scheduledMs: number,
  nowMs: number,
): Uint8Array {
  const headers = [
    ...job.headers,
    { key: SCHEDULE_NAME_HEADER, value: encodeUtf8(name) },
    { key: SCHEDULE_AT_HEADER, value: encodeUtf8(String(scheduledMs)) },
  ];
  const builder = new BatchBuilder();
  builder.append({ ...job, headers, timestampMs: nowMs });
  return builder.build();
}

/** The checksum of a batch's records. It leaves out the header, which the partition patches. */
export function checksumOf(batch: Uint8Array): number {
  return crc32c(batch.subarray(BATCH_HEADER_BYTES));
}
