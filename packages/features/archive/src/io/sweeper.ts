import { skipGap } from "../core/archive-gaps.ts";
import { type ArchiveState, obsoleteEndOf, clusterPrefixAt } from "../core/archive-state.ts";
import {
  baseFolder,
  basesPrefix,
  restorePointName,
  restorePointsPrefix,
} from "../core/restore-points.ts";
import { parseObjectName, partitionFolder } from "../core/object-name.ts";
import { OldestObjects } from "../core/oldest-objects.ts";
import { sealJson } from "../core/sealed-json.ts";
import { startNotesPrefix } from "../core/start-notes.ts";
import { KeptObjects, type KeptRange } from "./kept-objects.ts";
import { RetriedTask } from "./retried-task.ts";
import type { ArchiveContext } from "./archive-context.ts";
import { removeObjects } from "./remove-objects.ts";

const LISTED_OBJECTS = 1_000;
/** The shortest time between two listings of the oldest objects. */
const LISTING_PAUSE_MS = 2_000;

/**
 * Brings a partition's folders in line with its committed state. It first writes the restore point,
 * and then deletes the objects that neither this state nor any later one needs, unless they are
 * kept for a restore. A late sweep by a deposed leader is therefore harmless.
 */
export class Sweeper {
  readonly task: RetriedTask;
  /**
   * Whether a restore point exists under this cluster's id. Uploads wait for it: a restore needs
   * one.
   */
  hasRestorePoint = false;
  oldest: OldestObjects | undefined;
  /** The erased offset of the base whose predecessors the last sweep has deleted. */
  erasedOffset: number | undefined;
  readonly #context: ArchiveContext;
  readonly #term: number;
  readonly #kept: KeptObjects;
  /** Identifies the state that the last sweep covered. A change causes a new sweep. */
  #swept: string | undefined;
  #resweepAtMs = Infinity;
  #listAtMs = 0;

  constructor(context: ArchiveContext) {
    this.#context = context;
    this.#term = context.replica.replication.term;
    this.#kept = new KeptObjects(context);
    this.task = new RetriedTask(context.bucket.options);
  }

  /** Called once a second. This term's bases from `firstOpenAttempt` on may still be uploading. */
  step(firstOpenAttempt: number): void {
    const { bucket, stored } = this.#context;
    const state = this.#context.state();
    const nowMs = bucket.options.clock.monotonicMs();
    const owned = state.homes.filter(({ clusterId }) => bucket.mayDeleteUnder(clusterId)).length;
    const restorePoint = restorePointName("", stored.place, state);
    const wanted = `${restorePoint} ${owned} ${firstOpenAttempt} ${this.#kept.isOn}`;
    if (this.#kept.isDue) this.repeat();
    const startLimited = (work: () => Promise<void>): void =>
      this.task.start(() => bucket.upkeep.run(work));
    if (wanted !== this.#swept || nowMs >= this.#resweepAtMs) {
      startLimited(async () => {
        await this.#sweep(state, firstOpenAttempt);
        const isRepeated = wanted === this.#swept;
        this.#resweepAtMs = isRepeated ? Infinity : nowMs + bucket.limits.resweepMs;
        this.#swept = wanted;
        this.erasedOffset = state.base?.erasedOffset ?? 0;
      });
    } else if (!this.#needsNewListing(state)) this.task.forgetTrouble();
    else if (nowMs >= this.#listAtMs) startLimited(() => this.#listOldest(state));
  }

  /** Makes the next step sweep again. */
  repeat(): void {
    this.#swept = undefined;
  }

  async #sweep(state: ArchiveState, firstOpenAttempt: number): Promise<void> {
    const { bucket, stored, signal } = this.#context;
    const { place } = stored;
    const restorePoint = restorePointName(bucket.clusterId, place, state);
    let hasIt = false;
    for await (const { name } of stored.names(restorePoint)) hasIt ||= name === restorePoint;
    // What this cluster's replicas lack means nothing to a restored one.
    const { lostEndOffset: _, ...restorable } = {
      ...state,
      deleted: this.#context.replica.deleted,
    };
    if (!hasIt) await bucket.put(restorePoint, [sealJson(restorable)], signal);
    this.hasRestorePoint = true;
    const kept = await this.#kept.update(state.startOffset);
    await this.#listOldest(state);
    // Delete old restore points first. One whose objects are gone would restore too little.
    const prefix = restorePointsPrefix(bucket.clusterId, place);
    await removeObjects(bucket.store, signal, prefix, ({ name }) => name < restorePoint);
    if (kept !== "everything") await this.#removeBelow(kept, state, firstOpenAttempt);
  }

  async #removeBelow(
    { startOffset, firstNote }: KeptRange,
    state: ArchiveState,
    firstOpenAttempt: number,
  ): Promise<void> {
    const { bucket, stored, signal } = this.#context;
    const { place } = stored;
    const remove = removeObjects.bind(undefined, bucket.store, signal);
    const floor = obsoleteEndOf({ ...state, startOffset });
    const base = state.base && baseFolder(place, state.base);
    const open = { clusterId: bucket.clusterId, term: this.#term, attempt: firstOpenAttempt };
    // An upload that was never committed may begin in the base and end beyond it. No state needs
    // it, unless the base is from before a restore, and it may have erased records.
    const hasErased =
      state.base?.erasedOffset !== undefined && state.base.clusterId === bucket.clusterId;
    const erasedEnd = hasErased ? state.base.endOffset : 0;
    for (const { clusterId } of state.homes) {
      if (!bucket.mayDeleteUnder(clusterId)) continue;
      const isOwn = clusterId === bucket.clusterId;
      const folder = partitionFolder(clusterId, place);
      if (!isOwn) await remove(restorePointsPrefix(clusterId, place));
      await remove(startNotesPrefix(clusterId, place), ({ name }) =>
        isOwn && firstNote !== undefined && name >= firstNote ? "stop" : true,
      );
      await remove(folder, (listed) => {
        const object = parseObjectName(folder, listed);
        if (object === undefined) return false;
        if (object.endOffset <= floor) return true;
        return hasErased ? object.firstOffset < erasedEnd : "stop";
      });
      // A tiered partition has a base only if it was compacted while it had a default backup.
      if (!state.isWhole && base === undefined) continue;
      await remove(basesPrefix(clusterId, place), (listed) => {
        if (base === undefined || !listed.name.startsWith(base)) {
          return !isOwn || listed.name < baseFolder(place, open);
        }
        return (parseObjectName(base, listed)?.endOffset ?? floor) <= startOffset;
      });
    }
  }

  #needsNewListing(state: ArchiveState): boolean {
    if (this.oldest === undefined) return false;
    // A whole partition's retention follows its log. A tiered one's needs the objects after the base.
    if (state.isWhole && obsoleteEndOf(state) > state.startOffset) return false;
    return this.oldest.needsNewListing(state);
  }

  async #listOldest(state: ArchiveState): Promise<void> {
    const { bucket, stored } = this.#context;
    const floor = obsoleteEndOf(state);
    const { clusterId, endOffset } = clusterPrefixAt(state, skipGap(state, floor));
    const folder = partitionFolder(clusterId, stored.place);
    const listed = floor < endOffset ? await stored.page(folder, floor, LISTED_OBJECTS) : [];
    const committed = listed.filter((object) => object.endOffset <= endOffset);
    this.oldest = new OldestObjects(floor, committed);
    this.#listAtMs = bucket.options.clock.monotonicMs() + LISTING_PAUSE_MS;
  }
}
