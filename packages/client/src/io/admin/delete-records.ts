import { CodedError } from "@stratalog/base";
import { placeOf } from "../../core/options/option-kind.ts";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import { askLeaders, type LeaderQuestion } from "../ask-leaders.ts";
import type { Cluster } from "../cluster.ts";
import { listOffsets, offsetSpecOf } from "../list-offsets.ts";
import type { DeleteRecordsOptions, PartitionOffset } from "./admin-types.ts";

const END = placeOf(["latest"], ["offset", "timestamp"]);

/** Deletes a partition's records below the offset `before`; "latest" deletes all of them. */
interface Deletion extends LeaderQuestion {
  readonly before: number | "latest";
}

/** Deletes records at the partitions' leaders. */
export async function deleteRecords(
  cluster: Cluster,
  topic: string,
  options: DeleteRecordsOptions,
): Promise<readonly PartitionOffset[]> {
  const { before, signal } = options;
  if (!END.accepts(before)) {
    throw new CodedError("INVALID_REQUEST", `records are deleted before ${END.allowed}`);
  }
  const known = await cluster.topic(topic, signal);
  const partitions = options.partitions ?? known.leaders.map((_leader, index) => index);
  const deletions = await deletionsOf(cluster, { topic, partitions }, options);
  const left = await askLeaders(cluster, deletions, {
    signal,
    ask: async (connection, group, limits) => {
      const request = {
        deletions: group.map(({ before: end, ...place }) => {
          return end === "latest" ? { ...place, latest: {} } : { ...place, offset: end };
        }),
      };
      return (await connection.call("AdminService", "deleteRecords", request, limits)).answers;
    },
  });
  return left.map(({ partition, offset }) =>
    publicResult({ topic, partition, offset: toPublicOffset(offset) }),
  );
}

async function deletionsOf(
  cluster: Cluster,
  { topic, partitions }: { readonly topic: string; readonly partitions: readonly number[] },
  { before, signal }: DeleteRecordsOptions,
): Promise<readonly Deletion[]> {
  if (typeof before === "object" && "timestamp" in before) {
    const at = offsetSpecOf(before);
    const questions = partitions.map((partition) => ({ topic, partition, at }));
    const found = await listOffsets(cluster, questions, signal);
    return found.map(({ partition, offset }) => ({ topic, partition, before: offset }));
  }
  const end = before === "latest" ? before : fromPublicOffset(before.offset);
  return partitions.map((partition) => ({ topic, partition, before: end }));
}
