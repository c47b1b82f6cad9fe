// The thread of `ThreadedRecoder`. An exception ends it, which fails its tasks.
import { parentPort } from "node:worker_threads";
import { present } from "@stratalog/base";
import { batchTasks } from "@stratalog/record-batch";
import type { Numbered } from "./task-thread.ts";
import type { RecoderAnswer, RecoderTask } from "./threaded-recoder.ts";

const port = present(parentPort, "this module is the start of a thread");

async function answer({ id, batch, work }: Numbered<RecoderTask>): Promise<void> {
  const send = (result: unknown, moved: ArrayBuffer[] = []): void => {
    port.postMessage({ id, result } satisfies Numbered<RecoderAnswer>, moved);
  };
  switch (work.kind) {
    case "recode": {
      const recoded = new Uint8Array(await batchTasks.recode(batch, work.plainBytesMax));
      return send(recoded, [recoded.buffer]);
    }
    case "make-dense":
      return send(await batchTasks.makeDense(batch, work.range));
    case "inspect-records":
      return send(await batchTasks.inspectRecords(batch, work.rules));
  }
}

port.on("message", (task: Numbered<RecoderTask>) => void answer(task));
