import { CodedError, laterRelease } from "@stratalog/base";
import { FRAME_HEADER_BYTES, type Frame } from "./frame.ts";
import { decodeFrame, decodeFrameHeader, type FrameRefusal } from "./frame-codec.ts";

/** The frames that a piece completes. `error` is set when an invalid frame follows them. */
export interface StreamedFrames {
  readonly frames: readonly Frame[];
  readonly error?: CodedError;
  /** Lets the stream reuse its memory. The frames must not be used afterwards. */
  readonly release: () => void;
}

/**
 * Cuts consecutive pieces of a segment into frames and verifies both checksums of each. Frames are
 * views of the pieces; only a frame that crosses the end of a piece is copied.
 */
export class FrameStream {
  readonly #group: number;
  /** Memory of copied frames that were released. */
  readonly #free: ArrayBufferLike[] = [];
  /**
   * Collects a frame that crosses the end of a piece. It first has room for the header alone, which
   * gives the frame's size.
   */
  #partial: Uint8Array | undefined;
  #filledBytes = 0;

  constructor(group: number) {
    this.#group = group;
  }

  /** Takes the next piece. The stream must not be used after it has returned an error. */
  push(piece: Uint8Array): StreamedFrames {
    const frames: Frame[] = [];
    const used: ArrayBufferLike[] = [];
    const release = (): void => void this.#free.push(...used.splice(0));
    let position = 0;
    while (position < piece.length) {
      const begun = this.#partial;
      if (begun !== undefined) {
        const part = piece.subarray(position, position + begun.length - this.#filledBytes);
        begun.set(part, this.#filledBytes);
        this.#filledBytes += part.length;
        position += part.length;
        if (this.#filledBytes < begun.length) break;
        this.#partial = undefined;
      }
      const decoded = decodeFrame(this.#group, begun ?? piece, begun === undefined ? position : 0);
      if (decoded.ok) {
        frames.push(decoded.frame);
        if (begun === undefined) position = decoded.endPosition;
        else used.push(begun.buffer);
      } else if (decoded.reason === "truncated") {
        // Either the piece ends inside a frame, or `begun` is a header that lacks its payload.
        this.#startPartial(begun);
      } else {
        return { frames, release, error: this.#refusal(decoded) };
      }
    }
    return { frames, release };
  }

  /** Makes room for a header, or for the whole frame of a header that is complete. */
  #startPartial(header: Uint8Array = new Uint8Array(0)): void {
    const decoded = decodeFrameHeader(this.#group, header, 0);
    this.#partial = decoded.ok
      ? this.#nextMemory(FRAME_HEADER_BYTES + decoded.header.payloadBytes)
      : new Uint8Array(FRAME_HEADER_BYTES);
    this.#partial.set(header);
    this.#filledBytes = header.length;
  }

  #nextMemory(sizeBytes: number): Uint8Array {
    const free = this.#free.pop();
    const fits = free !== undefined && free.byteLength >= sizeBytes;
    return fits ? new Uint8Array(free, 0, sizeBytes) : new Uint8Array(sizeBytes);
  }

  #refusal({ reason }: FrameRefusal): CodedError {
    const what = `a copied frame of group ${this.#group}`;
    if (reason === "later-release") return laterRelease(what);
    return new CodedError("CORRUPT_BATCH", `${what} is invalid: ${reason}`);
  }
}
