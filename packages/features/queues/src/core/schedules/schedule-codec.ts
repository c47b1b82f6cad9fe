import { laterRelease } from "@stratalog/base";
import { VarintReader, VarintWriter } from "../varints.ts";
import type { ScheduleMark } from "./schedule-mark.ts";

/** The first byte of a command of schedules. */
const COMMAND_TAG = 0x04;
const TYPES = ["fence", "mark", "announce"] as const;

/** Sets a mark if the very next log entry is a batch whose records have this checksum. */
export interface Announcement {
  readonly type: "announce";
  readonly mark: ScheduleMark;
  readonly checksum: number;
}

/** Stops leaders with metadata older than `revision`, and drops some marks of removed schedules. */
interface Fence {
  readonly type: "fence";
  readonly revision: number;
  readonly forgotten: readonly string[];
}

export type ScheduleChange =
  Fence | { readonly type: "mark"; readonly mark: ScheduleMark } | Announcement;

export function isScheduleCommand(payload: Uint8Array): boolean {
  return payload[0] === COMMAND_TAG;
}

export function encodeScheduleCommand(change: ScheduleChange): Uint8Array {
  const writer = new VarintWriter().number(COMMAND_TAG);
  writeScheduleChange(writer, change);
  return writer.toBytes();
}

export function decodeScheduleCommand(payload: Uint8Array): ScheduleChange {
  return readScheduleChange(new VarintReader(payload.subarray(1)));
}

export function writeScheduleChange(writer: VarintWriter, change: ScheduleChange): void {
  writer.number(TYPES.indexOf(change.type));
  if (change.type === "fence") {
    writer.number(change.revision).number(change.forgotten.length);
    for (const key of change.forgotten) writer.text(key);
    return;
  }
  writeMark(writer, change.mark);
  if (change.type === "announce") writer.number(change.checksum);
}

export function readScheduleChange(reader: VarintReader): ScheduleChange {
  const type = TYPES[reader.number()];
  if (type === undefined) throw laterRelease("a change of a schedule");
  if (type === "fence") {
    return { type, revision: reader.number(), forgotten: reader.list(() => reader.text()) };
  }
  const mark = readMark(reader);
  return type === "mark" ? { type, mark } : { type, mark, checksum: reader.number() };
}

function writeMark(writer: VarintWriter, mark: ScheduleMark): void {
  const { runCount, skippedCount, missedCount, lastSkippedMs, lastRun } = mark.history;
  writer.text(mark.key).number(mark.timingRevision).number(mark.usedTimes.length);
  for (const { fromMs, endMs } of mark.usedTimes) writer.number(fromMs).number(endMs);
  writer.number(runCount).number(skippedCount).number(missedCount);
  writer.flag(lastSkippedMs !== undefined);
  if (lastSkippedMs !== undefined) writer.number(lastSkippedMs);
  writer.flag(lastRun !== undefined);
  if (lastRun !== undefined) {
    writer.number(lastRun.scheduledMs).number(lastRun.addedMs).number(lastRun.offset);
  }
}

function readMark(reader: VarintReader): ScheduleMark {
  return {
    key: reader.text(),
    timingRevision: reader.number(),
    usedTimes: reader.list(() => ({ fromMs: reader.number(), endMs: reader.number() })),
    history: {
      runCount: reader.number(),
      skippedCount: reader.number(),
      missedCount: reader.number(),
      lastSkippedMs: reader.flag() ? reader.number() : undefined,
      lastRun: reader.flag()
        ? { scheduledMs: reader.number(), addedMs: reader.number(), offset: reader.number() }
        : undefined,
    },
  };
}
