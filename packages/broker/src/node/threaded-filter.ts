import { CodedError, type ErrorCode, type Logger, present } from "@stratalog/base";
import type {
  Block,
  RoundOutcome,
  CompactionFilter,
  CompactionFilterOptions,
  CompactionFilterRules,
  FilteredBlock,
} from "@stratalog/log-store";
import { TaskThread, threadModule } from "./task-thread.ts";

/** A call of the filter in the thread. */
export type CompactionFilterTask =
  | { readonly method: "begin"; readonly rules: CompactionFilterRules }
  | { readonly method: "apply"; readonly blocks: readonly Block[] }
  | { readonly method: "end" };

/** The result of a call. An error would lose its code between threads. */
export interface CompactionFilterAnswer {
  readonly filtered?: readonly FilteredBlock[];
  readonly outcome?: RoundOutcome;
  readonly failure?: { readonly code: ErrorCode; readonly message: string };
}

/** Runs the compaction filter in a worker thread. */
export class ThreadedFilter implements CompactionFilter {
  readonly #thread: TaskThread<CompactionFilterTask, CompactionFilterAnswer>;

  constructor(options: CompactionFilterOptions, logger: Logger) {
    this.#thread = new TaskThread({
      module: threadModule("filter-thread"),
      worker: { name: "filter", workerData: options },
      what: "the thread that compacts logs",
      logger,
    });
  }

  async begin(rules: CompactionFilterRules): Promise<void> {
    await this.#call({ method: "begin", rules });
  }

  async apply(blocks: readonly Block[]): Promise<readonly FilteredBlock[]> {
    const { filtered } = await this.#call({ method: "apply", blocks });
    return present(filtered, "filtered blocks");
  }

  async end(): Promise<RoundOutcome> {
    return present((await this.#call({ method: "end" })).outcome, "outcome");
  }

  stop(): Promise<void> {
    return this.#thread.stop();
  }

  async #call(task: CompactionFilterTask): Promise<CompactionFilterAnswer> {
    const answer = await this.#thread.run(task);
    if (answer.failure === undefined) return answer;
    throw new CodedError(answer.failure.code, answer.failure.message);
  }
}
