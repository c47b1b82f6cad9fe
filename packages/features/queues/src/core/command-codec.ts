import { laterRelease } from "@stratalog/base";
import type { EarlierJobs } from "./earlier-jobs.ts";
import { type JobRange, STORED_STARTS } from "./job.ts";
import { decodeRetry, encodeRetry } from "./job-retry.ts";
import { endOf, type JobRun, RUN_STATES } from "./job-run.ts";
import type { QueueChange } from "./queue-change.ts";
import { readThrottleChange, writeThrottleChange } from "./throttle/throttle-states.ts";
import { VarintReader, VarintWriter } from "./varints.ts";

/** The first byte of a command of queues. The partition's own commands begin with "{". */
const COMMAND_TAG = 0x02;
const TYPES = [
  "open",
  "drop",
  "scan",
  "take",
  "done",
  "back",
  "due",
  "revive",
  "skip",
  // Two encode a "take" with its `start`, and "crash" encodes a "back" with `isCrash`.
  "take-at-once",
  "take-ahead",
  "crash",
  "begin",
  "clock",
  "replace",
  "abort",
  "throttle",
  "outcomes",
  // A "take" with its `start` and `workerId`.
  "take-by",
  // An "open" with its `jobs`.
  "open-with-jobs",
] as const;
const BACK_STATES = ["waiting", "retrying", "dead", "yielded", "resting"] as const;
/** Set in the kind of a scanned run if its retry settings follow. */
const HAS_RETRY = 0x80;

export function isQueueCommand(payload: Uint8Array): boolean {
  return payload[0] === COMMAND_TAG;
}

/** Starts an empty command. Commands stay in the log as long as records do, so they are compact. */
export function beginCommand(): VarintWriter {
  return new VarintWriter().number(COMMAND_TAG);
}

/** Adds a change to a command. */
export function writeChange(writer: VarintWriter, change: QueueChange): void {
  writer.number(TYPES.indexOf(storedTypeOf(change))).number(change.queue);
  if ("ranges" in change) writeRanges(writer, change.ranges);
  switch (change.type) {
    case "open":
      writer.number(change.offset).flag(change.isOrderedByKey);
      if (change.jobs !== undefined) writeEarlierJobs(writer, change.jobs);
      return;
    case "scan":
      writeRanges(writer, change.runs);
      for (const { state, priority, stamp, keyHash, retry } of change.runs) {
        writer.number((RUN_STATES.indexOf(state) << 4) | priority | (retry ? HAS_RETRY : 0));
        writer.number(stamp).number(keyHash);
        if (retry) for (const number of encodeRetry(retry)) writer.number(number);
      }
      writer.number(change.endOffset);
      return;
    case "take":
      writer.number(change.token).text(change.worker).number(change.lockMs).number(change.timeMs);
      if (change.workerId !== undefined) {
        writer.number(STORED_STARTS.indexOf(change.start)).number(change.workerId);
      }
      return;
    case "back":
      writer.number(BACK_STATES.indexOf(change.state)).number(change.timeMs);
      writer.flag(change.isCounted).flag(change.failure !== undefined);
      if (change.failure !== undefined) {
        writer.text(change.failure.code).text(change.failure.message);
      }
      return;
    case "revive":
      writer.number(change.timeMs);
      return;
    case "skip":
      writer.number(change.offset);
      return;
    case "throttle":
      writeThrottleChange(writer, change);
      return;
    case "clock":
      writer
        .number(change.timeMs)
        .flag(change.shiftMs < 0)
        .number(Math.abs(change.shiftMs));
      return;
    case "outcomes":
    case "drop":
    case "done":
    case "abort":
    case "due":
    case "begin":
    case "replace":
  }
}

function storedTypeOf(change: QueueChange): (typeof TYPES)[number] {
  if (change.type === "open" && change.jobs !== undefined) return "open-with-jobs";
  if (change.type === "take" && change.workerId !== undefined) return "take-by";
  if (change.type === "take" && change.start !== undefined) {
    return change.start === "ahead" ? "take-ahead" : "take-at-once";
  }
  return change.type === "back" && change.isCrash === true ? "crash" : change.type;
}

/** The changes of a command. Throws UNSUPPORTED_VERSION for one that this build does not know. */
export function readChanges(payload: Uint8Array): readonly QueueChange[] {
  const reader = new VarintReader(payload.subarray(1));
  const changes: QueueChange[] = [];
  while (!reader.isAtEnd) changes.push(readChange(reader));
  return changes;
}

function readChange(reader: VarintReader): QueueChange {
  const type = known(TYPES[reader.number()]);
  const queue = reader.number();
  switch (type) {
    case "open":
      return { type, queue, offset: reader.number(), isOrderedByKey: reader.flag() };
    case "open-with-jobs": {
      const [offset, isOrderedByKey] = [reader.number(), reader.flag()];
      return { type: "open", queue, offset, isOrderedByKey, jobs: readEarlierJobs(reader) };
    }
    case "drop":
      return { type, queue };
    case "outcomes":
      return { type, queue: 0 };
    case "scan": {
      const runs = readRanges(reader).map((range) => readRun(reader, range));
      return { type, queue, runs, endOffset: reader.number() };
    }
    case "take":
    case "take-by":
    case "take-at-once":
    case "take-ahead": {
      const [ranges, token, worker] = [readRanges(reader), reader.number(), reader.text()];
      const [lockMs, timeMs] = [reader.number(), reader.number()];
      const implied = type === "take" ? undefined : type === "take-ahead" ? "ahead" : "at-once";
      const start = type === "take-by" ? STORED_STARTS[reader.number()] : implied;
      const workerId = type === "take-by" ? reader.number() : undefined;
      return { type: "take", queue, ranges, token, worker, lockMs, timeMs, start, workerId };
    }
    case "done":
    case "due":
    case "begin":
    case "replace":
    case "abort":
      return { type, queue, ranges: readRanges(reader) };
    case "back":
    case "crash": {
      const [ranges, state] = [readRanges(reader), known(BACK_STATES[reader.number()])];
      const [timeMs, isCounted] = [reader.number(), reader.flag()];
      const failure = reader.flag() ? { code: reader.text(), message: reader.text() } : undefined;
      const isCrash = type === "crash";
      return { type: "back", queue, ranges, state, timeMs, isCounted, failure, isCrash };
    }
    case "revive":
      return { type, queue, ranges: readRanges(reader), timeMs: reader.number() };
    case "skip":
      return { type, queue, offset: reader.number() };
    case "throttle":
      return { queue, ...readThrottleChange(reader) };
    case "clock": {
      const [timeMs, sign] = [reader.number(), reader.flag() ? -1 : 1];
      return { type, queue: 0, timeMs, shiftMs: sign * reader.number() };
    }
  }
}

/** Writes each range's offset as its distance from the end of the previous range. */
function writeRanges(writer: VarintWriter, ranges: readonly JobRange[]): void {
  writer.number(ranges.length);
  let end = 0;
  for (const range of ranges) {
    writer.number(range.offset - end).number(range.count);
    end = endOf(range);
  }
}

function readRanges(reader: VarintReader): readonly JobRange[] {
  let end = 0;
  return reader.list(() => {
    const range = { offset: end + reader.number(), count: reader.number() };
    end = endOf(range);
    return range;
  });
}

function writeEarlierJobs(writer: VarintWriter, { unfinished, dead }: EarlierJobs): void {
  writeRanges(writer, unfinished);
  writeRanges(writer, dead);
  for (const { priority, keyHash, failedCount, sinceMs, code, isSuperseded, retry } of dead) {
    writer.number(priority).number(keyHash).number(failedCount).number(sinceMs);
    writer.text(code).flag(isSuperseded === true);
    for (const number of encodeRetry(retry)) writer.number(number);
  }
}

function readEarlierJobs(reader: VarintReader): EarlierJobs {
  const unfinished = readRanges(reader);
  const dead = readRanges(reader).map((range) => {
    const [priority, keyHash, failedCount] = [reader.number(), reader.number(), reader.number()];
    const [sinceMs, code, isSuperseded] = [reader.number(), reader.text(), reader.flag()];
    const retry = decodeRetry(reader.number(), reader.number());
    const optional = { ...(isSuperseded && { isSuperseded }), ...(retry && { retry }) };
    return { ...range, priority, keyHash, failedCount, sinceMs, code, ...optional };
  });
  return { unfinished, dead };
}

function readRun(reader: VarintReader, { offset, count }: JobRange): JobRun {
  const [kind, stamp, keyHash] = [reader.number(), reader.number(), reader.number()];
  const [state, priority] = [known(RUN_STATES[(kind & ~HAS_RETRY) >> 4]), kind & 0x0f];
  return {
    offset,
    count,
    state,
    priority,
    failedCount: 0,
    suspicion: 0,
    stamp,
    keyHash,
    codeNumber: 0,
    retry: (kind & HAS_RETRY) === 0 ? undefined : decodeRetry(reader.number(), reader.number()),
  };
}

function known<T>(value: T | undefined): T {
  if (value === undefined) throw laterRelease("a command of a queue");
  return value;
}
