/**
 * One Raft entry as it is stored and sent: a 40-byte header and a payload. The bytes are the same
 * on the wire between brokers, in the write-ahead log and in a segment.
 *
 * Invariants: `span` is 0 unless `kind` is "data" or "gap". The next frame's `baseOffset` is this
 * one's plus `span`. Only compaction changes a frame after it was appended.
 */
export interface Frame {
  readonly kind: FrameKind;
  readonly term: number;
  readonly index: number;
  /**
   * Offset of the first record for data; for other kinds the offset that the next record will get.
   */
  readonly baseOffset: number;
  /** Number of record offsets that the entry takes. */
  readonly span: number;
  readonly payload: Uint8Array;
  /** Size of header and payload. */
  readonly byteLength: number;
}

/**
 * data: a record batch; noop: the first entry of a new leader; config: a membership change;
 * command: input of a state machine; gap: entries that compaction has removed (`gap-frame.ts`), or
 * offsets that an import has passed; lost: an entry without records of which no copy was left, so
 * that only a saved state has its effect.
 */
export type FrameKind = "data" | "noop" | "config" | "command" | "gap" | "lost";

/** The fields that a frame is created from. */
export type FrameFields = Omit<Frame, "byteLength">;

/** Size of the frame header. */
export const FRAME_HEADER_BYTES = 40;
/** Largest payload of one frame. Larger than every allowed record batch and command. */
export const FRAME_PAYLOAD_BYTES_MAX = 256 * 1024 * 1024;

/**
 * A frame that keeps its encoded header, so that it is encoded once for the wire, the WAL and the
 * segment.
 */
export class LogFrame implements Frame {
  readonly kind: FrameKind;
  readonly term: number;
  readonly index: number;
  readonly baseOffset: number;
  readonly span: number;
  readonly payload: Uint8Array;
  readonly byteLength: number;
  /** The header, encoded for {@link headerGroup}. The codec sets it on first use. */
  header: Uint8Array | undefined;
  /** The group whose number seeds the header's checksum; −1 without a header. */
  headerGroup = -1;

  constructor(fields: FrameFields) {
    this.kind = fields.kind;
    this.term = fields.term;
    this.index = fields.index;
    this.baseOffset = fields.baseOffset;
    this.span = fields.span;
    this.payload = fields.payload;
    this.byteLength = FRAME_HEADER_BYTES + fields.payload.length;
    this.header = undefined;
  }
}
