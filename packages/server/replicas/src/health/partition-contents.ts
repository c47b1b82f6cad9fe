import { shape } from "@stratalog/base";
import { groupShape } from "@stratalog/metadata";
import { declareCall, jsonBody } from "@stratalog/raft-host";
import type { PartitionContents } from "@stratalog/services";
import { PARTITION_ENDS, throwNotLeader } from "../archive/progress-calls.ts";
import type { LocalBroker } from "../local-broker.ts";
import { BOUNDS } from "./known-bounds.ts";

/** The plain size of a broker's logs of some groups, added up. */
const SIZE = declareCall({
  method: "replicas.size",
  callers: "members",
  request: jsonBody(shape.object({ groups: shape.list(groupShape) })),
  answer: jsonBody(shape.object({ sizeBytes: shape.integer(0) })),
});

/** Answers other brokers' questions about the contents of partitions, and asks its own. */
export function partitionContents({
  calls,
  logs,
}: Pick<LocalBroker, "calls" | "logs">): PartitionContents {
  SIZE.serve(calls, ({ groups }) => {
    const sizes = groups.map((group) => logs.group(group)?.sizeBytes ?? throwNotLeader());
    return { sizeBytes: sizes.reduce((sum, bytes) => sum + bytes, 0) };
  });
  return {
    async sizeBytes(leader, groups, options) {
      return (await SIZE.ask(calls, leader, { groups }, options)).sizeBytes;
    },
    async startOffsets(leader, groups, options) {
      return (await BOUNDS.ask(calls, leader, { groups }, options)).starts;
    },
    // Uses two calls: only one tells who leads, and only the other the starts.
    async hasRecords(leader, groups, options) {
      const request = { groups, producerIds: [] };
      const { partitions } = await PARTITION_ENDS.ask(calls, leader, request, options);
      if (partitions.length < groups.length) throwNotLeader();
      const { starts } = await BOUNDS.ask(calls, leader, { groups }, options);
      return partitions.some(({ end }, at) => end.endOffset > (starts[at] ?? 0));
    },
  };
}
