// The thread of `ThreadedFilter`.
import { constants, getPriority, setPriority } from "node:os";
import { workerData } from "node:worker_threads";
import { CodedError } from "@stratalog/base";
import {
  BlockingReader,
  compressFrames,
  FrameFilter,
  type CompactionFilterOptions,
} from "@stratalog/log-store";
import { redactQueueCommand } from "@stratalog/queues";
import { serveTasks } from "./serve-tasks.ts";
import type { CompactionFilterAnswer, CompactionFilterTask } from "./threaded-filter.ts";

const reader = new BlockingReader();
// The cast is safe: `ThreadedFilter` passes these options.
const filter = new FrameFilter(
  { ...(workerData as CompactionFilterOptions), redact: redactQueueCommand },
  (block) => reader.read(block),
);

/** Lets the event loop go first. Only on Linux does a priority belong to one thread. */
function lowerPriority(): void {
  if (process.platform !== "linux") return;
  try {
    setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
  } catch {
    // A sandbox may forbid it. The budget still applies.
  }
}

async function execute(task: CompactionFilterTask): Promise<CompactionFilterAnswer> {
  try {
    if (task.method === "apply") return { filtered: await filter.apply(task.blocks) };
    if (task.method === "end") return { outcome: await filter.end() };
    if (task.method === "compress") return { compressed: compressFrames(task.task) };
    await filter.begin(task.rules);
    return {};
  } catch (error) {
    const { code, message } = CodedError.from(error);
    return { failure: { code, message } };
  }
}

lowerPriority();
serveTasks(execute);
