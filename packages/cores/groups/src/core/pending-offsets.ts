import type { GroupId } from "@stratalog/base";
import type { Group, GroupsState, OffsetsWriter, PendingOffsets } from "./group.ts";
import type { PartitionKey } from "./partition-key.ts";

// Of all offsets of a partition that get committed, the one that was sent last stays. So an offset
// displaces older pending ones when it is committed, and not before: its transaction may abort.

type Keys = Pick<ReadonlySet<PartitionKey>, "has">;

/** The partitions whose committed offset an open transaction may still change. */
export function pendingKeys(group: Group | undefined): ReadonlySet<PartitionKey> {
  return new Set(group?.pending.flatMap(({ offsets }) => [...offsets.keys()]));
}

/** The stored fields of a writer. */
export function writerFields({ producerId, epoch, number }: OffsetsWriter): OffsetsWriter {
  return number === undefined ? { producerId, epoch } : { producerId, epoch, number };
}

/** The transaction in which a producer has sent its pending offsets; undefined when it has none. */
export function pendingWriter(state: GroupsState, producerId: number): OffsetsWriter | undefined {
  const [groupId] = state.pendingWriters.get(producerId) ?? [];
  const group = groupId === undefined ? undefined : state.groups.get(groupId);
  return group?.pending.find((one) => one.producerId === producerId);
}

/** Adds pending offsets. They replace those of the same producer and partition. */
export function withPending(group: Group, added: PendingOffsets): Group {
  const earlier = group.pending.flatMap((one) =>
    one.producerId === added.producerId ? withoutKeys([one], added.offsets) : [one],
  );
  return { ...group, pending: [...earlier, added] };
}

/** Commits or drops the pending offsets of a producer. */
export function withPendingEnded(group: Group, producerId: number, isCommitted: boolean): Group {
  let { offsets } = group;
  let pending: PendingOffsets[] = [];
  for (const one of group.pending) {
    if (one.producerId !== producerId) pending.push(one);
    else if (isCommitted) {
      for (const [key, offset] of one.offsets) offsets = offsets.with(key, offset);
      pending = withoutKeys(pending, one.offsets);
    }
  }
  return { ...group, offsets, pending };
}

/** Removes the pending offsets of some partitions. */
export function withoutKeys(pending: readonly PendingOffsets[], keys: Keys): PendingOffsets[] {
  return pending.flatMap((one) => {
    const kept = [...one.offsets].filter(([key]) => !keys.has(key));
    if (kept.length === one.offsets.size) return [one];
    return kept.length === 0 ? [] : [{ ...one, offsets: new Map(kept) }];
  });
}

/** `pendingWriters` after a group has changed. */
export function writersAfter(
  writers: GroupsState["pendingWriters"],
  before: Group,
  after: Group,
): GroupsState["pendingWriters"] {
  if (before.pending === after.pending) return writers;
  const [old, now] = [producersOf(before), producersOf(after)];
  let changed = writers;
  for (const producerId of [...old, ...now]) {
    if (old.has(producerId) === now.has(producerId)) continue;
    const others = (writers.get(producerId) ?? []).filter((id) => id !== after.groupId);
    const ids: GroupId[] = now.has(producerId) ? [...others, after.groupId].toSorted() : others;
    changed = ids.length === 0 ? changed.without(producerId) : changed.with(producerId, ids);
  }
  return changed;
}

function producersOf({ pending }: Group): ReadonlySet<number> {
  return new Set(pending.map(({ producerId }) => producerId));
}
