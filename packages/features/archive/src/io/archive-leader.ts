import { type UploadBacklog, bytesBetween } from "../core/backlog.ts";
import { obsoleteEndOf, owesBase } from "../core/archive-state.ts";
import { RetriedTask } from "./retried-task.ts";
import type { ArchiveContext } from "./archive-context.ts";
import { findDivergentObject } from "./divergent-object.ts";
import { Rebaser } from "./rebaser.ts";
import { Sweeper } from "./sweeper.ts";
import { Uploader } from "./uploader.ts";

/** An upload begins after this fraction of the upload interval, so that it finishes in time. */
const INTERVAL_SHARE = 0.9;

/**
 * A leader's work on a running archive. It first checks that the store has no objects from a
 * divergent history, and then uploads new records and deletes obsolete objects.
 */
export class ArchiveLeader {
  readonly #context: ArchiveContext;
  readonly #backlog: UploadBacklog;
  readonly #isDiskShort: () => boolean;
  readonly #check: RetriedTask;
  readonly #sweeper: Sweeper;
  readonly #uploader: Uploader;
  readonly #rebaser: Rebaser;
  #isChecked = false;
  #loggedTrouble = false;
  /** The oldest erasure that the log has carried out, and the archive has not. */
  #owed: { readonly erasedOffset: number; readonly sinceMs: number } | undefined;

  constructor(context: ArchiveContext, backlog: UploadBacklog, isDiskShort: () => boolean) {
    this.#context = context;
    this.#backlog = backlog;
    this.#isDiskShort = isDiskShort;
    this.#check = new RetriedTask(context.bucket.options);
    this.#sweeper = new Sweeper(context);
    this.#uploader = new Uploader(context, (fromOffset) => this.#isDue(fromOffset));
    this.#rebaser = new Rebaser(context);
  }

  get trouble(): string | undefined {
    const tasks = [this.#check, this.#uploader.task, this.#sweeper.task, this.#rebaser.task];
    return tasks.find(({ trouble }) => trouble !== undefined)?.trouble;
  }

  /** Leaves out the failures that do not hold up uploads. */
  get uploadTrouble(): string | undefined {
    return this.#sweeper.hasRestorePoint ? this.#uploader.task.trouble : this.trouble;
  }

  get isRebasing(): boolean {
    return this.#rebaser.task.isRunning;
  }

  get openBase() {
    return this.#rebaser.open;
  }

  get erasureOwedMs(): number | undefined {
    return this.#owed && this.#context.bucket.options.clock.monotonicMs() - this.#owed.sinceMs;
  }

  /** Undefined until this leader has deleted the objects that a base replaces. */
  get sweptErasedOffset(): number | undefined {
    return this.#sweeper.erasedOffset;
  }

  /** The summary of the oldest objects, or undefined if the archive's start has moved since. */
  get oldest() {
    const { oldest } = this.#sweeper;
    return oldest?.startOffset === obsoleteEndOf(this.#context.state()) ? oldest : undefined;
  }

  /** The archive's size in the store. Undefined until the oldest object has been listed. */
  get sizeBytes(): number | undefined {
    const { base, startOffset, endOffset, totalBytes, homes } = this.#context.state();
    if (startOffset >= endOffset) return 0;
    if (base !== undefined && base.endOffset > startOffset) {
      return base.sizeBytes + totalBytes - base.replacedBytes;
    }
    const deletedBytes = startOffset === homes[0]?.fromOffset ? 0 : this.oldest?.deletedBytes;
    return deletedBytes === undefined ? undefined : Math.max(0, totalBytes - deletedBytes);
  }

  /** Called once a second. */
  step(): void {
    const { bucket } = this.#context;
    this.#logTrouble();
    this.#noteErasure();
    if (!bucket.isVerified) return;
    if (!this.#isChecked) {
      this.#check.start(() => bucket.upkeep.run(() => this.#checkForDivergence()));
      return;
    }
    const { isPaused } = this.#context.settings();
    this.#sweeper.step(this.#rebaser.firstOpenAttempt);
    this.#uploader.step();
    if (!isPaused && this.#sweeper.hasRestorePoint) this.#rebaser.step(this.sizeBytes ?? 0);
  }

  sweepAgain(): void {
    this.#sweeper.repeat();
  }

  #noteErasure(): void {
    const { replica, bucket } = this.#context;
    const state = this.#context.state();
    const { erasedOffset = 0 } = replica.log;
    // After a repair has lowered the log's offset, the replica's next pass is what is awaited.
    const owedOffset = Math.min(erasedOffset, this.#owed?.erasedOffset ?? 0);
    const sweptOffset = this.#sweeper.erasedOffset ?? 0;
    if (state.startOffset < state.endOffset && sweptOffset < owedOffset) return;
    const sinceMs = bucket.options.clock.monotonicMs();
    this.#owed = owesBase(state, erasedOffset) ? { erasedOffset, sinceMs } : undefined;
  }

  async #checkForDivergence(): Promise<void> {
    const foreign = await findDivergentObject(this.#context);
    if (foreign !== undefined) {
      throw new Error(
        `the archive has records that this partition lacks, in ${foreign.name}. If the ` +
          "brokers were restored from copies of their disks, stop them and run strata cluster " +
          "recover with --from and --new-id",
      );
    }
    this.#isChecked = true;
    this.step();
  }

  #isDue(fromOffset: number): boolean {
    const { replica, bucket } = this.#context;
    const { isPaused, uploadIntervalMs } = this.#context.settings();
    const { stableOffset } = replica;
    if (isPaused || !bucket.isVerified || !this.#sweeper.hasRestorePoint) return false;
    if (fromOffset >= stableOffset) return false;
    if (fromOffset < this.#backlog.urgentOffset) return true;
    const waitedMs = this.#backlog.waitedMs(fromOffset, bucket.options.clock.monotonicMs());
    if (waitedMs >= uploadIntervalMs * INTERVAL_SHARE) return true;
    const segments = replica.log.segments();
    // A replica can only drop whole segments, so upload early only for records in a sealed one.
    if (this.#isDiskShort() && fromOffset < (segments.at(-1)?.baseOffset ?? 0)) return true;
    return bytesBetween(segments, fromOffset, stableOffset) >= bucket.limits.objectBytes;
  }

  #logTrouble(): void {
    const { replica, bucket } = this.#context;
    const { trouble } = this;
    // An outage of the store is logged by the bucket, once for all partitions.
    if (trouble !== undefined && !this.#loggedTrouble && bucket.isVerified) {
      const fields = { partition: replica.name, reason: trouble };
      bucket.options.logger.warn(fields, "archiving of a partition failed; retrying");
    }
    this.#loggedTrouble = trouble !== undefined;
  }
}
