import {
  assert,
  CONTROLLER_GROUP,
  type GroupNumber,
  isRepairableDamage,
  type Timers,
} from "@stratalog/base";
import type { Entry, InitialState, LogStorage, Snapshot, Want } from "raft-ts";
import { entryOf } from "../core/entry-frames.ts";
import type { Frame } from "../ports/frame.ts";
import type { LogView } from "../ports/log-storage.ts";
import type { Membership } from "../ports/membership.ts";

/**
 * For whom frames are fetched: for a follower, by its replica number, or to apply them here.
 */
export type FrameReader = number | "apply";

export interface LogAdapterOptions {
  readonly view: LogView;
  /** The membership that the replica starts with. */
  readonly membership: Membership;
  readonly snapshot: () => Snapshot | "pending";
}

/**
 * One group's log as the core reads it: the frames that the log view has in memory, and runs of
 * frames that were fetched from disk for the core. A fetched run stays until it was read to its end
 * or truncated. Each reader has at most one.
 */
export class LogAdapter implements LogStorage {
  readonly #options: LogAdapterOptions;
  readonly #view: LogView;
  readonly #fetched = new Map<FrameReader, readonly Frame[]>();
  #rewriteCount: number | undefined;
  #unreadableIndex = 0;

  constructor(options: LogAdapterOptions) {
    this.#options = options;
    this.#view = options.view;
  }

  initialState(): InitialState {
    const { term, vote, commit } = this.#view.hardState;
    const { firstIndex, lastIndex } = this.#view;
    // The commit index is stored without a sync of its own. So it may be below the log's start, or
    // above the end that survived a crash.
    const clamped = Math.min(Math.max(commit, firstIndex - 1), lastIndex);
    const { confState, index } = this.#options.membership;
    const configurationIndexes = this.#view.configIndexes.filter((each) => each > index);
    return { hardState: { term, vote, commit: clamped }, confState, configurationIndexes };
  }

  firstIndex(): number {
    return this.#view.firstIndex;
  }

  lastIndex(): number {
    return this.#view.lastIndex;
  }

  term(index: number): number | "compacted" | "unavailable" {
    return this.#view.term(index);
  }

  /** Entries [from, to). "pending" when they are not in memory and must be fetched first. */
  entries(from: number, to: number, maxBytes: number): readonly Entry[] | "compacted" | "pending" {
    const frames = this.#view.frames(from, to, maxBytes);
    if (frames === "compacted") return frames;
    if (frames !== "pending") return frames.map(entryOf);
    if (from <= this.#unreadableIndex) return "compacted";
    this.#dropRewritten();
    for (const [reader, run] of this.#fetched) {
      const found = cut(run, from, { to, maxBytes });
      if (found.length === 0) continue;
      // Fully read: drop the cached run. The Raft core fetches again when it needs it.
      if (found[found.length - 1] === run[run.length - 1]) this.#fetched.delete(reader);
      return found.map(entryOf);
    }
    return "pending";
  }

  snapshot(): Snapshot | "pending" {
    return this.#options.snapshot();
  }

  /** Makes the core send a snapshot to each follower that needs this applied entry. */
  markUnreadable(index: number): void {
    this.#unreadableIndex = Math.max(this.#unreadableIndex, index);
  }

  /** Keeps a fetched run for its reader and drops its previous one. */
  keep(reader: FrameReader, run: readonly Frame[]): void {
    this.#dropRewritten();
    if (run.length === 0) this.#fetched.delete(reader);
    else this.#fetched.set(reader, run);
  }

  /** Drops fetched runs with frames at `index` and above, which the log has replaced. */
  truncate(index: number): void {
    for (const [reader, run] of this.#fetched) {
      const last = run[run.length - 1];
      if (last === undefined || last.index >= index) this.#fetched.delete(reader);
    }
  }

  /** An old run could give a new replica a record whose tombstone is gone by now. */
  #dropRewritten(): void {
    if (this.#rewriteCount !== this.#view.rewriteCount) this.#fetched.clear();
    this.#rewriteCount = this.#view.rewriteCount;
  }
}

/** The frames [from, to) of a run, within `maxBytes`. The first frame may exceed that size. */
function cut(
  run: readonly Frame[],
  from: number,
  limit: { readonly to: number; readonly maxBytes: number },
): readonly Frame[] {
  const first = run[0];
  if (first === undefined || from < first.index) return [];
  const found: Frame[] = [];
  let bytes = 0;
  for (let i = from - first.index; i < run.length; i++) {
    const frame = run[i];
    if (frame === undefined || frame.index >= limit.to) break;
    assert(frame.index === first.index + i, "a fetched run has a gap");
    bytes += frame.byteLength;
    if (found.length > 0 && bytes > limit.maxBytes) break;
    found.push(frame);
  }
  return found;
}

/** One read from a group's log on disk. */
export interface LogFetch {
  readonly group: GroupNumber;
  readonly view: LogView;
  /** The range to read, and its reader (`want.for`). */
  readonly want: Want;
  readonly onFrames: (frames: readonly Frame[] | "compacted") => void;
  /** Called when the entries are in a hole of the log. Returns whether the replica can go on. */
  readonly onHole?: () => boolean;
  readonly onError: (error: unknown) => void;
}

/** The pause before entries that wait for their repair are read again. */
const DAMAGE_RETRY_MS = 1_000;

/**
 * Reads log entries from disk for slow followers and for apply, a few at a time over all groups.
 *
 * Invariant: each group and reader has at most one read, running or queued. So the queue is bounded
 * by groups times replicas.
 */
export class FetchQueue {
  readonly #countMax: number;
  readonly #timers: Pick<Timers, "after">;
  readonly #waiting = new Map<string, LogFetch>();
  readonly #underWay = new Map<string, LogFetch>();

  constructor(countMax: number, timers: Pick<Timers, "after">) {
    this.#timers = timers;
    this.#countMax = countMax;
  }

  /**
   * Adds a read. It replaces a queued read of the same reader, and is ignored while one is running.
   */
  add(request: LogFetch): void {
    const key = `${request.group} ${request.want.for}`;
    if (this.#underWay.has(key)) return;
    // No broker becomes ready before the metadata is read, so that waits for no partition.
    if (request.group === CONTROLLER_GROUP) return this.#start(key, request);
    this.#waiting.set(key, request);
    this.#startNext();
  }

  /** Forgets the reads of a group, so that a running one does not stand in for its next replica's. */
  drop(group: GroupNumber): void {
    for (const [key, request] of this.#waiting) {
      if (request.group === group) this.#waiting.delete(key);
    }
    for (const [key, request] of this.#underWay) {
      if (request.group === group) this.#underWay.delete(key);
    }
  }

  #startNext(): void {
    for (const [key, request] of this.#waiting) {
      if (this.#underWay.size >= this.#countMax) return;
      this.#waiting.delete(key);
      this.#start(key, request);
    }
  }

  #start(key: string, request: LogFetch): void {
    this.#underWay.set(key, request);
    const { from, to, maxBytes } = request.want;
    request.view.fetchFrames(from, to, maxBytes).then(
      (frames) => this.#finish(key, request, () => request.onFrames(frames)),
      (error: unknown) => this.#finish(key, request, () => this.#fail(request, error)),
    );
  }

  #fail(request: LogFetch, error: unknown): void {
    if (!isRepairableDamage(error) || request.onHole?.() === false) return request.onError(error);
    // Only a follower that lags needs such entries, so the group goes on. Without frames, the core
    // asks again.
    this.#timers.after(DAMAGE_RETRY_MS, () => request.onFrames([]));
  }

  #finish(key: string, request: LogFetch, deliver: () => void): void {
    if (this.#underWay.get(key) === request) this.#underWay.delete(key);
    deliver();
    this.#startNext();
  }
}
