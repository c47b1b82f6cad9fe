import { laterRelease } from "@stratalog/base";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { decodeFrameHeader, nextFrameCandidate } from "../../core/frame-codec.ts";
import { FrameCursor } from "../../core/frame-cursor.ts";
import type { RunFinder } from "../../core/range-repair/run-finder.ts";
import type { BufferPool } from "../files/buffer-pool.ts";
import type { SalvageReader } from "./salvage-reader.ts";

/** A part of a segment that may be damaged anywhere. */
export interface SalvageScan {
  readonly reader: SalvageReader;
  readonly buffers: Pick<BufferPool, "lend">;
  readonly group: number;
  readonly position: number;
  readonly endPosition: number;
  /** Bytes to read at once. */
  readonly blockBytes: number;
  /** Decides whether the length of a frame with a damaged payload can be trusted. */
  readonly finder: Pick<RunFinder, "skip">;
}

/** The cursor moves on after the call. */
type Visitor = (frame: FrameCursor, position: number) => void;

/** Visits every frame whose checksums are right. That does not prove that it is in its place. */
export async function scanPastDamage(scan: SalvageScan, visit: Visitor): Promise<void> {
  const { reader, buffers, endPosition, blockBytes } = scan;
  let next = { position: scan.position, frameBytes: 0 };
  while (next.position + FRAME_HEADER_BYTES <= endPosition) {
    const { position, frameBytes } = next;
    const sizeBytes = Math.min(Math.max(blockBytes, frameBytes), endPosition - position);
    next = await buffers.lend(sizeBytes, async (block) =>
      visitBlock(scan, await reader.read(block, position), position, visit),
    );
  }
}

/** Returns where to go on, and the size of the frame there. */
function visitBlock(scan: SalvageScan, block: Uint8Array, start: number, visit: Visitor) {
  const { group, endPosition, finder } = scan;
  const cursor = new FrameCursor(group, block);
  let at = 0;
  while (at + FRAME_HEADER_BYTES <= block.length) {
    const refusal = cursor.moveTo(at);
    if (refusal === undefined) {
      visit(cursor, start + at);
      at += cursor.byteLength;
      continue;
    }
    if (refusal.reason === "later-release") {
      throw laterRelease(`the frame at byte ${start + at} of ${scan.reader.path}`);
    }
    const decoded = decodeFrameHeader(group, block, at);
    const frameBytes = decoded.ok ? FRAME_HEADER_BYTES + decoded.header.payloadBytes : 0;
    if (refusal.reason === "truncated" && start + at + frameBytes <= endPosition) {
      return { position: start + at, frameBytes };
    }
    // Unless the header is intact and in its place, the next frame may begin at any byte.
    const hasHeader = decoded.ok && refusal.reason !== "truncated";
    const isSkipped = hasHeader && finder.skip(decoded.header.index, start + at, frameBytes);
    at = isSkipped ? at + frameBytes : nextFrameCandidate(block, at + 1);
  }
  return { position: start + at, frameBytes: 0 };
}
