import { CodedError } from "@stratalog/base";
import { storedBytesOf } from "../../core/checkpoint-format.ts";
import {
  type DiskSpace,
  type FailedAttempt,
  failureAfter,
  isTakenEarly,
  keptBytesOf,
  pauseOf,
  type PlainSegment,
  recentFailure,
  roomBytesOf,
} from "../../core/compression/compression-room.ts";
import { awaitsCompression } from "../../core/compression/compression-rule.ts";
import type { GroupDescriptor } from "../../core/group-descriptor.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import { isDiskFull } from "../../ports/file-system.ts";
import type { DiskReserve } from "../files/disk-reserve.ts";
import type { GroupEntry, StoreDependencies } from "../groups/group-entry.ts";
import { isIntactSegment } from "../groups/intact-segment.ts";
import type { Segment } from "../segments/segment.ts";
import { writeCompressedSegment } from "./compressed-segment.ts";

/** Plain files are removed by a checkpoint. Compression asks for one after this many bytes. */
const REPLACED_BYTES_MAX = 256 * 1024 * 1024;

/** Ends the work on a segment that has to make way. */
class Interruption extends Error {}
/** Ends the work on a segment whose compressed file does not fit. */
class NoRoom extends Error {
  readonly neededBytes: number;

  constructor(neededBytes: number) {
    super("the disk is too full");
    this.neededBytes = neededBytes;
  }
}

/** What a sweep did with one log. After "unchanged", another sweep would do the same. */
type Outcome = "replaced" | "incompressible" | "closed" | "failed" | "unchanged";

/** What is remembered about a closed segment while it is plain. */
interface Wait {
  /** By the wall clock, because the delay outlasts a restart. */
  readonly closedMs: number;
  /** When it was first seen closed, by the monotonic clock. */
  readonly noticedMs: number;
  failure?: FailedAttempt;
}

interface Candidate extends PlainSegment {
  readonly segment: Segment;
  readonly isDelayOver: boolean;
}

/** Replaces the closed segments of a store's logs by compressed ones, one at a time. */
export class LogCompressor {
  /** Since the store was opened. The bytes are those of the segments that were replaced. */
  readonly counts = { plainBytes: 0, storedBytes: 0, failures: 0 };
  /** Called periodically while `isUrgent`. The caller of `sweep` should not pause then. */
  onUrgent = (): void => {};
  readonly #store: StoreDependencies;
  readonly #groups: ReadonlyMap<number, GroupEntry>;
  readonly #reserve: Pick<DiskReserve, "isLow" | "space">;
  readonly #waits = new WeakMap<Segment, Wait>();
  #replacedBytes = 0;

  constructor(
    store: StoreDependencies,
    groups: ReadonlyMap<number, GroupEntry>,
    reserve: Pick<DiskReserve, "isLow" | "space">,
  ) {
    this.#store = store;
    this.#groups = groups;
    this.#reserve = reserve;
  }

  /** Whether the disk is low. Delays do not apply then, and records may be waiting for room. */
  get isUrgent(): boolean {
    return this.#reserve.isLow;
  }

  /** The free space that records must leave, so that every segment can still be compressed. */
  keptBytes(space: DiskSpace): number {
    let bytes = 0;
    for (const entry of this.#groups.values()) {
      for (const each of this.#candidates(entry)) bytes = Math.max(bytes, keptBytesOf(each, space));
    }
    return bytes;
  }

  /**
   * Takes one due segment of each log, so that a large log does not starve the others. Resolves
   * with whether another sweep may get further. Callers make one call at a time, and end it by
   * aborting `signal` and making the paces reject.
   */
  async sweep(
    paceOf: (log: GroupDescriptor) => CleaningPace,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const { isUrgent } = this;
    const space = await this.#reserve.space();
    let hasProgressed = false;
    for (const entry of this.#groups.values()) {
      if (signal?.aborted === true) break;
      const segment = this.#choose(entry, space, isUrgent);
      if (segment === undefined) continue;
      const work = segment.info.isSealed
        ? this.#compress(entry, segment, paceOf(entry.descriptor))
        : close(entry, segment);
      const outcome = await work.catch((error: unknown) =>
        signal?.aborted ? "unchanged" : this.#fail(entry, segment, error),
      );
      if (outcome !== "unchanged") hasProgressed = true;
      // The new files must not use up the room before the old ones go, which takes some room too.
      const bytesMax = Math.min(REPLACED_BYTES_MAX, roomBytesOf(space));
      if (outcome === "replaced" && this.#replacedBytes >= bytesMax) await this.#removeReplaced();
    }
    if (hasProgressed || this.#replacedBytes === 0 || signal?.aborted) return hasProgressed;
    // The space of the plain files may be what a larger segment was waiting for.
    await this.#removeReplaced();
    return true;
  }

  /** The segment of a log to work on next. Notes why there is none, although some are due. */
  #choose(entry: GroupEntry, space: DiskSpace, isUrgent: boolean): Segment | undefined {
    const candidates = this.#candidates(entry);
    const due = candidates.filter(
      ({ info, unappliedMs, isDelayOver }) =>
        info.isSealed && unappliedMs === undefined && (isDelayOver || isUrgent),
    );
    // A small segment is the likeliest to fit, and makes room for the larger ones.
    if (isUrgent) due.sort((a, b) => a.info.sizeBytes - b.info.sizeBytes);
    const chosen =
      due.find((each) => pauseOf(each, space) === undefined) ??
      candidates.find((each) => isUrgent && !each.info.isSealed && isTakenEarly(each, space));
    const blocked = chosen === undefined ? due[0] : undefined;
    entry.log.compressionPause = blocked && pauseOf(blocked, space);
    return chosen?.segment;
  }

  /** The open segment of a log, and the closed ones that await compression. */
  #candidates({ log, state, segments, isDropped }: GroupEntry): readonly Candidate[] {
    const { compressionDelayMs } = log;
    if (isDropped || compressionDelayMs === undefined) return [];
    const { clock } = this.#store.settings;
    const [wallMs, nowMs] = [clock.wallMs(), clock.monotonicMs()];
    const lastIndex = Math.min(state.hardState.commit, state.flushedIndex, state.appliedIndex);
    const candidates: Candidate[] = [];
    for (const [at, segment] of segments.list.entries()) {
      const { info } = segment;
      if (info.isSealed && !awaitsCompression(info)) continue;
      if (info.baseIndex < state.shape.firstIndex) continue;
      // No checkpoint says when a segment was closed, but that was before the next one began.
      const closedMs = Math.min(wallMs, segments.list[at + 1]?.info.createdMs ?? Infinity);
      const wait = this.#waits.get(segment) ?? { closedMs, noticedMs: nowMs };
      if (info.isSealed) this.#waits.set(segment, wait);
      candidates.push({
        segment,
        info,
        isDamaged: state.damage !== undefined || state.damagedSegments.has(info.baseIndex),
        failure: recentFailure(wait.failure, nowMs),
        unappliedMs: info.lastIndex > lastIndex ? nowMs - wait.noticedMs : undefined,
        isDelayOver: Math.max(0, wallMs - wait.closedMs) >= compressionDelayMs,
      });
    }
    return candidates;
  }

  async #compress(entry: GroupEntry, plain: Segment, pace: CleaningPace): Promise<Outcome> {
    const { segments, writer, state, damage, rewrites } = entry;
    // Recovery may take the bounds of newer segments from the WAL, which knows of no rewrite. And a
    // compressed file cannot be cut, so its entries must stay committed after a crash.
    if (!(await damage.checkpointThrough(plain.info.lastIndex))) return "unchanged";
    const admit = async (sizeBytes: number): Promise<void> => {
      await pace.admit(sizeBytes);
      await damage.whileOpen(sizeBytes);
      // Readers wait for a repair, and an erasure has a deadline.
      if (!isWanted(entry, plain) || rewrites.waitingCount > 0) throw new Interruption();
    };
    let neededBytes = 0;
    const checkRoom = async (sizeBytes: number): Promise<void> => {
      neededBytes += sizeBytes;
      if (sizeBytes >= roomBytesOf(await this.#reserve.space())) throw new NoRoom(neededBytes);
    };
    return rewrites.run(async () => {
      if (!isWanted(entry, plain)) return "unchanged";
      const compressed = await writeCompressedSegment(segments.context, plain, {
        generation: segments.nextGeneration,
        pace: { sizes: () => pace.sizes(), admit },
        checkRoom,
      }).catch((error: unknown) => {
        throw isDiskFull(error) ? new NoRoom(neededBytes) : error;
      });
      const isReplaced = await writer.rewrite(() => {
        if (!isWanted(entry, plain)) return [];
        if (compressed === undefined) {
          segments.markIncompressible(plain);
          return [];
        }
        segments.replace([plain], [compressed]);
        state.filesChanged();
        return [plain];
      });
      if (compressed === undefined) return "incompressible";
      if (isReplaced) this.#count(compressed);
      else await compressed.remove();
      return isReplaced ? "replaced" : "unchanged";
    });
  }

  #count({ info }: Segment): void {
    this.counts.plainBytes += info.sizeBytes;
    this.counts.storedBytes += storedBytesOf(info);
    this.#replacedBytes += info.sizeBytes;
  }

  async #fail(entry: GroupEntry, segment: Segment, error: unknown): Promise<Outcome> {
    const isInterrupted = error instanceof Interruption || this.#store.isClosed;
    if (isInterrupted || !isWanted(entry, segment)) return "unchanged";
    const { clock, logger } = this.#store.settings;
    this.counts.failures++;
    const failure = CodedError.from(error);
    logger.warn(
      { file: segment.path, reason: failure.message },
      "a segment could not be compressed; retrying later",
    );
    if (failure.code === "STORAGE_DAMAGED") {
      // The rejection is meant for a reader. The damage has been reported by then.
      await entry.damage.recover(failure, { mayWait: false, isRepeated: false }).catch(() => {});
    }
    const wait = this.#waits.get(segment);
    if (wait === undefined) return "unchanged";
    const neededBytes = error instanceof NoRoom ? error.neededBytes : undefined;
    wait.failure = failureAfter(wait.failure, { atMs: clock.monotonicMs(), neededBytes });
    return "failed";
  }

  #removeReplaced(): Promise<void> {
    this.#replacedBytes = 0;
    return this.#store.checkpoint();
  }
}

async function close({ writer }: GroupEntry, open: Segment): Promise<Outcome> {
  await writer.sealNewest();
  // The writer puts the seal off while a write is under way.
  return open.info.isSealed ? "closed" : "unchanged";
}

/** Whether a segment is an intact part of a log that is to be compressed. */
function isWanted(entry: GroupEntry, segment: Segment): boolean {
  return entry.log.compressionDelayMs !== undefined && isIntactSegment(entry, segment);
}
