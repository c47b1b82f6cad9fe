import { type BrokerId, type GroupNumber, shape, type Shaped } from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { ReplicaRegistry } from "../hosting/replica-registry.ts";
import type { LocalBroker } from "../local-broker.ts";

const TIMEOUT_MS = 3_000;

const rangeShape = shape.object({
  group: groupShape,
  /** The first offset of the partition. */
  startOffset: shape.integer(0),
  localStartOffset: shape.integer(0),
  endOffset: shape.integer(0),
});

/** The offsets that one replica has on its disk. */
export type LocalRange = Shaped<typeof rangeShape>;

/** Asks a broker, which may be this one. Its answer leaves out the replicas that do not run. */
export type AskLocalRanges = (
  broker: BrokerId,
  groups: readonly GroupNumber[],
) => Promise<ReadonlyMap<GroupNumber, LocalRange>>;

const LOCAL_RANGES = declareCall({
  method: "archive.local-ranges",
  callers: "members",
  request: jsonBody(shape.object({ groups: shape.list(groupShape) })),
  answer: jsonBody(shape.object({ ranges: shape.list(rangeShape) })),
});

/** Tells other brokers which offsets are on this disk, and returns the way to ask them. */
export function openLocalRanges(
  { brokerId, calls }: Pick<LocalBroker, "brokerId" | "calls">,
  replicas: Pick<ReplicaRegistry, "runningReplica">,
): AskLocalRanges {
  const rangeOf = (group: GroupNumber): readonly LocalRange[] => {
    const status = replicas.runningReplica(group)?.replica.service?.describe();
    if (status === undefined) return [];
    const { logStartOffset: startOffset, logEndOffset: endOffset, archive } = status;
    return [
      { group, startOffset, localStartOffset: archive?.localStartOffset ?? startOffset, endOffset },
    ];
  };
  LOCAL_RANGES.serve(calls, ({ groups }) => ({ ranges: groups.flatMap(rangeOf) }));
  return async (broker, groups) => {
    const ranges =
      broker === brokerId
        ? groups.flatMap(rangeOf)
        : (await LOCAL_RANGES.ask(calls, broker, { groups }, { timeoutMs: TIMEOUT_MS })).ranges;
    return new Map(ranges.map((range) => [range.group, range]));
  };
}

/** What is left of a partition without its store. `ranges` must not be empty. */
export function survivingOffsets(ranges: readonly LocalRange[]) {
  const startOffset = Math.max(...ranges.map((range) => range.startOffset));
  const latestStart = Math.max(...ranges.map((range) => range.localStartOffset));
  // A log that ends before its leader's begins is replaced when its replica catches up.
  const lasting = ranges.filter(({ endOffset }) => endOffset >= latestStart);
  const earliestStart = Math.min(latestStart, ...lasting.map((range) => range.localStartOffset));
  return {
    startOffset,
    firstKeptOffset: Math.max(startOffset, earliestStart),
    endOffset: Math.max(...ranges.map((range) => range.endOffset)),
  };
}
