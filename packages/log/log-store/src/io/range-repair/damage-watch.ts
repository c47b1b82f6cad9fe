import { CodedError, isRepairableDamage, sleep, type Timer } from "@stratalog/base";
import type { GroupState } from "../../core/group-state.ts";
import type { SegmentPart } from "../../core/range-repair/run-finder.ts";
import { isCompressedFileIntact } from "../compression/verify-blocks.ts";
import type { GroupWriter } from "../groups/group-writer.ts";
import type { Segment } from "../segments/segment.ts";
import type { SegmentSet } from "../segments/segment-set.ts";
import type { LogStoreSettings } from "../store-options.ts";
import type { Admit } from "./salvage-reader.ts";
import { describeRange, rangeDamage, SalvageIndex } from "./salvage-index.ts";

/** How long a read waits for a repair before its caller has to try again. */
const REPAIR_WAIT_MS = 3_000;
/** Reads that keep failing have a segment with known holes scanned at most this often. */
const SCAN_INTERVAL_MS = 10_000;
const SEAL_RETRY_MS = 50;
const REPLACED_BY_SNAPSHOT = "old entries are damaged, and a snapshot takes their place";

/** "gone": the segment has left the log, by retention or because it was rewritten. */
export type SegmentVerdict = "intact" | "damaged" | "gone";

/** What the repair of a log needs of its store. */
export interface RepairableStore {
  readonly settings: LogStoreSettings;
  /** Called when a group has new holes that another replica can fill. */
  onHoles: (group: number) => void;
  /** Makes a checkpoint that begins after the call. */
  checkpoint: () => Promise<void>;
  hasFailed: boolean;
  isClosed: boolean;
}

interface DamageWatchDependencies {
  readonly store: RepairableStore;
  readonly isPartition: boolean;
  readonly state: GroupState;
  readonly segments: SegmentSet;
  readonly writer: GroupWriter;
  /** Marks the whole replica as damaged. */
  readonly onDamage: (reason: string) => void;
  readonly isDropped: () => boolean;
}

/**
 * Decides what damage in one log's segments means: holes that wait for a repair while the replica
 * goes on, or the end of the replica. The holes of a state machine need no repair, because a
 * snapshot takes their place. `decisions/range-repair.md` has the reasons.
 */
export class DamageWatch {
  /** See `GroupLog.attachState`. */
  saveState: (() => Promise<number>) | undefined;
  readonly #deps: DamageWatchDependencies;
  readonly #scans = new Map<Segment, Promise<SegmentVerdict>>();
  readonly #waiting = new Set<() => void>();
  #scannedMs = -Infinity;
  /** The last repair achieved nothing, so reads do not wait for the next. */
  #isStuck = false;

  constructor(deps: DamageWatchDependencies) {
    this.#deps = deps;
  }

  /** The segments to be rewritten, oldest first. After a start they have no salvage index. */
  get damagedSegments(): readonly Segment[] {
    const { state, segments } = this.#deps;
    if (state.damagedSegments.size === 0) return [];
    return segments.list.filter(({ info }) => state.damagedSegments.has(info.baseIndex));
  }

  get holes(): readonly SegmentPart[] {
    return this.damagedSegments.flatMap(({ salvageIndex }) => salvageIndex?.holes ?? []);
  }

  readonly termAt = (index: number): unknown => this.#deps.state.shape.runs.term(index);

  /** Admits work at full speed, until the log is closed. */
  readonly whileOpen: Admit = () => {
    const { store, isDropped } = this.#deps;
    if (!isDropped() && !store.isClosed && !store.hasFailed) return Promise.resolve();
    return Promise.reject(new CodedError("BROKER_NOT_AVAILABLE", "the log has been closed"));
  };

  /**
   * Takes the STORAGE_DAMAGED of a read. Resolves when the read should be repeated, and otherwise
   * rejects with the error for its caller.
   */
  async recover(
    error: CodedError,
    { mayWait, isRepeated }: { readonly mayWait: boolean; readonly isRepeated: boolean },
  ): Promise<void> {
    const { state, segments, onDamage, isPartition } = this.#deps;
    const segment = segments.list.find(({ path }) => path === error.details["file"]);
    if (segment === undefined || !this.#mayRepair) {
      onDamage(error.message);
      throw error;
    }
    let reported = error;
    if (!isRepairableDamage(error)) {
      const isKnown = segment.salvageIndex !== undefined && (isRepeated || this.#hasJustScanned);
      const verdict = isKnown ? "damaged" : await this.examine(segment);
      if (state.damage !== undefined) throw error;
      if (verdict === "gone" || !(isKnown || isRepeated)) return;
      const hole = segment.salvageIndex?.holes[0];
      // The scan has found nothing that explains why this read fails again.
      if (verdict === "intact") onDamage(error.message);
      if (hole === undefined) throw error;
      reported = rangeDamage(segment.path, hole);
    }
    const expectsRepair = isPartition && !this.#isStuck;
    if (mayWait && expectsRepair && segments.list.includes(segment)) await this.#nextAttempt();
    if (segments.list.includes(segment)) throw reported;
  }

  /** Reads a segment at the pace of `admit`, and reports damage as a read does. */
  async verify(baseIndex: number, admit: Admit): Promise<SegmentVerdict> {
    const { segments, state } = this.#deps;
    const segment = segments.segmentOfIndex(baseIndex);
    if (segment?.info.baseIndex !== baseIndex) return "gone";
    if (state.damage !== undefined) return "damaged";
    const whileInLog: Admit = async (sizeBytes) => {
      await admit(sizeBytes);
      await this.whileOpen(sizeBytes);
      if (this.#isGone(segment)) throw new CodedError("OFFSET_OUT_OF_RANGE", "segment removed");
    };
    try {
      const isIntact =
        segment.compressed === undefined
          ? (await this.#scan(segment, whileInLog)).isIntact
          : await isCompressedFileIntact(segments.context, segment, whileInLog);
      if (isIntact && segment.salvageIndex === undefined) {
        if (!this.#isGone(segment)) await segment.checkIndexFile();
        return "intact";
      }
    } catch (error) {
      if (this.#isGone(segment)) return "gone";
      if (!CodedError.is(error) || error.code !== "STORAGE_DAMAGED") throw error;
    }
    // The segment may have been cut meanwhile, so only a second, undisturbed scan counts.
    return this.examine(segment);
  }

  /** Scans a segment and acts on the result, or joins the scan in progress. */
  examine(segment: Segment): Promise<SegmentVerdict> {
    return this.#scans.getOrInsertComputed(segment, () =>
      this.#examine(segment).finally(() => this.#scans.delete(segment)),
    );
  }

  /** A repair has ended. Waiting reads try again. */
  attempted({ isStuck }: { readonly isStuck: boolean }): void {
    this.#isStuck = isStuck;
    for (const wake of this.#waiting) wake();
  }

  async #examine(segment: Segment): Promise<SegmentVerdict> {
    const { state, writer, onDamage } = this.#deps;
    while (!this.#isGone(segment)) {
      const { generation } = state;
      const [result] = await Promise.allSettled([this.#scan(segment, this.whileOpen)]);
      // A cut changes the file first, and `segment.info` only when it ends.
      await writer.drained();
      if (this.#isGone(segment)) break;
      if (result.status === "rejected") {
        const error = CodedError.from(result.reason);
        if (error.code !== "STORAGE_DAMAGED") throw result.reason;
        onDamage(error.message);
        return "damaged";
      }
      const salvageIndex = result.value;
      if (salvageIndex.isIntact) return this.#note(segment, undefined);
      if (generation !== state.generation && salvageIndex.info !== segment.info) continue;
      const lost = await this.#lossOf(salvageIndex);
      if (this.#isGone(segment)) break;
      if (lost !== undefined) {
        onDamage(`${lost}; the replica has to be replaced`);
        return "damaged";
      }
      await this.#seal(segment);
      const { isSealed, sizeBytes } = segment.info;
      if (isSealed && sizeBytes === salvageIndex.info.sizeBytes)
        return this.#note(segment, salvageIndex);
    }
    return "gone";
  }

  /** Only a file that no longer grows can be replaced. */
  async #seal(segment: Segment): Promise<void> {
    const { writer, store } = this.#deps;
    while (!segment.info.isSealed && !this.#isGone(segment)) {
      await this.whileOpen(0);
      await writer.sealNewest();
      // The writer puts the seal off while a write is under way or waits for room.
      if (!segment.info.isSealed) await sleep(store.settings.timers, SEAL_RETRY_MS);
    }
  }

  /** Why the replica cannot go on with this damage; undefined when it can. */
  async #lossOf({ holes, path, info }: SalvageIndex): Promise<string | undefined> {
    const last = holes.at(-1);
    const lastIndex = (last?.toIndex ?? 1) - 1;
    const isEmpty = info.lastIndex < info.baseIndex;
    const appliedIndex = (await this.saveState?.()) ?? this.#deps.state.appliedIndex;
    // The replica never needs an applied entry again, nor does recovery need a checkpointed one.
    const isApplied = this.#mayRepair && !isEmpty && lastIndex <= appliedIndex;
    if (isApplied && (await this.checkpointThrough(lastIndex))) return undefined;
    if (last === undefined) return `${path} is damaged`;
    return `${describeRange(last)} damaged in ${path} at byte ${last.position}`;
  }

  /** Whether a durable checkpoint has an index as committed. Makes one if that is all it takes. */
  async checkpointThrough(index: number): Promise<boolean> {
    const { writer, state, store } = this.#deps;
    const isCovered = (): boolean => index <= (writer.durableCheckpoint?.hardState.commit ?? 0);
    if (!isCovered() && index <= state.hardState.commit) {
      await this.whileOpen(0);
      writer.markForCheckpoint();
      await store.checkpoint();
    }
    return isCovered();
  }

  #note(segment: Segment, salvageIndex: SalvageIndex | undefined): SegmentVerdict {
    const { store, state, writer, segments, isPartition } = this.#deps;
    const isNew = salvageIndex?.holes.length !== segment.salvageIndex?.holes.length;
    segment.salvageIndex = salvageIndex;
    if (salvageIndex === undefined) {
      if (state.damagedSegments.delete(segment.info.baseIndex)) writer.markForCheckpoint();
      return "intact";
    }
    this.#scannedMs = segments.context.clock.monotonicMs();
    state.damagedSegments.add(segment.info.baseIndex);
    if (isNew) {
      this.#isStuck = false;
      writer.markForCheckpoint();
      if (isPartition) store.onHoles(state.group);
      else store.settings.logger.warn({ file: segment.path }, REPLACED_BY_SNAPSHOT);
    }
    return "damaged";
  }

  #scan(segment: Segment, admit: Admit): Promise<SalvageIndex> {
    const { context } = this.#deps.segments;
    return SalvageIndex.take(context, segment, { termAt: this.termAt, admit });
  }

  #nextAttempt(): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const timer: Timer = this.#deps.store.settings.timers.after(REPAIR_WAIT_MS, wake);
      this.#waiting.add(wake);
    });
  }

  get #mayRepair(): boolean {
    const { isPartition, state } = this.#deps;
    // Until its replica is open, the store does not know how much of a log is applied.
    const isRunning = isPartition
      ? Number.isFinite(state.appliedIndex)
      : this.saveState !== undefined;
    return isRunning && state.damage === undefined;
  }

  get #hasJustScanned(): boolean {
    const { clock } = this.#deps.segments.context;
    return clock.monotonicMs() - this.#scannedMs < SCAN_INTERVAL_MS;
  }

  #isGone(segment: Segment): boolean {
    const { segments, state, isDropped } = this.#deps;
    // Segments from before a reset stay in the list until it is flushed.
    const isReset = segment.info.baseIndex < state.shape.firstIndex;
    return isDropped() || isReset || !segments.list.includes(segment);
  }
}
