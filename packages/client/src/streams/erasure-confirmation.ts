import { CodedError } from "@stratalog/base";
import { forgetLeader } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { retryUntil } from "../connection/retry-until.ts";
import { publicResult } from "../core/public-result.ts";
import { partitionName } from "../core/topic-partition.ts";
import { writtenPlaces, type ReadGoal, type Written } from "../core/written.ts";
import type {
  ErasureDescription,
  ErasureObstacle,
  WrittenErasure,
} from "../admin/erasure-types.ts";
import { unerasedSnapshots } from "./erasure-gaps.ts";

const OFFSETS_PER_REQUEST = 1_000;

/** Marks of one partition. */
interface Query extends Omit<ReadGoal, "end"> {
  readonly offsets: number[];
}

/** Lets `waitsFor.join("\n")` and template strings show the reasons. */
const SHOWN_AS_MESSAGE = {
  toString: {
    value(this: ErasureObstacle): string {
      return this.message;
    },
  },
};

/** Asks the leader of each partition that has one of the marks. */
export async function describeErasure(
  cluster: Cluster,
  written: WrittenErasure,
  signal: AbortSignal | undefined,
): Promise<ErasureDescription> {
  const queries = queriesOf(written);
  const answers = await Promise.all(queries.map((one) => ask(cluster, one, signal)));
  const marks = queries.flatMap(({ topic, partition, offsets }) =>
    offsets.map((offset) => ({ topic, partition, offset })),
  );
  const unerased = (await unerasedSnapshots(cluster, marks, signal)).map(({ topic, mark }) => {
    const message =
      `${partitionName(mark)}: the erasure at offset ${mark.offset} has not reached the snapshots ` +
      `in ${topic}: erase the entity again, with the SDK or the command line`;
    const { partition } = mark;
    const wait = { kind: "snapshots", topic: mark.topic, partition, brokerId: undefined, message };
    return Object.defineProperties(wait as ErasureObstacle, SHOWN_AS_MESSAGE);
  });
  const all = [...answers.flat(), ...unerased];
  const waitsFor = [...new Map(all.map((wait) => [wait.message, wait])).values()];
  return publicResult({ isErased: waitsFor.length === 0, waitsFor });
}

function queriesOf(written: WrittenErasure): readonly Query[] {
  const queries: Query[] = [];
  const newest = new Map<string, Query>();
  // The cast is safe: `writtenPlaces` checks the form, and takes `marks` too.
  for (const { end, ...place } of writtenPlaces(written as Written, "marks")) {
    if (end === 0) throw nothingErased();
    const name = `${partitionName(place)} ${place.origin}`;
    let query = newest.get(name);
    if (query === undefined || query.offsets.length === OFFSETS_PER_REQUEST) {
      query = { ...place, offsets: [] };
      newest.set(name, query);
      queries.push(query);
    }
    query.offsets.push(end - 1);
  }
  if (queries.length === 0) throw nothingErased();
  return queries;
}

async function ask(
  cluster: Cluster,
  { origin = "/", ...query }: Query,
  signal: AbortSignal | undefined,
): Promise<readonly ErasureObstacle[]> {
  const { topic, partition } = query;
  const [clusterId = "", topicId = ""] = origin.split("/");
  const request = { ...query, clusterId, topicId };
  const leftMs = cluster.timeLeft();
  const retrying = { backoff: LEADER_BACKOFF, leftMs, signal };
  const { waitsFor } = await retryUntil(cluster, retrying, async () => {
    const leader = await cluster.leader(topic, partition, { leftMs, signal });
    try {
      const limits = { timeoutMs: Math.max(1, leftMs()), signal };
      const value = await leader.call("AdminService", "describeErasure", request, limits);
      return { ok: true, value };
    } catch (thrown) {
      cluster.scope.check(signal);
      const error = CodedError.from(thrown);
      if (!error.retriable) throw error;
      forgetLeader(cluster, query, error);
      return { ok: false, error };
    }
  });
  return waitsFor.map(({ kind, brokerId, message }) => {
    const wait = { kind, topic, partition, brokerId, message: `${topic}/${partition}: ${message}` };
    // The cast is safe: brokers send only these kinds.
    return Object.defineProperties(wait as ErasureObstacle, SHOWN_AS_MESSAGE);
  });
}

function nothingErased(): CodedError {
  const message =
    "describeErasure: pass the result of a delete with erase: true, or a list of them";
  return new CodedError("INVALID_REQUEST", message);
}
