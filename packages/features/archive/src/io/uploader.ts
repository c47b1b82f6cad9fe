import type { ArchiveTip } from "../core/archive-state.ts";
import { objectName, partitionFolder } from "../core/object-name.ts";
import { RetriedTask } from "./retried-task.ts";
import { type ArchiveContext, proposeOrThrow } from "./archive-context.ts";
import { type MadeObject, makeObject } from "./make-object.ts";

/**
 * A series of consecutive uploads. After a failure, a new one begins at the last proposed object.
 */
interface Run {
  tip: ArchiveTip;
  /** Resolves once the last object has been proposed, and rejects if its upload fails. */
  proposed: Promise<void>;
}

/**
 * Uploads a leader's records. Objects are built one at a time and uploaded concurrently. The
 * command `uploaded` is proposed for each once the store has it, in the order of their offsets.
 */
export class Uploader {
  readonly task: RetriedTask;
  readonly #context: ArchiveContext;
  readonly #isDue: (fromOffset: number) => boolean;
  #proposedTip: ArchiveTip | undefined;
  #run: Run | undefined;
  #isMaking = false;

  /** `isDue` tells whether the records from an offset on are to be uploaded now. */
  constructor(context: ArchiveContext, isDue: (fromOffset: number) => boolean) {
    this.#context = context;
    this.#isDue = isDue;
    this.task = new RetriedTask(context.bucket.options);
  }

  /** Begins an upload if one is due. */
  step(): void {
    const { bucket, signal } = this.#context;
    if (this.#isMaking || this.task.isPausing || signal.aborted) return;
    if (!this.#isDue(this.#currentRun().tip.endOffset)) return this.task.forgetTrouble();
    this.#isMaking = true;
    void this.task.run(() => bucket.uploads.run(() => this.#upload()));
  }

  #currentRun(): Run {
    const state = this.#context.state();
    // A deletion of records can move the archive's end past the running uploads.
    if (this.#run !== undefined && this.#run.tip.endOffset >= state.endOffset) return this.#run;
    const proposed = this.#proposedTip;
    const tip = proposed !== undefined && proposed.endOffset > state.endOffset ? proposed : state;
    return (this.#run = { tip, proposed: Promise.resolve() });
  }

  async #upload(): Promise<void> {
    const run = this.#currentRun();
    const { stableOffset } = this.#context.replica;
    let made: MadeObject | undefined;
    try {
      const hasRecords = run.tip.endOffset < stableOffset;
      made = hasRecords ? await makeObject(this.#context, run.tip, stableOffset) : undefined;
    } finally {
      this.#isMaking = false;
    }
    if (made === undefined) return;
    const earlier = run.proposed;
    const own = Promise.withResolvers<void>();
    own.promise.catch(() => {});
    Object.assign(run, { tip: made.tip, proposed: own.promise });
    this.step();
    try {
      await this.#store(made, earlier);
      own.resolve();
    } catch (error) {
      if (this.#run === run) this.#run = undefined;
      own.reject(error);
      throw error;
    }
  }

  async #store({ fields, parts, tip, aheadMs }: MadeObject, earlier: Promise<void>): Promise<void> {
    const { bucket, stored, signal } = this.#context;
    const folder = partitionFolder(bucket.clusterId, stored.place);
    await bucket.put(objectName(folder, fields), parts, signal);
    await earlier;
    proposeOrThrow(this.#context, {
      type: "uploaded",
      firstOffset: fields.firstOffset,
      ...tip,
      ...(aheadMs !== undefined && { aheadMs }),
    });
    if (tip.endOffset > (this.#proposedTip?.endOffset ?? 0)) this.#proposedTip = tip;
  }
}
