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
  const run = (job: RunJob): Promise<RunAnswer> => {
    if (!("postings" in job.source)) return thread.run(job);
    // The table serves searches meanwhile. A clone would copy its rows twice.
    const source = { hashes: job.source.hashes.slice(), postings: job.source.postings.slice() };
    return thread.run({ ...job, source }, [source.hashes.buffer, source.postings.buffer]);
  };
  return {
    makeRun: async (job) => {
      const { failure } = await run(job);
      if (failure === undefined) return;
      throw failure.isDamage ? new IndexDamage(failure.message) : new Error(failure.message);
    },
    stop: () => thread.stop(),
  };
}
