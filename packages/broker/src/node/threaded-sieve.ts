import { CodedError, type ErrorCode, type Logger, present } from "@stratalog/base";
import type {
  Block,
  RoundOutcome,
  Sieve,
  SieveOptions,
  SieveRules,
  SiftedBlock,
} from "@stratalog/log-store";
import { TaskThread, threadModule } from "./task-thread.ts";

/** A call of the sieve in the thread. */
export type SieveTask =
  | { readonly method: "begin"; readonly rules: SieveRules }
  | { readonly method: "sift"; readonly blocks: readonly Block[] }
  | { readonly method: "end" };

/** The result of a call. An error would lose its code between threads. */
export interface SieveAnswer {
  readonly sifted?: readonly SiftedBlock[];
  readonly outcome?: RoundOutcome;
  readonly failure?: { readonly code: ErrorCode; readonly message: string };
}

/** Runs the sieve of compaction in a worker thread. */
export class ThreadedSieve implements Sieve {
  readonly #thread: TaskThread<SieveTask, SieveAnswer>;

  constructor(options: SieveOptions, logger: Logger) {
    this.#thread = new TaskThread({
      module: threadModule("sieve-thread"),
      worker: { name: "sieve", workerData: options },
      what: "the thread that compacts logs",
      logger,
    });
  }

  async begin(rules: SieveRules): Promise<void> {
    await this.#call({ method: "begin", rules });
  }

  async sift(blocks: readonly Block[]): Promise<readonly SiftedBlock[]> {
    const { sifted } = await this.#call({ method: "sift", blocks });
    return present(sifted, "sifted blocks");
  }

  async end(): Promise<RoundOutcome> {
    return present((await this.#call({ method: "end" })).outcome, "outcome");
  }

  stop(): Promise<void> {
    return this.#thread.stop();
  }

  async #call(task: SieveTask): Promise<SieveAnswer> {
    const answer = await this.#thread.run(task);
    if (answer.failure === undefined) return answer;
    throw new CodedError(answer.failure.code, answer.failure.message);
  }
}
