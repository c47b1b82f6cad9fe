import { type ArchiveTip, clusterPrefixAt, owesBase } from "../core/archive-state.ts";
import { baseFolder, erasureNoteName } from "../core/restore-points.ts";
import { objectName } from "../core/object-name.ts";
import { RetriedTask } from "./retried-task.ts";
import { type ArchiveContext, proposeOrThrow } from "./archive-context.ts";
import { makeObject } from "./make-object.ts";

interface OpenBase {
  readonly folder: string;
  /** These two are of the log when the upload began. */
  readonly erasedOffset: number;
  readonly setbacks: number | undefined;
}

/**
 * Keeps the archive of a compacted partition small. Records are uploaded before they are compacted,
 * so the archive collects replaced values. From time to time this uploads the compacted log as a
 * base, which replaces all earlier objects. A base also takes erased records out of the archive, of
 * a compacted partition or any other.
 */
export class Rebaser {
  readonly task: RetriedTask;
  /** This term's attempts below this number are over. Their folders can go, except the base's. */
  firstOpenAttempt = 0;
  readonly #context: ArchiveContext;
  readonly #term: number;
  #isProposed = false;
  #open: OpenBase | undefined;

  constructor(context: ArchiveContext) {
    this.#context = context;
    this.#term = context.replica.replication.term;
    this.task = new RetriedTask(context.bucket.options);
  }

  /** The folder of the base that is not committed yet, and how far that base is erased. */
  get open(): { readonly folder: string; readonly erasedOffset: number } | undefined {
    const open = this.#open;
    if (open === undefined) return undefined;
    const isSetBack = this.#context.replica.log.erasureSetbacks !== open.setbacks;
    return { folder: open.folder, erasedOffset: isSetBack ? 0 : open.erasedOffset };
  }

  /** Called once a second. `storedBytes` is the size of the archive. */
  step(storedBytes: number): void {
    const { base } = this.#context.state();
    if (this.#isProposed) {
      if (base?.term !== this.#term || base.attempt !== this.firstOpenAttempt) return;
      this.#isProposed = false;
      this.#endAttempt();
    }
    if (!this.#isDue(storedBytes)) return this.task.forgetTrouble();
    this.task.start(async () => {
      try {
        await this.#rebase();
      } finally {
        if (!this.#isProposed) this.#endAttempt();
      }
    });
  }

  #endAttempt(): void {
    this.firstOpenAttempt++;
    this.#open = undefined;
  }

  #isDue(storedBytes: number): boolean {
    const { replica, bucket, made } = this.#context;
    const { isCompacted, hasErasure = false } = this.#context.settings();
    const state = this.#context.state();
    const { base, begunMs, startOffset, endOffset } = state;
    const { erasedOffset = 0, agreedCleanOffset = 0 } = replica.log;
    if (startOffset >= endOffset) return false;
    // An archive that is still catching up would need a second base for the marks beyond its end.
    if (owesBase(state, erasedOffset) && erasedOffset <= endOffset) return true;
    // So would a copied or restored replica after its first pass, which is due.
    if (erasedOffset === 0 && base?.erasedOffset !== undefined) return false;
    // The oldest objects may lie under an earlier cluster id. That cluster may still replace them,
    // so this one needs a base of its own.
    const first =
      base !== undefined && base.endOffset > startOffset
        ? base
        : clusterPrefixAt(state, startOffset);
    if (!isCompacted) return hasErasure && !bucket.mayDeleteUnder(first.clusterId);
    const { objectBytes, rebaseMs } = bucket.limits;
    const isOld = bucket.options.clock.wallMs() - (base?.madeMs ?? begunMs) >= rebaseMs;
    const isCleaner = agreedCleanOffset > (base?.cleanOffset ?? 0);
    // Replicas agree on a clean offset only when tombstones need one, so also count new records.
    const mayBeCleaner = isCleaner || endOffset > (base?.endOffset ?? startOffset);
    // A restore puts a compacted log on the disk plain, so the archive counts with its plain size.
    // Only this leader's own objects tell that, and after a base they tell it exactly.
    const expansion = Math.max(1, made.plainBytes / Math.max(1, made.storedBytes));
    const isLarge = storedBytes * expansion >= 2 * Math.max(replica.log.sizeBytes, objectBytes);
    return first.clusterId !== bucket.clusterId || isLarge || (isOld && mayBeCleaner);
  }

  async #rebase(): Promise<void> {
    const { replica, bucket, stored, signal } = this.#context;
    const { log } = replica;
    const { startOffset, endOffset, totalBytes: replacedBytes } = this.#context.state();
    const {
      tombstonesRemovedBelow,
      erasureSetbacks: setbacks,
      agreedCleanOffset: cleanOffset = 0,
    } = log;
    const id = { clusterId: bucket.clusterId, term: this.#term, attempt: this.firstOpenAttempt };
    const folder = baseFolder(stored.place, id);
    const erasedOffset = Math.min(log.erasedOffset ?? 0, endOffset);
    this.#open = { folder, erasedOffset, setbacks };
    // Without the note, the old versions of this base would hold up the erasures that it contains.
    if (erasedOffset > 0 && bucket.mayKeepVersions) {
      await bucket.put(erasureNoteName(folder, erasedOffset), [], signal);
    }
    Object.assign(this.#context.made, { plainBytes: 0, storedBytes: 0 });
    const uploadFrom = async (before: ArchiveTip): Promise<ArchiveTip | undefined> => {
      const made = await makeObject(this.#context, before, endOffset);
      // A repair may have brought erased records back into the log.
      if (log.erasureSetbacks !== setbacks) return undefined;
      if (made !== undefined) await bucket.put(objectName(folder, made.fields), made.parts, signal);
      return made?.tip;
    };
    let tip: ArchiveTip | undefined = { endOffset: startOffset, totalBytes: 0, maxTimestampMs: 0 };
    while (tip !== undefined && tip.endOffset < endOffset) {
      const before: ArchiveTip = tip;
      tip = await bucket.uploads.run(() =>
        bucket.unsettled.during(folder, () => uploadFrom(before)),
      );
    }
    // If tombstones were removed during the upload, the base may have a value without its
    // tombstone.
    if (tip === undefined || log.tombstonesRemovedBelow !== tombstonesRemovedBelow) return;
    const madeMs = Math.floor(bucket.options.clock.wallMs());
    const fields = { endOffset, sizeBytes: tip.totalBytes, replacedBytes, cleanOffset, madeMs };
    // Releases without erasure refuse a state with a field that they do not know.
    const base = { ...id, ...fields, ...(erasedOffset > 0 && { erasedOffset }) };
    proposeOrThrow(this.#context, { type: "rebased", base });
    this.#isProposed = true;
  }
}
