import { encodeUtf8, shape, type Shaped } from "@stratalog/base";
import { counterShape, partitionShape } from "../fields.ts";

/** Every broker keeps all schedules in memory, so their number and size are limited. */
export const SCHEDULE_LIMITS = {
  perQueue: 1_000,
  perCluster: 10_000,
  /** The key, the value and the headers of one schedule's job. */
  jobBytes: 64 * 1024,
  clusterJobBytes: 4 * 1024 * 1024,
  headers: 32,
  nameBytes: 200,
  cronLength: 256,
  everyMsMin: 1_000,
  everyMsMax: 366 * 86_400_000,
} as const;

/** Bytes in base64. An absent field stands for null. */
const bytesShape = shape.optional(shape.text);

const jobShape = shape.exact({
  key: bytesShape,
  value: bytesShape,
  headers: shape.list(shape.exact({ key: shape.text, value: bytesShape })),
});

/** The record that a schedule adds. */
export type ScheduledJobImage = Shaped<typeof jobShape>;

/** The fields that a stored schedule shares with the command that sets it. */
export const scheduleFields = {
  queue: shape.integer(1),
  name: shape.text,
  partition: partitionShape,
  timing: shape.tagged({
    cron: shape.exact({ cron: shape.text, timeZone: shape.text }),
    every: shape.exact({ everyMs: shape.integer(1), anchorMs: counterShape }),
  }),
  /** When the timing was set. Absent after a recovery: the partition's leader then uses its clock. */
  sinceMs: shape.optional(counterShape),
  /** The times that earlier schedules of this name have used up in other partitions. */
  usedTimes: shape.list(shape.exact({ fromMs: counterShape, endMs: counterShape })),
  job: jobShape,
};

/** The stored form of a schedule. */
export const scheduleImageShape = shape.exact({
  ...scheduleFields,
  /** The topic's schedule revision at the creation, and at the last change of `timing`. */
  createdRevision: counterShape,
  timingRevision: counterShape,
});

/** One schedule of a queue. */
export type ScheduleImage = Shaped<typeof scheduleImageShape>;

/** The size that counts towards the limits. */
export function scheduledJobBytes({ key, value, headers }: ScheduledJobImage): number {
  let bytes = decodedBytes(key) + decodedBytes(value);
  for (const header of headers) bytes += encodeUtf8(header.key).length + decodedBytes(header.value);
  return bytes;
}

function decodedBytes(base64 = ""): number {
  return (base64.length / 4) * 3 - Number(base64.endsWith("=")) - Number(base64.endsWith("=="));
}
