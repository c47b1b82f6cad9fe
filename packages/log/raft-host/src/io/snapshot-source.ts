import type { Entry, LogStorage, Snapshot } from "raft-ts";
import { frameIn, snapshotAt } from "../core/entry-frames.ts";
import { membershipAfter } from "../core/membership-codec.ts";
import type { LogView } from "../ports/log-storage.ts";
import type { Membership } from "../ports/membership.ts";
import type { GroupListener } from "../ports/raft-group.ts";
import type { Delivery } from "./applier.ts";

export interface SnapshotSource {
  readonly view: LogView;
  readonly log: LogStorage;
  /** Applies the group's entries: a state machine, or a partition (a plain log). */
  readonly listener: GroupListener;
  /** How far committed frames (stored entries) have been delivered to the listener. */
  readonly delivery: Delivery;
  /** The newest membership that this replica has applied. */
  readonly membership: Membership;
  /** Fetches a frame that is not in memory. */
  readonly fetch: (index: number) => void;
}

/**
 * A snapshot for a follower whose next entries are no longer in the log. For a state machine it
 * holds the state as of the last delivered frame. For a plain log it marks this log's start, where
 * the follower begins. Both carry the newest membership: the follower may have joined after the
 * snapshot's index, and the core sends no snapshot to a replica that is no member in it. "pending":
 * a needed frame is not in memory yet; ask again later.
 */
export function createSnapshot(source: SnapshotSource): Snapshot | "pending" {
  const { view, listener, delivery } = source;
  const isPlainLog = listener.createSnapshot === undefined;
  const index = isPlainLog ? view.firstIndex - 1 : delivery.index;
  const nextOffset = isPlainLog ? firstOffset(source) : delivery.nextOffset;
  const [term, membership] = [view.term(index), membershipThrough(source, index)];
  if (typeof term !== "number" || membership === undefined || nextOffset === undefined) {
    return "pending";
  }
  const bytes =
    listener.createSnapshot?.() ?? listener.describeLogStart?.(nextOffset) ?? new Uint8Array(0);
  return snapshotAt(index, term, { bytes, nextOffset, membership });
}

/**
 * A membership with all changes up to `index`; undefined while it is being fetched. After a crash
 * the listener's state may be ahead of the applied membership.
 */
function membershipThrough(source: SnapshotSource, index: number): Membership | undefined {
  const configIndex = source.view.configIndexes.findLast((each) => each <= index) ?? 0;
  if (configIndex <= source.membership.index) return source.membership;
  const entry = entryAt(source, configIndex);
  return entry?.type === "conf-change" ? membershipAfter(entry) : undefined;
}

/** Offset at which the log begins; undefined while its first frame is being fetched. */
function firstOffset(source: SnapshotSource): number | undefined {
  const { firstIndex, lastIndex, nextOffset } = source.view;
  if (firstIndex > lastIndex) return nextOffset;
  const first = entryAt(source, firstIndex);
  return first === undefined ? undefined : frameIn(first)?.baseOffset;
}

function entryAt({ log, fetch }: SnapshotSource, index: number): Entry | undefined {
  const entries = log.entries(index, index + 1, 1);
  const entry = typeof entries === "string" ? undefined : entries[0];
  if (entry === undefined) fetch(index);
  return entry;
}
