import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { CodedError, type Logger } from "@stratalog/base";

/** A task or its answer, as it passes between threads. */
export type Numbered<T> = T & { readonly id: number };

export interface TaskThreadOptions {
  readonly module: URL;
  readonly worker: WorkerOptions;
  /** Names the thread in messages. */
  readonly what: string;
  readonly logger: Logger;
}

/**
 * A thread's module, which is beside this one in each build. Threads do not load TypeScript on
 * Node 20, so a broker that runs from source takes the built one.
 */
export function threadModule(name: string): URL {
  const url = import.meta.url;
  return new URL(url.endsWith(".ts") ? `../../dist/node/${name}.js` : name + extname(url), url);
}

/**
 * A worker thread that answers tasks. It starts with the first one, and again after it has ended.
 */
export class TaskThread<Task extends object, Answer> {
  readonly #options: TaskThreadOptions;
  readonly #answers = new Map<number, PromiseWithResolvers<Answer>>();
  #thread: Worker | undefined;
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

  async stop(): Promise<void> {
    await this.#thread?.terminate();
  }

  #start(): Worker {
    const { module, worker, what, logger } = this.#options;
    // Empty `execArgv`: inherited Node options could make the thread load TypeScript sources.
    const thread = new Worker(module, { execArgv: [], ...worker });
    thread.on("message", (answer: Numbered<Answer>) => {
      this.#answers.get(answer.id)?.resolve(answer);
      this.#answers.delete(answer.id);
      if (this.#answers.size === 0) thread.unref();
    });
    let reason = "it was stopped";
    thread.on("error", (error) => {
      reason = String(error);
      logger.error({ error }, `${what} failed`);
    });
    thread.on("exit", () => {
      this.#thread = undefined;
      for (const answer of this.#answers.values()) {
        answer.reject(new CodedError("THROTTLED", `${what} ended: ${reason}; retry`));
      }
      this.#answers.clear();
    });
    return thread;
  }
}
