import { CodedError, present } from "@stratalog/base";
import { Arena } from "../../core/compaction/arena.ts";
import type { Frame } from "../../core/frame.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import { isDueToSplit } from "../../core/roll-policy.ts";
import { SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import type { GroupEntry, StoreDependencies } from "../groups/group-entry.ts";
import { isIntactSegment } from "../groups/intact-segment.ts";
import type { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { readBytes, withFile } from "../segments/segment-scan.ts";
import { decodeBlock, encodeBlock } from "./block-codec.ts";
import { writeCleanedSegment } from "./cleaned-segment.ts";

/**
 * Splits a small segment at the log start, so that its deleted records go like any deleted segment.
 * Such a segment may span years, and its last record would keep all the others on the disk.
 */
export class LogSplitter {
  readonly #store: StoreDependencies;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  /** The log start that lies within a segment's first batch, where there is nothing to split off. */
  readonly #unsplittableAt = new WeakMap<Segment, number>();

  constructor(store: StoreDependencies, groups: ReadonlyMap<number, GroupEntry>) {
    this.#store = store;
    this.#groups = groups;
  }

  /** Splits the due segment of each log. Callers make one call at a time. */
  async sweep(pace: CleaningPace, signal: AbortSignal): Promise<void> {
    let hasSplit = false;
    for (const entry of this.#groups.values()) {
      const segment = this.#dueSegment(entry);
      if (segment === undefined || signal.aborted) continue;
      try {
        if (!(await entry.damage.checkpointThrough(segment.info.lastIndex))) continue;
        if (await entry.rewrites.run(() => this.#split(entry, segment, pace))) hasSplit = true;
      } catch (error) {
        if (!signal.aborted && isIntactSegment(entry, segment))
          await this.#fail(entry, segment, error);
      }
    }
    if (hasSplit && !signal.aborted) await this.#store.checkpoint();
  }

  #dueSegment(entry: GroupEntry): Segment | undefined {
    const { logStartOffset, hardState, flushedIndex, appliedIndex } = entry.state;
    const segment = entry.segments.segmentOfOffset(logStartOffset);
    if (segment === undefined || this.#unsplittableAt.get(segment) === logStartOffset) {
      return undefined;
    }
    const now = { wallMs: this.#store.settings.clock.wallMs(), logStartOffset };
    const isDue =
      isDueToSplit(segment.info, entry.segments.context.limits, now) &&
      segment.info.lastIndex <= Math.min(hardState.commit, flushedIndex, appliedIndex);
    return isDue && isIntactSegment(entry, segment) ? segment : undefined;
  }

  async #split(entry: GroupEntry, old: Segment, pace: CleaningPace): Promise<boolean> {
    const { segments, writer, state, log } = entry;
    const { fileSystem, directory, diskReserveBytes } = this.#store.settings;
    const { freeBytes } = await fileSystem.space(directory);
    if (!isIntactSegment(entry, old) || freeBytes < diskReserveBytes + old.info.sizeBytes)
      return false;
    const { logStartOffset } = state;
    const frames = await framesOf(segments.context, old);
    const keptAt = frames.findIndex(({ baseOffset, span }) => baseOffset + span > logStartOffset);
    if (keptAt === -1 || frames[keptAt]?.baseOffset === old.info.baseOffset) {
      this.#unsplittableAt.set(old, logStartOffset);
      return false;
    }
    const { createdMs } = old.info;
    const options = { generation: segments.nextGeneration, createdMs, isCompressed: false, pace };
    const parts: Segment[] = [];
    let isReplaced = false;
    try {
      for (const part of [frames.slice(0, keptAt), frames.slice(keptAt)]) {
        const block = encodeBlock(part, segments.context, new Arena(ArrayBuffer));
        parts.push(await writeCleanedSegment(segments.context, [block], options));
      }
      isReplaced = await writer.rewrite(() => {
        if (!isIntactSegment(entry, old)) return [];
        segments.replace([old], parts);
        state.filesChanged();
        return [old];
      });
    } finally {
      if (!isReplaced) for (const part of parts) await part.remove();
    }
    if (isReplaced) log.removeDroppable();
    return isReplaced;
  }

  async #fail(entry: GroupEntry, segment: Segment, error: unknown): Promise<void> {
    const failure = CodedError.from(withFile(error, segment));
    const fields = { file: segment.path, reason: failure.message };
    const message = "deleted records could not be removed from a segment; retrying later";
    this.#store.settings.logger.warn(fields, message);
    if (failure.code !== "STORAGE_DAMAGED") return;
    // The rejection is meant for a reader. The damage has been reported by then.
    await entry.damage.recover(failure, { mayWait: false, isRepeated: false }).catch(() => {});
  }
}

/** Rejects with STORAGE_DAMAGED. */
async function framesOf(
  { handles, group }: SegmentContext,
  segment: Segment,
): Promise<readonly Frame[]> {
  const { baseIndex, lastIndex, sizeBytes } = segment.info;
  const position = SEGMENT_HEADER_BYTES;
  const bytes = await readBytes(
    handles,
    { file: segment, position },
    new Uint8Array(sizeBytes - position),
  );
  const frames = decodeBlock(group, bytes);
  if (
    frames[0]?.index === baseIndex &&
    lastIndexOf(present(frames.at(-1), "frame")) === lastIndex
  ) {
    return frames;
  }
  throw new CodedError("STORAGE_DAMAGED", `${segment.path} has other entries than it should`);
}
