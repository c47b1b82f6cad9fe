import type { ErasureCut } from "../../core/compaction/round-plan.ts";
import { parseSegmentFileName } from "../../core/file-names.ts";
import type { LogCleaner, RoundRequest } from "../compaction/log-cleaner.ts";
import type { GroupEntry } from "../groups/group-entry.ts";
import type { OpenStoreDependencies } from "../store-dependencies.ts";
import { syncRemovals } from "./sync-removals.ts";

/**
 * The steps of an erasure in one log: `seal`, `filter`, a purge of the store's write-ahead log, and
 * `confirm`. Only the last stores any progress, so after a crash all of them are repeated.
 */
export class LogEraser {
  readonly #entry: GroupEntry;
  readonly #store: OpenStoreDependencies;
  readonly #cleaner: LogCleaner;

  constructor(entry: GroupEntry, store: OpenStoreDependencies, cleaner: LogCleaner) {
    this.#entry = entry;
    this.#store = store;
    this.#cleaner = cleaner;
  }

  /** The marks below this offset need no further step. */
  get erasedOffset(): number {
    return this.#entry.log.erasedOffset;
  }

  /** The marks below this offset have been carried out in the segments. */
  get filteredOffset(): number {
    return this.#entry.state.filteredOffset;
  }

  /** Wall clock at the end of the last erasure or compaction; 0 before the first. */
  get cleanedMs(): number {
    return this.#entry.state.cleaning.cleanedMs;
  }

  /** Whether a repair may be about to bring records in from elsewhere, or the log is of no use. */
  get isDamaged(): boolean {
    const { state, damage } = this.#entry;
    return state.damage !== undefined || damage.damagedSegments.length > 0;
  }

  /** The end of the newest segment with a damaged range. No pass runs while there is one. */
  get damagedEndOffset(): number | undefined {
    return this.#entry.damage.damagedSegments.at(-1)?.info.nextOffset;
  }

  /**
   * Seals the active segment if it begins at or below an offset, or has entries of the cut.
   * Resolves with whether it did.
   */
  async seal(offset: number, cut?: ErasureCut): Promise<boolean> {
    const { writer, segments, isDropped } = this.#entry;
    if (isDropped) return false;
    await writer.flush();
    const newest = segments.list.at(-1);
    if (newest === undefined || newest.info.isSealed || newest.isEmpty) return false;
    if (newest.info.baseOffset > offset && newest.info.baseIndex > (cut?.index ?? 0)) return false;
    await writer.sealNewest();
    return true;
  }

  /** See {@link LogCleaner.erase}. */
  filter(request: RoundRequest, dueOffset: number, cut?: ErasureCut): Promise<boolean> {
    return this.#cleaner.erase(request, dueOffset, cut);
  }

  /**
   * Raises `erasedOffset`, which the next checkpoint stores. Call it after a purge of the write-ahead
   * log that began when `filteredOffset` had this value. Does nothing while a replaced file exists.
   */
  confirm(filteredOffset: number): Promise<void> {
    const { state, writer, rewrites, segments } = this.#entry;
    return rewrites.run(async () => {
      // Compression may have replaced a file since the purge, and only a checkpoint removes it.
      if (writer.canFreeSpace) await this.#store.checkpoint();
      if (this.#entry.isDropped || (await this.#hasReplacedFiles())) return;
      await syncRemovals(this.#store, segments.context.directory);
      // A repair may have lowered the offset since the purge began.
      const erasedOffset = Math.min(filteredOffset, state.filteredOffset);
      const cleanedMs = Math.floor(this.#store.settings.clock.wallMs());
      state.cleaning = { ...state.cleaning, erasedOffset, cleanedMs };
      writer.markForCheckpoint();
    });
  }

  /** Looks at the directory, because a checkpoint on a full disk leaves such files without an error. */
  async #hasReplacedFiles(): Promise<boolean> {
    const { segments, log } = this.#entry;
    const { fileSystem, directory } = segments.context;
    const names = await fileSystem.list(directory);
    const current = segments.list.filter(({ info }) => info.baseIndex >= log.firstIndex);
    const paths = new Set(current.map(({ path }) => path));
    return names.some(
      (name) => parseSegmentFileName(name)?.kind === "seg" && !paths.has(`${directory}/${name}`),
    );
  }
}
