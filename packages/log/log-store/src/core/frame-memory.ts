import type { SlabMemory } from "@stratalog/base";
import { type Frame, LogFrame } from "./frame.ts";

/** About what the objects of a cached frame take: itself, its payload's view, and list entries. */
export const FRAME_OBJECT_BYTES = 256;
/** Copying larger payloads would slow down bulk writes. */
const COPIED_BYTES_MAX = 4 * 1024;

/** What a frame in the tail cache counts against the budget. */
export function memoryBytesOf(frame: Frame): number {
  return frame.byteLength + FRAME_OBJECT_BYTES;
}

/**
 * The frame as the tail cache keeps it. A payload arrives as a view of a request, a peer's message
 * or a pooled buffer, and keeps all of that in memory. A small one is therefore copied.
 */
export function frameToCache(frame: Frame, slabs: SlabMemory): Frame {
  if (frame.payload.length > COPIED_BYTES_MAX) return frame;
  const { kind, term, index, baseOffset, span } = frame;
  const payload = slabs.take(frame.payload.length);
  payload.set(frame.payload);
  return new LogFrame({ kind, term, index, baseOffset, span, payload });
}
