import type { Logger } from "@stratalog/base";
import type { DenseBatches, DenseRange, RecordCheck, RecordRules } from "@stratalog/record-batch";
import type { BatchRecoder } from "@stratalog/services";
import { TaskThread, threadModule } from "./task-thread.ts";

/** A batch for the thread. */
export interface RecoderTask {
  readonly batch: Uint8Array<ArrayBuffer>;
  readonly work:
    | { readonly kind: "recode"; readonly plainBytesMax: number }
    | { readonly kind: "make-dense"; readonly range: DenseRange }
    | { readonly kind: "inspect-records"; readonly rules: RecordRules };
}

/** The result of a task. */
export interface RecoderAnswer {
  readonly result: unknown;
}

/**
 * Decompresses record batches: for clients that cannot read them, and to check their records. The
 * work runs in a worker thread, which starts with the first batch.
 */
export class ThreadedRecoder implements BatchRecoder {
  readonly #thread: TaskThread<RecoderTask, RecoderAnswer>;

  constructor(logger: Logger) {
    this.#thread = new TaskThread({
      module: threadModule("recoder-thread"),
      worker: { name: "recoder" },
      what: "the thread that decompresses batches",
      logger,
    });
  }

  recode(batch: Uint8Array, plainBytesMax: number): Promise<Uint8Array> {
    return this.#run(batch, { kind: "recode", plainBytesMax });
  }

  makeDense(batch: Uint8Array, range: DenseRange): Promise<DenseBatches> {
    return this.#run(batch, { kind: "make-dense", range });
  }

  inspectRecords(batch: Uint8Array, rules: RecordRules): Promise<RecordCheck> {
    return this.#run(batch, { kind: "inspect-records", rules });
  }

  async stop(): Promise<void> {
    await this.#thread.stop();
  }

  async #run<Result>(batch: Uint8Array, work: RecoderTask["work"]): Promise<Result> {
    // The message transfers its buffer to the thread. It gets a copy, so the caller keeps `batch`.
    const copy = new Uint8Array(batch);
    const { result } = await this.#thread.run({ batch: copy, work }, [copy.buffer]);
    // The thread answers each kind of work with the result of its method.
    return result as Result;
  }
}
