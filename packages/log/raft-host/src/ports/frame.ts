/**
 * One Raft entry as it is stored and sent.
 *
 * Invariants: `span` is 0 unless `kind` is "data"; the next frame's `baseOffset` is this one's plus
 * `span`; the bytes never change after the frame was appended.
 */
export interface Frame {
  readonly kind: FrameKind;
  readonly term: number;
  readonly index: number;
  /** Data: offset of the first record. Other kinds: offset that the next record will take. */
  readonly baseOffset: number;
  /** Number of record offsets that the entry takes. */
  readonly span: number;
  readonly payload: Uint8Array;
  /** Header and payload together. */
  readonly byteLength: number;
}

/**
 * data: a record batch; noop: the first entry of a new leader; config: a membership change;
 * command: a command of a state machine; gap: a committed batch or command that compaction has
 * removed, which still takes its offsets; lost: an entry of which no copy was left, so that only
 * a saved state has its effect.
 */
export type FrameKind = "data" | "noop" | "config" | "command" | "gap" | "lost";

/** Encodes and decodes frames. log-store implements it. */
export interface FrameCodec {
  create(fields: {
    readonly kind: FrameKind;
    readonly term: number;
    readonly index: number;
    readonly baseOffset: number;
    readonly span: number;
    readonly payload: Uint8Array;
  }): Frame;
  /**
   * Header and payload for a vectored write, without a copy of the payload. The header is made once
   * per frame.
   */
  encode(group: number, frame: Frame): readonly [header: Uint8Array, payload: Uint8Array];
  /**
   * Reads the frame at `position`; its payload is a view of `bytes`. Verifies the checksums of the
   * payload and of the header, which is seeded with the group. Never throws and never reads past
   * the end.
   */
  decode(group: number, bytes: Uint8Array, position: number): FrameDecoding;
}

export type FrameDecoding =
  | { readonly ok: true; readonly frame: Frame; readonly endPosition: number }
  | {
      readonly ok: false;
      readonly reason: "truncated" | "bad-magic" | "bad-checksum" | "bad-length" | "later-release";
    };
