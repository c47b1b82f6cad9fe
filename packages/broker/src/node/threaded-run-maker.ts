import type { Logger } from "@stratalog/base";
import { IndexDamage, type RunJob, type RunMaker } from "@stratalog/key-index";
import { TaskThread, threadModule } from "./task-thread.ts";

/** An error would lose its class between threads. */
export interface RunAnswer {
  readonly failure?: { readonly isDamage: boolean; readonly message: string };
}

/** Sorts and merges the runs of key indexes in a worker thread, which starts with the first one. */
export function threadedRunMaker(logger: Logger): RunMaker {
  const thread = new TaskThread<RunJob, RunAnswer>({
    module: threadModule("run-thread"),
    worker: { name: "index" },
    what: "the thread that writes key indexes",
    logger,
  });
  return {
    makeRun: async (job) => {
      const { failure } = await thread.run(job);
      if (failure === undefined) return;
      throw failure.isDamage ? new IndexDamage(failure.message) : new Error(failure.message);
    },
    stop: () => thread.stop(),
  };
}
