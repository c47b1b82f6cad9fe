import type { Admin, OffsetLookup, PartitionOffset } from "@stratalog/client";
import type { TopicPosition } from "./topic-position.ts";

/**
 * Where a position lies in each partition of a topic, at this moment. An offset outside of a
 * partition is clamped to its start or end, because partitions have different ranges.
 */
export async function offsetsAt(
  admin: Pick<Admin, "listOffsets">,
  topic: string,
  start: TopicPosition,
  signal: AbortSignal,
): Promise<readonly PartitionOffset[]> {
  const ask = (at: OffsetLookup["at"]): Promise<readonly PartitionOffset[]> =>
    admin.listOffsets({ topic, at }, { signal });
  switch (start.kind) {
    case "earliest":
    case "latest":
      return ask(start.kind);
    case "time":
      return ask({ timestamp: start.timestampMs });
    case "offset":
    case "last": {
      const starts = await ask("earliest");
      const first = new Map(starts.map(({ partition, offset }) => [partition, offset]));
      const ends = await ask("latest");
      return ends.map((end) => {
        const wanted = start.kind === "offset" ? start.offset : end.offset - start.count;
        const least = first.get(end.partition) ?? 0n;
        if (wanted > end.offset) return end;
        return { ...end, offset: wanted > least ? wanted : least };
      });
    }
  }
}
