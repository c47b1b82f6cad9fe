import { type ArchiveTip, clusterPrefixAt } from "../core/archive-state.ts";
import { baseFolder } from "../core/restore-points.ts";
import { objectName } from "../core/object-name.ts";
import { RetriedTask } from "./retried-task.ts";
import { type ArchiveContext, proposeOrThrow } from "./archive-context.ts";
import { makeObject } from "./make-object.ts";

/**
 * Keeps the archive of a compacted partition small. Records are uploaded before they are compacted,
 * so the archive collects replaced values. From time to time this uploads the compacted log as a
 * base, which replaces all earlier objects.
 */
export class Rebaser {
  readonly task: RetriedTask;
  /** This term's attempts below this number are over. Their folders can go, except the base's. */
  firstOpenAttempt = 0;
  readonly #context: ArchiveContext;
  readonly #term: number;
  #isProposed = false;

  constructor(context: ArchiveContext) {
    this.#context = context;
    this.#term = context.replica.replication.term;
    this.task = new RetriedTask(context.bucket.options);
  }

  /** Called once a second. `storedBytes` is the size of the archive. */
  step(storedBytes: number): void {
    const { replica, bucket } = this.#context;
    const state = this.#context.state();
    const { base, begunMs, startOffset, endOffset } = state;
    if (this.#isProposed) {
      if (base?.term !== this.#term || base.attempt !== this.firstOpenAttempt) return;
      this.#isProposed = false;
      this.firstOpenAttempt++;
    }
    const { objectBytes, rebaseMs } = bucket.limits;
    const isOld = bucket.options.clock.wallMs() - (base?.madeMs ?? begunMs) >= rebaseMs;
    const isCleaner = (replica.log.agreedCleanOffset ?? 0) > (base?.cleanOffset ?? 0);
    // Replicas agree on a clean offset only when tombstones need one, so also count new records.
    const mayBeCleaner = isCleaner || endOffset > (base?.endOffset ?? startOffset);
    const isLarge = storedBytes >= 2 * Math.max(replica.log.sizeBytes, objectBytes);
    // The oldest objects may lie under an earlier cluster id. That cluster may still replace them,
    // so this one needs a base of its own.
    const first =
      base !== undefined && base.endOffset > startOffset
        ? base
        : clusterPrefixAt(state, startOffset);
    const isInherited = first.clusterId !== bucket.clusterId;
    if (startOffset >= endOffset || !(isInherited || isLarge || (isOld && mayBeCleaner))) {
      return this.task.forgetTrouble();
    }
    this.task.start(async () => {
      try {
        await this.#rebase();
      } finally {
        if (!this.#isProposed) this.firstOpenAttempt++;
      }
    });
  }

  async #rebase(): Promise<void> {
    const { replica, bucket, stored, signal } = this.#context;
    const { log } = replica;
    const { startOffset, endOffset, totalBytes: replacedBytes } = this.#context.state();
    const { tombstonesRemovedBelow, agreedCleanOffset: cleanOffset = 0 } = log;
    const id = { clusterId: bucket.clusterId, term: this.#term, attempt: this.firstOpenAttempt };
    const folder = baseFolder(stored.place, id);
    const uploadFrom = async (before: ArchiveTip): Promise<ArchiveTip | undefined> => {
      const made = await makeObject(this.#context, before, endOffset);
      if (made !== undefined) await bucket.put(objectName(folder, made.facts), made.parts, signal);
      return made?.tip;
    };
    let tip: ArchiveTip | undefined = { endOffset: startOffset, totalBytes: 0, maxTimestampMs: 0 };
    while (tip !== undefined && tip.endOffset < endOffset) {
      const before: ArchiveTip = tip;
      tip = await bucket.uploads.run(() => uploadFrom(before));
    }
    // If tombstones were removed during the upload, the base may have a value without its
    // tombstone.
    if (tip === undefined || log.tombstonesRemovedBelow !== tombstonesRemovedBelow) return;
    const madeMs = Math.floor(bucket.options.clock.wallMs());
    const facts = { endOffset, sizeBytes: tip.totalBytes, replacedBytes, cleanOffset, madeMs };
    proposeOrThrow(this.#context, { type: "rebased", base: { ...id, ...facts } });
    this.#isProposed = true;
  }
}
