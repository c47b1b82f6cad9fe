// The thread of `ThreadedRecoder`. An exception ends it, which fails its tasks.
import { batchTasks } from "@stratalog/record-batch";
import { serveTasks } from "./serve-tasks.ts";
import type { RecoderAnswer, RecoderTask } from "./threaded-recoder.ts";

async function execute({ batch, work }: RecoderTask): Promise<RecoderAnswer> {
  switch (work.kind) {
    case "recode":
      // The result is transferred, so it needs a buffer of its own.
      return { result: new Uint8Array(await batchTasks.recode(batch, work.plainBytesMax)) };
    case "make-dense":
      return { result: await batchTasks.makeDense(batch, work.range) };
    case "inspect-records":
      return { result: await batchTasks.inspectRecords(batch, work.rules) };
  }
}

serveTasks(execute, {
  transferredOf: ({ result }) =>
    result instanceof Uint8Array ? [result.buffer as ArrayBuffer] : [],
});
