// The calls that the receiver of a copy makes to a source. Bodies are JSON, except the answer of
// `copy.read`, which is the bytes of a segment.
import {
  CodedError,
  decodeJson,
  groupNumber,
  present,
  type Shape,
  type Shaped,
  shape,
} from "@stratalog/base";
import { parseMembership, type StoredMembership } from "@stratalog/log-store";
import { LOADS } from "./load-watch.ts";

/** Largest answer of `copy.read`. */
export const PIECE_BYTES_MAX = 4 * 1024 * 1024;

const count = shape.integer(0);
const group = shape.converted(count, groupNumber, "a group");
const range = { baseIndex: count, position: count, endPosition: count };
const membership: Shape<StoredMembership> = shape.converted(
  { read: parseMembership },
  (parsed) => present(parsed, "membership"),
  "a membership",
);

/** A call with JSON in both directions. */
export interface CopyCall<Request, Answer> {
  readonly method: string;
  readonly request: Shape<Request>;
  readonly answer: Shape<Answer>;
}

/** Which committed bytes the source has from an index on. */
export const OFFER = {
  method: "copy.offer",
  request: shape.object({ group, fromIndex: count }),
  answer: shape.object({
    origin: shape.object({ firstIndex: shape.integer(1), firstOffset: count, termBefore: count }),
    extents: shape.list(shape.object({ ...range, createdMs: count })),
    leftBytes: count,
    isLeader: shape.flag,
    load: shape.oneOf(LOADS),
  }),
};

/** A piece of an extent. */
export const READ = { method: "copy.read", request: shape.object({ group, ...range }) };

/** How the source's producers fare, and how large the partition is by now. */
export const LOAD = {
  method: "copy.load",
  request: shape.object({ group }),
  answer: shape.object({ load: shape.oneOf(LOADS), sizeBytes: count }),
};

/** What a replica whose log ends at an index must know beside its frames. */
export const STATE = {
  method: "copy.state",
  request: shape.object({ group, index: count, nextOffset: count }),
  answer: shape.object({
    logStartOffset: count,
    membership: shape.optional(membership),
    /** The partition's snapshot, as it is stored. */
    snapshot: shape.text,
  }),
};

/** A source's answer to `copy.offer`. */
export type SourceOffer = Shaped<typeof OFFER.answer>;

/** Decodes a request or an answer. Throws INVALID_REQUEST. */
export function decodeBody<T>(method: string, body: Uint8Array, of: Shape<T>): T {
  const decoding = decodeJson(body, of);
  if (decoding.ok) return decoding.value;
  throw new CodedError("INVALID_REQUEST", `a message of ${method} is invalid: ${decoding.reason}`);
}
