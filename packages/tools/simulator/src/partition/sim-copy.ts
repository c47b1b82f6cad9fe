import { CodedError, present, replicaIdentity } from "@stratalog/base";
import type { LogCopy, LogStore } from "@stratalog/log-store";
import type { GroupLog } from "@stratalog/log-store/testing";
import type { PartitionReplica } from "@stratalog/partition";
import { PARTITION_GROUP, snapshotKeyOf } from "./partition-names.ts";
import { simCall } from "./sim-call.ts";
import type { SimMachine } from "./sim-machine.ts";

const OFFERS_MAX = 6;
const PIECE_BYTES = 900;

/** A machine whose process offers its log and its state for a copy. */
type CopySource = SimMachine<{
  readonly replica: PartitionReplica | undefined;
  logFor(asker: number): GroupLog;
}>;

export interface SimCopyOptions {
  readonly member: SimMachine;
  readonly store: LogStore;
  readonly self: number;
  readonly sources: readonly CopySource[];
  /** The state may come from another source than the last segments. */
  readonly mixesSources: boolean;
}

/**
 * Copies segments for a new replica, a few pieces from each of several sources, while these compact
 * them. Whatever it does not get is left to Raft.
 */
export function simCopy(options: SimCopyOptions): Promise<void> {
  const { member, store, self, sources } = options;
  const { replicaEpoch } = replicaIdentity(self);
  const { random } = member.node;
  const descriptor = { group: PARTITION_GROUP, kind: "partition", replicaEpoch } as const;
  const anySource = (): CopySource => present(sources[random.below(sources.length)], "source");
  return store.copies.fill(descriptor, async (copy) => {
    for (let count = 0; count < OFFERS_MAX; count++) {
      const source = anySource();
      try {
        await pull(options, source, copy);
        if (copy.sizeBytes === 0 || random.below(2) > 0) continue;
        return await adopt(options, options.mixesSources ? anySource() : source, copy);
      } catch (error) {
        if (!CodedError.is(error) || copy.hasFailed) throw error;
      }
    }
  });
}

async function pull(
  { member, self }: SimCopyOptions,
  source: CopySource,
  copy: LogCopy,
): Promise<void> {
  const { origin, extents } = await simCall(member, source, (process) => {
    const log = process.logFor(self);
    const droppable = process.replica?.droppableOffset() ?? 0;
    return log.copySource.offer(copy.nextIndex, droppable > log.logStartOffset ? droppable : 0);
  });
  if (origin.firstIndex > copy.nextIndex) await copy.begin(origin);
  for (const extent of extents) {
    const sink = copy.receive(extent);
    for (let { position } = extent; position < extent.endPosition; position += PIECE_BYTES) {
      const endPosition = Math.min(extent.endPosition, position + PIECE_BYTES);
      const piece = await simCall(member, source, (process) =>
        process.logFor(self).copySource.read({ ...extent, position, endPosition }),
      );
      await sink(piece)(PIECE_BYTES);
      if (member.node.random.below(4) === 0) return;
    }
  }
}

async function adopt(
  { member, self }: SimCopyOptions,
  source: CopySource,
  copy: LogCopy,
): Promise<void> {
  const end = { index: copy.nextIndex - 1, nextOffset: copy.nextOffset };
  const adoption = await simCall(member, source, (process) => {
    const { logStartOffset, membership } = process.logFor(self);
    const value = process.replica?.snapshotAt(end);
    if (value === undefined) throw new CodedError("OFFSET_NOT_AVAILABLE", "not applied yet");
    const alongWith = [{ type: "put", key: snapshotKeyOf(self), value } as const];
    return { logStartOffset, alongWith, ...(membership && { membership }) };
  });
  await copy.adopt(adoption);
}
