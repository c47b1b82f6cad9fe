import { CodedError, isRepairableDamage } from "@stratalog/base";
import { storedBytesOf } from "../../core/checkpoint-format.ts";
import type { Frame } from "../../core/frame.ts";
import { byIndex, type EntryRange, rangesBetween } from "../../core/range-repair/entry-range.ts";
import {
  cleaningAfter,
  erasedOffsetOf,
  type LentFrames,
  neededCleanOffset,
  type Patch,
  patchFrom,
  type RangeRequest,
} from "../../core/range-repair/patch.ts";
import type { TermRun } from "../../core/term-runs.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import type { RangeSource } from "../../ports/range-source.ts";
import type { GroupEntry, StoreDependencies } from "../groups/group-entry.ts";
import type { Segment } from "../segments/segment.ts";
import { staysCompressed, writeRepairedSegment } from "./repaired-segment.ts";
import type { SalvageIndex } from "./salvage-index.ts";

/** Patches wait in memory. A larger hole is filled by several rewrites. */
const PATCH_BYTES_MAX = 64 * 1024 * 1024;
const LENT_BYTES_MAX = 1024 * 1024;
/** As for compaction, a repair may reach into the disk's reserve but leaves this share of it. */
const RESERVE_SHARE = 1 / 4;
const NO_ROOM = "the disk has no room for a second copy of the segment";

export interface RangeRepairRequest {
  /** Asked in this order. */
  readonly sources: readonly RangeSource[];
  /** False once a topic is no longer compacted, because no source will compact any further then. */
  readonly isCompacted: boolean;
}

export interface RangeRepairResult {
  readonly patches: Omit<Patch, "frames">[];
  rewrittenCount: number;
  /** New files that did not read back as they were written. */
  badWriteCount: number;
  /** Why holes are left. */
  readonly problems: Set<string>;
}

/** Fills the holes of one log from elsewhere, and lends its intact entries to other replicas. */
export class LogRepairer {
  readonly #entry: GroupEntry;
  readonly #store: StoreDependencies;

  constructor(entry: GroupEntry, store: StoreDependencies) {
    this.#entry = entry;
    this.#store = store;
  }

  /** Whether a segment waits for its repair. False for a replica that is to be replaced. */
  get isNeeded(): boolean {
    const { damage, state, isDropped } = this.#entry;
    return !isDropped && state.damage === undefined && damage.damagedSegments.length > 0;
  }

  get holes(): readonly EntryRange[] {
    return this.#entry.damage.holes;
  }

  get termRuns(): readonly TermRun[] {
    return this.#entry.state.shape.runs.list;
  }

  /** Whether the log has holes, and all of them are among deleted records. */
  get isDamageDeleted(): boolean {
    const { logStartOffset } = this.#entry.log;
    return this.holes.length > 0 && this.holes.every(({ toOffset }) => toOffset <= logStartOffset);
  }

  /** The first intact entries of a range that this replica has applied. Never waits for a repair. */
  async lend(request: RangeRequest): Promise<LentFrames> {
    const { state, log } = this.#entry;
    if (state.damage !== undefined) throw new CodedError("STORAGE_DAMAGED", state.damage);
    const { cleanOffset } = state.cleaning;
    state.wantedCleanOffset = Math.max(state.wantedCleanOffset, request.cleanOffset);
    const erasedBefore = log.erasedOffset;
    const frames = await this.#intactFrames(request);
    // A repair of this log may have lowered it during the read.
    const erasedOffset = Math.min(erasedBefore, log.erasedOffset);
    const { tombstonesRemovedBelow, endsRemovedBelow } = log;
    return { frames, cleanOffset, erasedOffset, tombstonesRemovedBelow, endsRemovedBelow };
  }

  async #intactFrames({ fromIndex, toIndex }: EntryRange): Promise<readonly Frame[]> {
    const { state, log } = this.#entry;
    const to = Math.min(toIndex, Math.min(state.hardState.commit, state.appliedIndex) + 1);
    const firstIntact = (index: number): number =>
      this.holes.reduce(
        (at, hole) => (hole.fromIndex <= at && at < hole.toIndex ? hole.toIndex : at),
        Math.max(index, log.firstIndex),
      );
    for (let from = firstIntact(fromIndex); from < to; from = firstIntact(from)) {
      try {
        const frames = await log.fetchFrames(from, to, LENT_BYTES_MAX, { mayWait: false });
        if (frames !== "compacted") return frames;
      } catch (error) {
        if (!isRepairableDamage(error) || firstIntact(from) === from) throw error;
      }
    }
    // The asker takes an empty answer as proof that this replica has none of the entries.
    if (Math.max(fromIndex, to) < Math.min(toIndex, log.lastIndex + 1)) {
      throw new CodedError("OFFSET_NOT_AVAILABLE", "it has not applied these entries yet");
    }
    return [];
  }

  /**
   * Tries each damaged segment once. Readers see a repair at once, and it is durable when the
   * promise resolves. Callers make one call at a time.
   */
  async repair(request: RangeRepairRequest): Promise<RangeRepairResult> {
    const { damage, rewrites } = this.#entry;
    const result: RangeRepairResult = {
      patches: [],
      rewrittenCount: 0,
      badWriteCount: 0,
      problems: new Set(),
    };
    try {
      await rewrites.run(async () => {
        for (const segment of damage.damagedSegments) {
          if (segment.salvageIndex === undefined) await damage.examine(segment);
          const { salvageIndex } = segment;
          if (salvageIndex !== undefined)
            await this.#repairSegment(segment, salvageIndex, request, result);
        }
      });
    } finally {
      damage.attempted({ isStuck: result.rewrittenCount === 0 });
    }
    if (result.rewrittenCount > 0) await this.#store.checkpoint();
    return result;
  }

  async #repairSegment(
    segment: Segment,
    salvageIndex: SalvageIndex,
    request: RangeRepairRequest,
    result: RangeRepairResult,
  ): Promise<void> {
    const { damage, segments } = this.#entry;
    const patches = await this.#fetch(salvageIndex.holes, request, result.problems);
    if (!this.isNeeded || (patches.length === 0 && salvageIndex.holes.length > 0)) return;
    const obstacle =
      (await this.#obstacleTo(salvageIndex, patches)) ??
      (await this.#unerase(erasedOffsetOf(patches)));
    if (obstacle !== undefined) return void result.problems.add(obstacle);
    const generation = segments.nextGeneration;
    const repair = {
      salvageIndex,
      patches,
      generation,
      termAt: damage.termAt,
      admit: damage.whileOpen,
    };
    try {
      const repaired = await writeRepairedSegment(segments.context, repair);
      if (repaired === undefined) {
        // Either the new file went bad, or more of the old one has since it was scanned.
        await damage.examine(segment);
        if (segment.salvageIndex?.holes.length === salvageIndex.holes.length)
          result.badWriteCount++;
        result.problems.add("the repaired segment did not read back as it was written");
      } else if (await this.#install(segment, repaired, patches)) {
        result.rewrittenCount++;
        for (const { frames: _, ...patch } of patches) result.patches.push(patch);
      } else await repaired.remove();
    } catch (error) {
      if (isDiskFull(error)) result.problems.add(NO_ROOM);
      else if (segments.list.includes(segment)) throw error;
    }
  }

  /** Asks each source for what the earlier ones have left. */
  async #fetch(
    holes: readonly EntryRange[],
    { sources, isCompacted }: RangeRepairRequest,
    problems: Set<string>,
  ): Promise<readonly Patch[]> {
    const { state, damage } = this.#entry;
    const patches: Patch[] = [];
    let sizeBytes = 0;
    let missing = [...holes];
    for (const source of sources) {
      const unasked = missing;
      missing = [];
      for (let range = unasked.shift(); range !== undefined; range = unasked.shift()) {
        if (sizeBytes >= PATCH_BYTES_MAX) break;
        const { fromIndex, toIndex, fromOffset, toOffset } = range;
        const cleanOffset = isCompacted ? neededCleanOffset(range, state.cleaning) : 0;
        const request = { fromIndex, toIndex, fromOffset, toOffset, cleanOffset };
        await damage.whileOpen(0);
        const [answer] = await Promise.allSettled([source.fetch(request)]);
        if (answer.status === "rejected") {
          problems.add(`${source.name} cannot help: ${CodedError.from(answer.reason).message}`);
          missing.push(range, ...unasked);
          break;
        }
        const patch = patchFrom(source.name, answer.value, request, damage.termAt);
        if (typeof patch === "string") {
          problems.add(patch);
          missing.push(range);
          continue;
        }
        patches.push(patch);
        sizeBytes += patch.sizeBytes;
        // The source lacks what comes before its frames, and may have more behind them.
        for (const rest of rangesBetween(range, [patch])) {
          if (rest.fromIndex < patch.fromIndex) missing.push(rest);
          else unasked.unshift(rest);
        }
      }
    }
    return patches.sort(byIndex);
  }

  /** Why a segment cannot be rewritten now. */
  async #obstacleTo(old: SalvageIndex, patches: readonly Patch[]) {
    const { info } = old;
    const { damage, segments } = this.#entry;
    // Recovery may take the bounds of newer segments from the WAL, which knows of no rewrite.
    if (!(await damage.checkpointThrough(info.lastIndex))) {
      return "the segment's last entries are not committed yet";
    }
    const { fileSystem, directory } = segments.context;
    const fileBytes = staysCompressed(old, patches) ? storedBytesOf(info) : info.sizeBytes;
    const sizeBytes = patches.reduce((sum, patch) => sum + patch.sizeBytes, fileBytes);
    const { freeBytes } = await fileSystem.space(directory);
    const keptBytes = RESERVE_SHARE * this.#store.settings.diskReserveBytes;
    return freeBytes < sizeBytes + keptBytes ? NO_ROOM : undefined;
  }

  /**
   * Durably takes back the erasures that a source has not carried out, before any of its records
   * reach the disk. Returns why that was not possible.
   */
  async #unerase(erasedOffset: number): Promise<string | undefined> {
    const { state, writer, log } = this.#entry;
    state.filteredOffset = Math.min(state.filteredOffset, erasedOffset);
    if (log.erasedOffset > erasedOffset) {
      state.cleaning = { ...state.cleaning, erasedOffset };
      state.erasureSetbacks++;
    }
    if (state.cleaning.erasedOffset === undefined) return undefined;
    writer.markForCheckpoint();
    await this.#store.checkpoint();
    const stored = writer.durableCheckpoint?.cleaning?.erasedOffset ?? 0;
    return stored <= erasedOffset ? undefined : NO_ROOM;
  }

  /** The new file and the state of compaction change in one step, and so in one checkpoint. */
  #install(old: Segment, repaired: Segment, patches: readonly Patch[]): Promise<boolean> {
    const { writer, state, segments } = this.#entry;
    const { baseIndex, lastIndex } = repaired.info;
    return writer.rewrite(() => {
      const isCurrent = segments.list.includes(old) && old.info.lastIndex === lastIndex;
      if (!this.isNeeded || !isCurrent || baseIndex < state.shape.firstIndex) return [];
      segments.replace([old], [repaired]);
      state.rewritten(lastIndex);
      state.cleaning = patches.reduce(cleaningAfter, state.cleaning);
      if (repaired.salvageIndex === undefined) state.damagedSegments.delete(baseIndex);
      return [old];
    });
  }
}
