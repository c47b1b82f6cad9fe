import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { CodedError, type Logger, machineTimers } from "@stratalog/base";

/** A task or its answer, as it passes between threads. */
export type Numbered<T> = T & { readonly id: number };

/** The last message to a thread: it finishes the tasks that it has, and then ends. */
export type StopMessage = "stop";

/** How long a stop waits for a thread's tasks. */
const STOP_MS_MAX = 2_000;

/** A thread gets none of the process's options, which may preload an application's modules. */
const EXEC_ARGV = import.meta.url.endsWith(".ts") ? ["--conditions=@stratalog/source"] : [];

export interface TaskThreadOptions {
  readonly module: URL;
  readonly worker: WorkerOptions;
  /** Names the thread in messages. */
  readonly what: string;
  readonly logger: Logger;
  readonly stopMsMax?: number;
}

/** A thread's module, which is beside this one in the source and in each build. */
export function threadModule(name: string): URL {
  const url = import.meta.url;
  return new URL(name + extname(url), url);
}

/**
 * A worker thread that answers tasks. It starts with the first one, and again after it has ended.
 * Its module calls `serveTasks`.
 */
export class TaskThread<Task extends object, Answer> {
  readonly #options: TaskThreadOptions;
  readonly #answers = new Map<number, PromiseWithResolvers<Answer>>();
  #thread: Worker | undefined;
  #stopping: Promise<void> | undefined;
  #lastId = 0;

  constructor(options: TaskThreadOptions) {
    this.#options = options;
  }

  /** Rejects with THROTTLED when the thread ends first. */
  run(task: Task, transferred: readonly ArrayBuffer[] = []): Promise<Answer> {
    this.#thread ??= this.#start();
    const id = ++this.#lastId;
    const answer = Promise.withResolvers<Answer>();
    this.#answers.set(id, answer);
    // A stopping broker may wait for nothing but this answer.
    this.#thread.ref();
    this.#thread.postMessage({ ...task, id }, transferred);
    return answer.promise;
  }

  /** Lets the thread finish its tasks. Those that are given to it meanwhile fail. */
  async stop(): Promise<void> {
    if (this.#thread === undefined) return;
    await (this.#stopping ??= this.#end(this.#thread));
  }

  /** Terminating a thread inside native code, such as zlib's, can crash the process, so it comes last. */
  async #end(thread: Worker): Promise<void> {
    const { what, logger, stopMsMax = STOP_MS_MAX } = this.#options;
    const ended = new Promise((resolve) => thread.once("exit", resolve));
    thread.ref();
    thread.postMessage("stop" satisfies StopMessage, []);
    const timer = machineTimers.after(stopMsMax, () => {
      logger.warn({ waitedMs: stopMsMax }, `${what} is still busy, and is terminated`);
      void thread.terminate();
    });
    await ended;
    timer.cancel();
  }

  #start(): Worker {
    const { module, worker, what, logger } = this.#options;
    const thread = new Worker(module, { execArgv: EXEC_ARGV, ...worker });
    thread.on("message", (answer: Numbered<Answer>) => {
      this.#answers.get(answer.id)?.resolve(answer);
      this.#answers.delete(answer.id);
      if (this.#answers.size === 0 && this.#stopping === undefined) thread.unref();
    });
    let reason = "it was stopped";
    thread.on("error", (error) => {
      reason = String(error);
      logger.error({ error }, `${what} failed`);
    });
    thread.on("exit", () => {
      this.#thread = undefined;
      this.#stopping = undefined;
      for (const answer of this.#answers.values()) {
        answer.reject(new CodedError("THROTTLED", `${what} ended: ${reason}; retry`));
      }
      this.#answers.clear();
    });
    return thread;
  }
}
