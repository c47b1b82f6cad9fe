import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { CodedError, type Deferred, deferred, type Logger } from "@stratalog/base";
import type { BatchRecoder } from "@stratalog/services";

/** A batch for the thread. */
export interface RecoderTask {
  readonly id: number;
  readonly batch: Uint8Array<ArrayBuffer>;
  readonly plainBytesMax: number;
}

/** The recoded batch of a task. */
export type RecoderAnswer = Pick<RecoderTask, "id" | "batch">;

/**
 * The thread's module, which is beside this one in each build. Threads do not load TypeScript on
 * Node 20, so a broker that runs from source takes the built one.
 */
const THREAD = new URL(
  import.meta.url.endsWith(".ts")
    ? "../../dist/node/recoder-thread.js"
    : `./recoder-thread${extname(import.meta.url)}`,
  import.meta.url,
);

/**
 * Decompresses ("recodes") record batches for clients that do not know their codec. The work runs
 * in a worker thread, which starts with the first batch. Created by `nodeEnvironment`.
 */
export class ThreadedRecoder implements BatchRecoder {
  readonly #logger: Logger;
  readonly #module: URL;
  readonly #options: WorkerOptions;
  readonly #answers = new Map<number, Deferred<Uint8Array>>();
  #thread: Worker | undefined;
  #lastId = 0;

  /** Tests run another module, which loads the thread from source. */
  constructor(logger: Logger, module: URL = THREAD, options: WorkerOptions = {}) {
    this.#logger = logger;
    this.#module = module;
    this.#options = options;
  }

  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    this.#thread ??= this.#start();
    const id = ++this.#lastId;
    const answer = deferred<Uint8Array>();
    this.#answers.set(id, answer);
    // The message transfers its buffer to the thread. It gets a copy, so the caller keeps `batch`.
    const copy = new Uint8Array(batch);
    const task: RecoderTask = { id, batch: copy, plainBytesMax };
    this.#thread.postMessage(task, [copy.buffer]);
    return answer.promise;
  }

  async stop(): Promise<void> {
    await this.#thread?.terminate();
  }

  #start(): Worker {
    // Empty `execArgv`: inherited Node options could make the thread load TypeScript sources.
    const thread = new Worker(this.#module, { name: "recoder", execArgv: [], ...this.#options });
    thread.unref();
    thread.on("message", ({ id, batch }: RecoderAnswer) => {
      this.#answers.get(id)?.resolve(batch);
      this.#answers.delete(id);
    });
    let reason = "it was stopped";
    thread.on("error", (error) => {
      reason = String(error);
      this.#logger.error({ error }, "the thread that decompresses for older clients failed");
    });
    thread.on("exit", () => {
      this.#thread = undefined;
      const message = `the thread that decompresses for older clients ended: ${reason}; retry`;
      for (const answer of this.#answers.values()) {
        answer.reject(new CodedError("THROTTLED", message));
      }
      this.#answers.clear();
    });
    return thread;
  }
}
