import { CodedError, laterRelease } from "@stratalog/base";
import { FRAME_HEADER_BYTES, type Frame } from "./frame.ts";
import { decodeFrame, decodeFrameHeader, type FrameRefusal } from "./frame-codec.ts";

/** The frames that a piece completes, and why the stream ends after them, if it does. */
export interface StreamedFrames {
  readonly frames: readonly Frame[];
  readonly error?: CodedError;
}

/**
 * Cuts consecutive pieces of a segment into frames and verifies both checksums of each. Frames are
 * views of the pieces; only a frame that crosses the end of a piece is copied. Created by `LogCopy`.
 */
export class FrameStream {
  readonly #group: number;
  /** Used in turns, because one piece may end a frame and begin another. */
  readonly #memories: [Uint8Array, Uint8Array] = [new Uint8Array(0), new Uint8Array(0)];
  /** The frame that the last piece began. It has the size of a header until its size is known. */
  #begun: Uint8Array | undefined;
  #begunBytes = 0;

  constructor(group: number) {
    this.#group = group;
  }

  /** Takes the next piece. The frames are valid until the next call, which must not follow an error. */
  push(piece: Uint8Array): StreamedFrames {
    const frames: Frame[] = [];
    let position = 0;
    while (position < piece.length) {
      const begun = this.#begun;
      if (begun !== undefined) {
        const part = piece.subarray(position, position + begun.length - this.#begunBytes);
        begun.set(part, this.#begunBytes);
        this.#begunBytes += part.length;
        position += part.length;
        if (this.#begunBytes < begun.length) break;
        this.#begun = undefined;
      }
      const decoded = decodeFrame(this.#group, begun ?? piece, begun === undefined ? position : 0);
      if (decoded.ok) {
        frames.push(decoded.frame);
        if (begun === undefined) position = decoded.endPosition;
      } else if (decoded.reason === "truncated") {
        this.#begin(begun);
      } else {
        return { frames, error: this.#refusal(decoded) };
      }
    }
    return { frames };
  }

  /** Makes room for a header, or for the whole frame of a header that is complete. */
  #begin(header: Uint8Array = new Uint8Array(0)): void {
    const decoded = decodeFrameHeader(this.#group, header, 0);
    this.#begun = decoded.ok
      ? this.#nextMemory(FRAME_HEADER_BYTES + decoded.header.payloadBytes)
      : new Uint8Array(FRAME_HEADER_BYTES);
    this.#begun.set(header);
    this.#begunBytes = header.length;
  }

  #nextMemory(sizeBytes: number): Uint8Array {
    const memories = this.#memories;
    memories.reverse();
    if (memories[0].length < sizeBytes) memories[0] = new Uint8Array(sizeBytes);
    return memories[0].subarray(0, sizeBytes);
  }

  #refusal({ reason }: FrameRefusal): CodedError {
    const what = `a copied frame of group ${this.#group}`;
    if (reason === "later-release") return laterRelease(what);
    return new CodedError("CORRUPT_BATCH", `${what} is invalid: ${reason}`);
  }
}
