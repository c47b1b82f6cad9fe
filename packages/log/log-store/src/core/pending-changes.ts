import type { Frame } from "./frame.ts";
import type { StoredMembership } from "./membership.ts";
import type { LogReset } from "./wal-records.ts";

/**
 * A change of a group's log that is not yet in its segments. `batch` is the WAL batch that makes it
 * durable.
 */
export type PendingChange =
  | { readonly type: "append"; readonly batch: number; readonly frames: readonly Frame[] }
  | {
      readonly type: "truncate";
      readonly batch: number;
      readonly from: number;
      readonly nextOffset: number;
    }
  | { readonly type: "membership"; readonly batch: number; readonly membership: StoredMembership }
  | { readonly type: "reset"; readonly batch: number; readonly reset: LogReset };

/** The combined effect of several changes on the segments, in the order reset, truncate, append. */
export interface NetChange {
  readonly reset: LogReset | undefined;
  readonly truncate: { readonly from: number; readonly nextOffset: number } | undefined;
  readonly frames: readonly Frame[];
  readonly membership?: StoredMembership | undefined;
  /** Bytes of all frames among the changes, including those that a later change removed. */
  readonly frameBytes: number;
  /** The number of those frames. */
  readonly frameCount: number;
}

/**
 * Combines changes into one, so that frames that were truncated before they were written are never
 * written.
 */
export function netChange(changes: readonly PendingChange[]): NetChange {
  let reset: LogReset | undefined;
  let truncate: { from: number; nextOffset: number } | undefined;
  let frames: Frame[] = [];
  let membership: StoredMembership | undefined;
  let frameBytes = 0;
  let frameCount = 0;
  for (const change of changes) {
    switch (change.type) {
      case "append":
        frameCount += change.frames.length;
        for (const frame of change.frames) {
          frameBytes += frame.byteLength;
          frames.push(frame);
        }
        break;
      case "truncate": {
        const first = frames[0]?.index ?? Number.POSITIVE_INFINITY;
        // A truncation removes the frames from index `from` on. If some collected frames stay, it
        // only shortens that list. Otherwise it may cut the segments too; the lowest cut wins.
        if (change.from <= first) {
          frames = [];
          // After a reset the segments hold no older frames, so there is nothing to cut.
          if (reset === undefined && change.from <= (truncate?.from ?? Number.POSITIVE_INFINITY)) {
            truncate = { from: change.from, nextOffset: change.nextOffset };
          }
        } else {
          frames.length = Math.min(frames.length, change.from - first);
        }
        break;
      }
      case "membership":
        membership = change.membership;
        break;
      case "reset":
        reset = change.reset;
        truncate = undefined;
        frames = [];
        break;
    }
  }
  return { reset, truncate, frames, membership, frameBytes, frameCount };
}
