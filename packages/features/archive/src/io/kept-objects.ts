import { agreedWallMs } from "@stratalog/base";
import { restorePointsPrefix, startOfRestorePoint } from "../core/restore-points.ts";
import {
  namedStartNote,
  parseStartNote,
  type StartNote,
  startNotesPrefix,
} from "../core/start-notes.ts";
import type { ArchiveContext } from "./archive-context.ts";

/** What a sweep leaves in the store. */
export interface KeptRange {
  /** The objects stay from this offset on. */
  readonly startOffset: number;
  /** The start notes stay from this name on. Without it, they all go. */
  readonly firstNote?: string;
}

/**
 * Keeps the objects of deleted records for the backup retention. It notes each new start of the
 * partition in the store, so a new leader needs no other state. Objects go when a note expires.
 */
export class KeptObjects {
  readonly #context: ArchiveContext;
  readonly #prefix: string;
  /** The note that this leader has written last, which saves a listing to the end. */
  #written: StartNote | undefined;
  /** The time of the note that expires next. */
  #oldestMs = Infinity;

  constructor(context: ArchiveContext) {
    this.#context = context;
    this.#prefix = startNotesPrefix(context.bucket.clusterId, context.stored.place);
  }

  get isOn(): boolean {
    const { bucket } = this.#context;
    const { isCompacted, hasErasure = false } = this.#context.settings();
    return bucket.backupRetentionMs !== 0 && !isCompacted && !hasErasure;
  }

  /** Whether a note has expired since the last update. */
  get isDue(): boolean {
    return this.#oldestMs < Infinity && this.#oldestMs <= this.#context.bucket.restorableSinceMs;
  }

  /** Notes the partition's start, and says what stays. Call it before old restore points go. */
  async update(startOffset: number): Promise<KeptRange | "everything"> {
    if (!this.isOn) {
      this.#oldestMs = Infinity;
      return { startOffset };
    }
    const { restorableSinceMs } = this.#context.bucket;
    const notes = await this.#oldestNotes(startOffset, restorableSinceMs);
    this.#oldestMs = Infinity;
    if (notes.length === 0) {
      notes.push(await this.#note(Math.min(startOffset, await this.#formerStart())));
    }
    if (notes.at(-1)?.startOffset !== startOffset) notes.push(await this.#note(startOffset));
    const at = notes.findLastIndex(({ notedMs }) => notedMs <= restorableSinceMs);
    this.#oldestMs = notes.slice(at + 1).reduce((ms, note) => Math.min(ms, note.notedMs), Infinity);
    const expired = notes[at];
    return expired ? { startOffset: expired.startOffset, firstNote: expired.name } : "everything";
  }

  /**
   * Lists the notes up to the first that has yet to expire. One from the future does not end the
   * list, or a clock that was years ahead would hold up all later deletions.
   */
  async #oldestNotes(startOffset: number, sinceMs: number): Promise<StartNote[]> {
    const { bucket, stored } = this.#context;
    const notes: StartNote[] = [];
    for await (const { name } of stored.names(this.#prefix)) {
      const note = parseStartNote(this.#prefix, name);
      // A deposed leader leaves out the later starts that its successor has noted.
      if (note === undefined || note.startOffset > startOffset) continue;
      notes.push(note);
      if (note.notedMs > sinceMs && note.notedMs <= bucket.options.clock.wallMs()) break;
    }
    return notes;
  }

  /** Where the partition began at the last sweep before objects were kept. */
  async #formerStart(): Promise<number> {
    const { bucket, stored, signal } = this.#context;
    const prefix = restorePointsPrefix(bucket.clusterId, stored.place);
    const [oldest] = await bucket.store.list(prefix, { limit: 1 }, signal);
    return (oldest && startOfRestorePoint(prefix, oldest.name)) ?? Infinity;
  }

  async #note(startOffset: number): Promise<StartNote> {
    if (this.#written?.startOffset === startOffset) return this.#written;
    const { bucket, signal } = this.#context;
    const { clock } = bucket.options;
    // With too early a time, a restore to just before the deletion would leave the records out.
    const nowMs = Math.ceil(Math.max(clock.wallMs(), agreedWallMs(clock)));
    const note = namedStartNote(this.#prefix, startOffset, nowMs);
    await bucket.put(note.name, [], signal);
    return (this.#written = note);
  }
}
