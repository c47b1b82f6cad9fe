// The call by which any broker asks a partition's leader about its schedules.
import { shape } from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import { maybe } from "./queue-calls.ts";

const count = shape.integer(0);

const statusShape = shape.object({
  nextMs: maybe(count),
  lastRun: maybe(shape.object({ scheduledMs: count, addedMs: count, offset: count })),
  runCount: count,
  skippedCount: count,
  lastSkippedMs: maybe(count),
  missedCount: count,
  failure: maybe(shape.object({ code: shape.text, message: shape.text })),
});

const reportShape = shape.object({
  name: shape.text,
  status: maybe(statusShape),
  usedTimes: maybe(shape.list(shape.object({ fromMs: count, endMs: count }))),
});

export const SCHEDULES = declareCall({
  method: "queue.schedules",
  callers: "members",
  request: jsonBody(
    shape.object({
      group: groupShape,
      queue: shape.integer(1),
      revision: count,
      name: maybe(shape.text),
    }),
  ),
  answer: jsonBody(shape.list(reportShape)),
});
