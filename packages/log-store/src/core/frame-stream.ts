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
 * views of the pieces; only a frame that crosses the end of a piece is copied. Created by `LogCopy`.
 */
export class FrameStream {
  readonly #group: number;
  /** Memory of copied frames that were released. */
  readonly #free: ArrayBufferLike[] = [];
  /**
   * The incomplete frame at the end of the previous piece; header-sized until its size is known.
   */
  #begun: Uint8Array | undefined;
  #begunBytes = 0;

  constructor(group: number) {
    this.#group = group;
  }

  /** Takes the next piece. Results after an error mean nothing. */
  push(piece: Uint8Array): StreamedFrames {
    const frames: Frame[] = [];
    const used: ArrayBufferLike[] = [];
    const release = (): void => void this.#free.push(...used.splice(0));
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
        else used.push(begun.buffer);
      } else if (decoded.reason === "truncated") {
        this.#begin(begun);
      } else {
        return { frames, release, error: this.#refusal(decoded) };
      }
    }
    return { frames, release };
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
