import { expect, it } from "vitest";
import { patchLeaderEpoch } from "@stratalog/record-batch";
import { sourceBatch } from "../testing/source-batches.ts";
import { readRound } from "./read-round.ts";

function readOf(topic: string, partition = 0) {
  const offsets = { offset: 0, lastEpoch: -1, startOffset: 0, stableOffset: 0 };
  const place = { topic, partition, sourceTopic: { name: topic } };
  return { ...place, ...offsets, endOffset: Number.POSITIVE_INFINITY, take: async () => {} };
}

/** One leader, whose answer for each partition of a fetch is `serve`'s. A round has three fetches. */
function sessionOf(serve: (wanted, label: string) => object) {
  let fetchCount = 0;
  const empty = { errorCode: 0, logStartOffset: 0, divergingEpoch: { endOffset: -1 } };
  const call = async (_leaderId, _api, { topics }) => {
    const responses = topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map((wanted) => {
        const served = serve({ ...wanted, fetchCount }, `${topic}/${wanted.partition}`);
        const place = { partitionIndex: wanted.partition, lastStableOffset: 99, records: null };
        return { ...empty, ...place, ...served };
      }),
    }));
    fetchCount++;
    return { errorCode: 0, throttleTimeMs: 0, responses };
  };
  return {
    source: { call },
    options: { roundMs: 3 },
    time: { clock: { monotonicMs: () => fetchCount } },
    retrier: { retry: (action) => action() },
    refresh: async () => {},
    current: ({ name: topic }) => ({
      partitions: [0, 1].map((partition) => ({ topic, topicId: topic, partition, leaderId: 1 })),
    }),
  };
}

it("a large batch gets the front of a fetch, also behind an idle partition of a busy topic", async () => {
  let takenIn = -1;
  const session = sessionOf(({ fetchOffset, fetchCount }, label) => {
    if (label === "busy/0") return { lastStableOffset: 0 };
    if (label === "large/0" && takenIn === fetchCount) return {};
    takenIn = fetchCount;
    return { records: sourceBatch(fetchOffset, ["k=v"]) };
  });
  const large = readOf("large");
  await readRound(session, () => [readOf("busy", 0), readOf("busy", 1), large]);
  expect(large.offset).toBeGreaterThan(0);
});

it("a source that has replaced what was read ends the import, though it is long enough again", async () => {
  const session = sessionOf(({ fetchOffset, lastFetchedEpoch }) => {
    if (lastFetchedEpoch === 7) return { divergingEpoch: { endOffset: 1 } };
    const records = sourceBatch(fetchOffset, ["a=1", "b=1"]);
    patchLeaderEpoch(records, 0, fetchOffset === 0 ? 7 : 8);
    return { records };
  });
  await expect(readRound(session, () => [readOf("t")])).rejects.toThrow(
    "t/0 has changed from offset 1 on in the source",
  );
});

it("names no epoch for an offset that it has skipped to", async () => {
  const named: number[] = [];
  const session = sessionOf(({ lastFetchedEpoch }) => {
    named.push(lastFetchedEpoch);
    return { logStartOffset: 5, lastStableOffset: 5 };
  });
  await readRound(session, () => [{ ...readOf("t"), offset: 2, lastEpoch: 7, startOffset: 5 }]);
  expect(named).toEqual([-1, -1, -1]);
});
