import { assert, CodedError } from "@stratalog/base";
import type { Entry, StorageAppendMessage } from "raft-ts";
import { encodeConfChange } from "../core/entry-frames.ts";
import { frameIn, snapshotData } from "../core/entry-frames.ts";
import type { Frame, FrameCodec } from "../ports/frame.ts";
import type { LogView } from "../ports/log-storage.ts";

/** The log changes that a storage-append message asks for. */
export interface FramedAppend {
  readonly frames: readonly Frame[];
  readonly truncateFrom: number | undefined;
}

const NO_PAYLOAD = new Uint8Array(0);

/** A received entry contradicts the log: this replica must stop. */
export class DivergenceError extends Error {
  override readonly name = "DivergenceError";
}

/** A replica cannot pass a lost entry, because its state would lack that entry's effect. */
export function refuseLost({ kind, index }: Frame): void {
  if (kind !== "lost") return;
  const message =
    `entry ${index} was lost to damage, and this replica's state lacks its effect; ` +
    "the replica has to be replaced";
  throw new CodedError("STORAGE_DAMAGED", message);
}

/**
 * Gives each Raft entry of one group its frame: the form in which it is stored and sent. Proposals
 * and received entries already have one. Entries that the core makes itself (a new leader's no-op,
 * configuration changes) get theirs when they are first written.
 *
 * Every frame passes here on its way into the log. So this class checks that frames follow each
 * other without a gap in index and offset.
 */
export class EntryFramer {
  readonly #codec: FrameCodec;
  readonly #view: LogView;
  /** The frames made here, for entries that came without one. */
  readonly #ownFrames = new WeakMap<Entry, Frame>();

  constructor(codec: FrameCodec, view: LogView) {
    this.#codec = codec;
    this.#view = view;
  }

  /** The frames to write for a message of the Raft core. Throws DivergenceError or STORAGE_DAMAGED. */
  append(message: StorageAppendMessage): FramedAppend {
    const first = message.entries[0];
    if (first === undefined) return { frames: [], truncateFrom: undefined };
    const { lastIndex } = this.#view;
    const snapshot = message.snapshot;
    const isTruncating = snapshot === undefined && first.index <= lastIndex;
    let nextOffset =
      snapshot === undefined ? this.#offsetAt(first) : snapshotData(snapshot.data).nextOffset;
    const startIndex = snapshot === undefined ? lastIndex + 1 : snapshot.index + 1;
    assert(first.index <= startIndex, () => `entry ${first.index} leaves a gap after ${lastIndex}`);
    const frames: Frame[] = [];
    for (const entry of message.entries) {
      const frame = this.#frameFor(entry, nextOffset);
      refuseLost(frame);
      check(frame, entry, nextOffset);
      frames.push(frame);
      nextOffset = frame.baseOffset + frame.span;
    }
    return { frames, truncateFrom: isTruncating ? first.index : undefined };
  }

  /** The frame of an entry that was written before. */
  frameOf(entry: Entry): Frame {
    const frame = this.#find(entry);
    assert(frame !== undefined, () => `entry ${entry.index} has no frame`);
    return frame;
  }

  /**
   * The frames of entries to send. Undefined when one of them was replaced before it was written.
   * That happens when a leader is deposed right after its election, so no replica needs them.
   */
  framesOf(entries: readonly Entry[]): readonly Frame[] | undefined {
    const frames: Frame[] = [];
    for (const entry of entries) {
      const frame = this.#find(entry);
      if (frame === undefined) return undefined;
      frames.push(frame);
    }
    return frames;
  }

  #find(entry: Entry): Frame | undefined {
    const known = frameIn(entry) ?? this.#ownFrames.get(entry);
    if (known !== undefined) return known;
    const stored = this.#stored(entry.index);
    return stored?.term === entry.term ? stored : undefined;
  }

  #frameFor(entry: Entry, nextOffset: number | undefined): Frame {
    const known = frameIn(entry);
    if (known !== undefined) return known;
    assert(nextOffset !== undefined, () => `offset of entry ${entry.index} is not known`);
    const { index, term } = entry;
    const payload = entry.type === "normal" ? NO_PAYLOAD : encodeConfChange(entry.change);
    const kind = entry.type === "normal" ? "noop" : "config";
    const frame = this.#codec.create({
      kind,
      term,
      index,
      baseOffset: nextOffset,
      span: 0,
      payload,
    });
    this.#ownFrames.set(entry, frame);
    return frame;
  }

  /**
   * Offset at which `first` must begin. If the frame before it is not in memory, the offset in its
   * own frame is trusted. Undefined if it has no frame either.
   */
  #offsetAt(first: Entry): number | undefined {
    if (first.index === this.#view.lastIndex + 1) return this.#view.nextOffset;
    const before = this.#stored(first.index - 1);
    return before === undefined ? frameIn(first)?.baseOffset : before.baseOffset + before.span;
  }

  #stored(index: number): Frame | undefined {
    if (index < this.#view.firstIndex || index > this.#view.lastIndex) return undefined;
    const frames = this.#view.frames(index, index + 1, 1);
    return frames === "compacted" || frames === "pending" ? undefined : frames[0];
  }
}

function check(frame: Frame, entry: Entry, nextOffset: number | undefined): void {
  const { index, term, kind, span, baseOffset } = frame;
  if (index !== entry.index || term !== entry.term) {
    throw new DivergenceError(`frame ${index}/${term} in entry ${entry.index}/${entry.term}`);
  }
  if (nextOffset !== undefined && baseOffset !== nextOffset) {
    throw new DivergenceError(`frame ${index} begins at offset ${baseOffset}, not ${nextOffset}`);
  }
  // `span` is the number of offsets that a frame takes. Data frames take some, and gaps may.
  if (kind !== "gap" && (kind === "data") !== span > 0) {
    throw new DivergenceError(`frame ${index} of kind ${kind} takes ${span} offsets`);
  }
}
