import { assert, ByteReader, ByteWriter } from "@stratalog/base";
import type {
  ConfChange,
  ConfChangeEntry,
  ConfChangeKind,
  ConfChangeStep,
  ConfChangeTransition,
  Entry,
  EntryData,
  Snapshot,
} from "raft-ts";
import type { Frame } from "../ports/frame.ts";
import type { Membership } from "../ports/membership.ts";
import { laterMessage, MalformedMessageError } from "./malformed-message.ts";
import { membershipAfter } from "./membership-codec.ts";

/**
 * A configuration entry with its frame: the form in which an entry is stored and sent. The Raft
 * core passes entries on unchanged, so the extra field survives.
 */
interface FramedConfChange extends ConfChangeEntry {
  readonly frame: Frame;
}

/**
 * The entry of a stored or received frame. Throws MalformedMessageError when a configuration does
 * not parse.
 */
export function entryOf(frame: Frame): Entry {
  const { index, term } = frame;
  if (frame.kind !== "config") return { type: "normal", index, term, data: frame };
  const change = decodeConfChange(frame.payload);
  if (change === "later") throw laterMessage(`the configuration at index ${index}`);
  if (change === undefined) throw new MalformedMessageError(`configuration at index ${index}`);
  const entry: FramedConfChange = { type: "conf-change", index, term, change, frame };
  // A malformed membership is refused here, before it enters a log.
  membershipAfter(entry);
  return entry;
}

/**
 * The frame inside an entry. Undefined for entries that this replica's own core appended: a new
 * leader's no-op, and configuration changes.
 */
export function frameIn(entry: Entry): Frame | undefined {
  if (entry.type === "conf-change") return isFramed(entry) ? entry.frame : undefined;
  if (entry.data === undefined) return undefined;
  assert(isFrame(entry.data), () => `entry ${entry.index} carries something else than a frame`);
  return entry.data;
}

function isFramed(entry: ConfChangeEntry): entry is FramedConfChange {
  return "frame" in entry;
}

function isFrame(data: EntryData): data is Frame {
  return "payload" in data && "baseOffset" in data;
}

/** What a snapshot consists of besides its position in the log. */
export interface SnapshotContent {
  readonly bytes: Uint8Array;
  /** Offset that the first record above the snapshot takes. */
  readonly nextOffset: number;
  /** Reflects every membership change up to the snapshot's index, and possibly later changes. */
  readonly membership: Membership;
}

/** The content of a snapshot while the Raft core holds it. */
class SnapshotData implements EntryData {
  readonly content: SnapshotContent;

  constructor(content: SnapshotContent) {
    this.content = content;
  }

  get byteLength(): number {
    return this.content.bytes.byteLength;
  }
}

/** A snapshot as the core takes it. */
export function snapshotAt(index: number, term: number, content: SnapshotContent): Snapshot {
  return { index, term, confState: content.membership.confState, data: new SnapshotData(content) };
}

/** The content of a snapshot that `snapshotAt` made. */
export function snapshotData(data: EntryData | undefined): SnapshotContent {
  assert(data instanceof SnapshotData, "a snapshot carries something else than snapshot data");
  return data.content;
}

/**
 * The payload of a configuration frame holds, in order: this version, the transition, the number of
 * steps, each step's kind and replica, and the context with its length (0 for none).
 */

const VERSION = 1;
// The positions in these lists are stored: append only.
const KINDS: readonly ConfChangeKind[] = ["add-voter", "add-learner", "remove", "update"];
const TRANSITIONS: readonly ConfChangeTransition[] = ["auto", "joint-implicit", "joint-explicit"];

/** The payload of a configuration frame. */
export function encodeConfChange(change: ConfChange): Uint8Array {
  const writer = new ByteWriter(64);
  writer.uint8(VERSION).uint8(TRANSITIONS.indexOf(change.transition));
  writer.varint(change.changes.length);
  for (const step of change.changes) {
    writer.uint8(KINDS.indexOf(step.kind)).varint(step.replica);
  }
  return writer.block(change.context ?? new Uint8Array(0)).finish();
}

/**
 * Decodes the payload of a configuration frame. "later" when a later release wrote it, undefined
 * when the bytes are malformed.
 */
export function decodeConfChange(payload: Uint8Array): ConfChange | "later" | undefined {
  const reader = new ByteReader(payload);
  const version = reader.uint8();
  if (version > VERSION) return "later";
  const transition = TRANSITIONS[reader.uint8()];
  const count = reader.varint();
  if (!reader.ok || version !== VERSION || transition === undefined) return undefined;
  if (count > reader.remaining) return undefined;
  const changes: ConfChangeStep[] = [];
  for (let i = 0; i < count; i++) {
    const kind = KINDS[reader.uint8()];
    const replica = reader.varint();
    if (kind === undefined) return undefined;
    changes.push({ kind, replica });
  }
  const context = reader.block();
  if (!reader.ok || reader.remaining > 0) return undefined;
  return context.length === 0 ? { transition, changes } : { transition, changes, context };
}
