import { CodedError, decodeJson, encodeJson, shape } from "@stratalog/base";
import type { Origin } from "../../core/origin.ts";

/** Header of a snapshot of a view: the state per key that `materialize` builds from a topic. */
export interface ViewHeader {
  readonly topicId: string;
  /** Releases before 0.6.0 compare only `topicId`, and save no origin. */
  readonly origin: Origin | undefined;
  /** Version of the fold: the application's function that builds the view's state from records. */
  readonly foldVersion: number;
  /** The checksum of the fold's source text. Releases before 0.12.0 save neither checksum. */
  readonly foldChecksum?: number | undefined;
  readonly statesChecksum?: number | undefined;
  /** Offset of the next record by partition number. */
  readonly positions: ReadonlyMap<number, number>;
  /** Whether the serde has changed a state, so that a resumed view might differ from a new one. */
  readonly isInexact: boolean;
  /** The states are exact after all for a reader that applies their links (json-links.ts). */
  readonly isExactWithLinks: boolean;
  /** The states are from a view that came after the name's first one, and may be another view. */
  readonly isInherited: boolean;
}

const LAYOUT_VERSION = 1;
const headerShape = shape.object({
  version: shape.integer(LAYOUT_VERSION, LAYOUT_VERSION),
  topicId: shape.text,
  origin: shape.optional(shape.text),
  foldVersion: shape.integer(0),
  foldChecksum: shape.optional(shape.integer(0)),
  statesChecksum: shape.optional(shape.integer()),
  positions: shape.list(shape.object({ partition: shape.integer(0), offset: shape.integer(0) })),
  isInexact: shape.optional(shape.flag),
  isExactWithLinks: shape.optional(shape.flag),
  isInherited: shape.optional(shape.flag),
});

/** Encodes a header. */
export function encodeViewHeader(header: ViewHeader): Uint8Array {
  const { topicId, origin, foldVersion, positions, isInexact, isExactWithLinks } = header;
  const list = [...positions].map(([partition, offset]) => ({ partition, offset }));
  return encodeJson({
    version: LAYOUT_VERSION,
    topicId,
    origin,
    foldVersion,
    foldChecksum: header.foldChecksum,
    statesChecksum: header.statesChecksum,
    positions: list,
    ...(isInexact && { isInexact }),
    ...(isExactWithLinks && { isExactWithLinks }),
    ...(header.isInherited && { isInherited: true }),
  });
}

/** Decodes a header. Throws STORAGE_DAMAGED. */
export function decodeViewHeader(bytes: Uint8Array, name: string): ViewHeader {
  const decoded = decodeJson(bytes, headerShape);
  if (!decoded.ok) {
    throw new CodedError(
      "STORAGE_DAMAGED",
      `the snapshot of view ${name} cannot be read (${decoded.reason}): ` +
        "clear the snapshot to rebuild the view",
      { details: { name } },
    );
  }
  const { topicId, origin, foldVersion, foldChecksum, statesChecksum, positions } = decoded.value;
  const { isInexact = false, isExactWithLinks = false, isInherited = false } = decoded.value;
  const byPartition = new Map(positions.map(({ partition, offset }) => [partition, offset]));
  const flags = { isInexact, isExactWithLinks, isInherited };
  const checksums = { foldChecksum, statesChecksum };
  return { topicId, origin, foldVersion, ...checksums, positions: byPartition, ...flags };
}

/**
 * A record's key as a key of the view. `asText` is the decoded key, or undefined when the bytes are
 * not UTF-8. Such a key becomes hex behind a NUL, which sets it apart from ordinary text.
 */
export function viewKeyOf(bytes: Uint8Array, asText: string | undefined): string {
  if (asText !== undefined) return asText;
  const hex = Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0"));
  return `\u0000${hex.join("")}`;
}
