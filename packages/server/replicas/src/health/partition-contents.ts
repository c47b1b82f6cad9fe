import type { PartitionContents } from "@stratalog/services";
import { PARTITION_ENDS, throwNotLeader } from "../archive/progress-calls.ts";
import type { LocalBroker } from "../local-broker.ts";
import { BOUNDS } from "./known-bounds.ts";

/** Uses two calls of feature level 10: only one tells who leads, and only the other the starts. */
export function partitionContents({ calls }: Pick<LocalBroker, "calls">): PartitionContents {
  return {
    async hasRecords(leader, groups, options) {
      const request = { groups, producerIds: [] };
      const { partitions } = await PARTITION_ENDS.ask(calls, leader, request, options);
      if (partitions.length < groups.length) throwNotLeader();
      // Below level 11 the starts are missing, so records that were deleted still count.
      const { starts } = await BOUNDS.ask(calls, leader, { groups }, options);
      return partitions.some(({ end }, at) => end.endOffset > (starts?.[at] ?? 0));
    },
  };
}
