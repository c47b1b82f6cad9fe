import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { CodedError, type Deferred, deferred, type Logger } from "@stratalog/base";
import type { DenseBatches, DenseRange, KeyCheck } from "@stratalog/record-batch";
import type { BatchRecoder } from "@stratalog/services";

/** A batch for the thread. */
export interface RecoderTask {
  readonly id: number;
  readonly batch: Uint8Array<ArrayBuffer>;
  readonly work:
    | { readonly kind: "recode"; readonly plainBytesMax: number }
    | { readonly kind: "make-dense"; readonly range: DenseRange }
    | { readonly kind: "check-keys" };
}

/** The result of a task. */
export interface RecoderAnswer {
  readonly id: number;
  readonly result: unknown;
}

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
 * Decompresses record batches: for clients that cannot read them, and to check keys. The work runs
 * in a worker thread, which starts with the first batch. Created by `nodeEnvironment`.
 */
export class ThreadedRecoder implements BatchRecoder {
  readonly #logger: Logger;
  readonly #module: URL;
  readonly #options: WorkerOptions;
  readonly #answers = new Map<number, Deferred<unknown>>();
  #thread: Worker | undefined;
  #lastId = 0;

  /** Tests run another module, which loads the thread from source. */
  constructor(logger: Logger, module: URL = THREAD, options: WorkerOptions = {}) {
    this.#logger = logger;
    this.#module = module;
    this.#options = options;
  }

  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    return this.#run(batch, { kind: "recode", plainBytesMax });
  }

  makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
    return this.#run(batch, { kind: "make-dense", range });
  }

  checkKeys(batch: Uint8Array): Promise<KeyCheck> {
    return this.#run(batch, { kind: "check-keys" });
  }

  async stop(): Promise<void> {
    await this.#thread?.terminate();
  }

  #run<Result>(batch: Uint8Array, work: RecoderTask["work"]): Promise<Result> {
    this.#thread ??= this.#start();
    const id = ++this.#lastId;
    const answer = deferred<unknown>();
    this.#answers.set(id, answer);
    // The message transfers its buffer to the thread. It gets a copy, so the caller keeps `batch`.
    const copy = new Uint8Array(batch);
    const task: RecoderTask = { id, batch: copy, work };
    this.#thread.postMessage(task, [copy.buffer]);
    // The thread answers each kind of work with the result of its method.
    return answer.promise as Promise<Result>;
  }

  #start(): Worker {
    // Empty `execArgv`: inherited Node options could make the thread load TypeScript sources.
    const thread = new Worker(this.#module, { name: "recoder", execArgv: [], ...this.#options });
    thread.unref();
    thread.on("message", ({ id, result }: RecoderAnswer) => {
      this.#answers.get(id)?.resolve(result);
      this.#answers.delete(id);
    });
    let reason = "it was stopped";
    thread.on("error", (error) => {
      reason = String(error);
      this.#logger.error({ error }, "the thread that decompresses batches failed");
    });
    thread.on("exit", () => {
      this.#thread = undefined;
      const message = `the thread that decompresses batches ended: ${reason}; retry`;
      for (const answer of this.#answers.values()) {
        answer.reject(new CodedError("THROTTLED", message));
      }
      this.#answers.clear();
    });
    return thread;
  }
}
