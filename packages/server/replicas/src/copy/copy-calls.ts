// The calls that the receiver of a copy makes to a source. Bodies are JSON, except the answer of
// `copy.read`, which is the bytes of a segment.
import {
  type GroupNumber,
  groupNumber,
  present,
  type Shape,
  shape,
  type Shaped,
} from "@stratalog/base";
import { parseMembership, type StoredMembership } from "@stratalog/log-store";
import { declareCall, jsonBody, RAW_BODY } from "@stratalog/raft-host";
import { LOADS } from "./load-watch.ts";

/** Largest answer of `copy.read`. */
export const PIECE_BYTES_MAX = 4 * 1024 * 1024;

const count = shape.integer(0);
const group = shape.converted(count, groupNumber, "a group");
/** The replica that is being filled, on the calling broker. */
const asker = { group, replicaEpoch: count };
/** Bytes [position, endPosition) of the segment file whose first entry has `baseIndex`. */
const range = {
  baseIndex: count,
  generation: shape.optional(count),
  /** The positions are those of a compressed file. */
  isCompressed: shape.optional(shape.flag),
  position: count,
  endPosition: count,
};
const membership: Shape<StoredMembership> = shape.converted(
  { read: parseMembership },
  (parsed) => present(parsed, "membership"),
  "a membership",
);

export interface AskingReplica {
  readonly group: GroupNumber;
  readonly replicaEpoch: number;
}

const offerShape = shape.object({
  origin: shape.object({ firstIndex: shape.integer(1), firstOffset: count, termBefore: count }),
  extents: shape.list(shape.object({ ...range, createdMs: count })),
  leftBytes: count,
  isShortened: shape.optional(shape.flag),
  tombstonesRemovedBelow: count,
  isLeader: shape.flag,
  load: shape.oneOf(LOADS),
});

/**
 * Asks for the source's committed entries from `fromIndex` on. The answer lists them as extents:
 * byte ranges of segment files. `origin` is where the source's log begins. `leftBytes` counts all
 * that remains to copy, which may be more than the listed extents. With `asFrames` the first extent
 * is not a compressed file.
 */
export const OFFER = declareCall({
  method: "copy.offer",
  callers: "members",
  request: jsonBody(
    shape.object({ ...asker, fromIndex: count, asFrames: shape.optional(shape.flag) }),
  ),
  answer: jsonBody(offerShape),
});

/** Reads a piece of an offered extent. */
export const READ = declareCall({
  method: "copy.read",
  callers: "members",
  request: jsonBody(shape.object({ ...asker, ...range })),
  answer: RAW_BODY,
  // A connection of its own, so that large answers do not delay Raft's messages.
  answerLane: "copy",
});

/** Asks how busy the source broker is, and for the partition's current size. */
export const LOAD = declareCall({
  method: "copy.load",
  callers: "members",
  request: jsonBody(shape.object({ ...asker })),
  answer: jsonBody(shape.object({ load: shape.oneOf(LOADS), sizeBytes: count })),
});

/** Asks for the state that a replica needs besides its copied entries, which end at `index`. */
export const STATE = declareCall({
  method: "copy.state",
  callers: "members",
  request: jsonBody(shape.object({ ...asker, index: count, nextOffset: count })),
  answer: jsonBody(
    shape.object({
      logStartOffset: count,
      membership: shape.optional(membership),
      /** The partition's snapshot, as it is stored. */
      snapshot: shape.text,
    }),
  ),
});

/** A source's answer to `copy.offer`. */
export type SourceOffer = Shaped<typeof offerShape>;
