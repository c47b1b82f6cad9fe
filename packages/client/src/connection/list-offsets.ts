import { CodedError } from "@stratalog/base";
import { placeOf } from "../core/options/option-kind.ts";
import { fromPublicTime } from "../core/public-time.ts";
import { askLeaders, type FoundOffset, type LeaderQuery } from "./ask-leaders.ts";
import type { Cluster } from "./cluster.ts";

/** Which offset of a partition to look up. */
export type OffsetSpec =
  | "earliest"
  | "latest"
  | "stable"
  | { readonly timestampMs: number; readonly missesNone?: boolean };

/** Checks and converts a position that the application passed. Throws INVALID_REQUEST. */
export function offsetSpecOf(
  place: "earliest" | "latest" | { readonly timestamp: unknown },
): OffsetSpec {
  if (place === "earliest" || place === "latest") return place;
  if (!PLACE.accepts(place)) {
    throw new CodedError("INVALID_REQUEST", `the position to look up must be ${PLACE.allowed}`);
  }
  return { timestampMs: Math.ceil(fromPublicTime(place.timestamp, "timestamp")) };
}

/** One offset to look up. */
export interface OffsetLookUp extends LeaderQuery {
  readonly at: OffsetSpec;
}

const PLACE = placeOf(["earliest", "latest"], ["timestamp"]);

/**
 * Looks offsets up at the partitions' leaders, within the client's request timeout. The results are
 * in the order of the queries.
 */
export async function listOffsets(
  cluster: Cluster,
  leaderQueries: readonly OffsetLookUp[],
  signal?: AbortSignal,
): Promise<readonly FoundOffset[]> {
  return await askLeaders(cluster, leaderQueries, {
    signal,
    ask: async (connection, group, limits) => {
      const queries = group.map(({ topic, partition, at }) => {
        if (at === "earliest") return { topic, partition, earliest: {} };
        // The answer for "latest" has the stable offset too.
        if (at === "latest" || at === "stable") return { topic, partition, latest: {} };
        return { topic, partition, ...at };
      });
      const { answers } = await connection.call("FetchService", "listOffsets", { queries }, limits);
      return answers.map((answer, index) =>
        group[index]?.at === "stable"
          ? { ...answer, offset: answer.stableOffset ?? answer.offset }
          : answer,
      );
    },
  });
}
