// The thread of `ThreadedSieve`.
import { constants, getPriority, setPriority } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { CodedError, present } from "@stratalog/base";
import { BlockingReader, FrameSieve, type SieveOptions } from "@stratalog/log-store";
import type { Numbered } from "./task-thread.ts";
import type { SieveAnswer, SieveTask } from "./threaded-sieve.ts";

const port = present(parentPort, "this module is the start of a thread");
const reader = new BlockingReader();
// The cast is safe: `ThreadedSieve` passes these options.
const sieve = new FrameSieve(workerData as SieveOptions, (block) => reader.read(block));

/** Lets the event loop go first. Only on Linux does a priority belong to one thread. */
function lowerPriority(): void {
  if (process.platform !== "linux") return;
  try {
    setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
  } catch {
    // A sandbox may forbid it. The budget still applies.
  }
}

async function execute(task: SieveTask): Promise<SieveAnswer> {
  try {
    if (task.method === "sift") return { sifted: await sieve.sift(task.blocks) };
    if (task.method === "end") return { outcome: await sieve.end() };
    await sieve.begin(task.rules);
    return {};
  } catch (error) {
    const { code, message } = CodedError.from(error);
    return { failure: { code, message } };
  }
}

lowerPriority();
port.on("message", (task: Numbered<SieveTask>) => {
  void execute(task).then((answer) => port.postMessage({ ...answer, id: task.id }));
});
