import { describe, expect, it } from "vitest";
import { KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { patchLeaderEpoch } from "@stratalog/record-batch";
import { parseEmptyEnd } from "../core/empty-end.ts";
import { sourceBatch } from "../testing/source-batches.ts";
import { isUnfinished, readRound } from "./read-round.ts";
import { Retrier } from "./retrier.ts";

function readOf(topic: string, partition = 0) {
  const offsets = { offset: 0, lastEpoch: -1, startOffset: 0, stableOffset: 0 };
  const place = { topic, partition, sourceTopic: { name: topic } };
  return { ...place, ...offsets, endOffset: Number.POSITIVE_INFINITY, take: async () => {} };
}

/**
 * One leader, whose answer for each partition of a fetch is `serve`'s. Only fetches take time: a
 * round has three, and the import gives up after ten without progress.
 */
function sessionOf(serve: (wanted, label: string) => object, ...emptyEnds: string[]) {
  let fetchCount = 0;
  const empty = { errorCode: 0, logStartOffset: 0, divergingEpoch: { endOffset: -1 } };
  const call = async (_leaderId, _api, { topics, maxWaitMs }) => {
    const responses = topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map((wanted) => {
        const served = serve({ ...wanted, fetchCount, maxWaitMs }, `${topic}/${wanted.partition}`);
        const place = { partitionIndex: wanted.partition, lastStableOffset: 99, records: null };
        return { ...empty, ...place, ...served };
      }),
    }));
    fetchCount++;
    return { errorCode: 0, throttleTimeMs: 0, responses };
  };
  const after = (_delayMs: number, callback: () => void) => {
    const immediate = setImmediate(callback);
    return { cancel: () => clearImmediate(immediate) };
  };
  const time = { clock: { monotonicMs: () => fetchCount * 1_000 }, timers: { after } };
  const notes: string[] = [];
  const note = (text: string) => notes.push(text);
  return {
    source: { call },
    options: { roundMs: 3_000, note, emptyEnds: emptyEnds.map(parseEmptyEnd) },
    time,
    notes,
    paceRounds: new Retrier({ time, note, retryTimeoutMs: 10_000 }).pacer(),
    isCompacted: async ({ name }) => name === "compacted",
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

const recordAt = (offset: number) => ({ records: sourceBatch(offset, ["k=v"]) });

/** Reads topics of 99 offsets, and returns how many batches each got. */
async function readAll(session, ...topics: string[]): Promise<number[]> {
  const counts = topics.map(() => 0);
  const reads = topics.map((topic, at) => {
    const take = async ({ batches }) => void (counts[at] += batches.length);
    return { ...readOf(topic), endOffset: 99, take };
  });
  while (reads.some(isUnfinished)) await readRound(session, () => reads);
  return counts;
}

describe("an import that advances", () => {
  it.each([
    ["is empty", {}],
    ["is an error", { errorCode: KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER }],
  ])("goes on when every other response %s", async (_, failure) => {
    const session = sessionOf(({ fetchOffset, fetchCount }) =>
      fetchCount % 2 === 1 ? failure : recordAt(fetchOffset),
    );
    expect(await readAll(session, "t")).toEqual([99]);
  });

  it("reports a partition that keeps failing, and waits for it", async () => {
    const session = sessionOf(({ fetchOffset, fetchCount }, label) =>
      label === "down/0" && fetchCount < 90
        ? { errorCode: KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER }
        : recordAt(fetchOffset),
    );
    expect(await readAll(session, "down", "up")).toEqual([99, 99]);
    expect(session.notes[0]).toContain("to read down/0");
  });

  it("gives a slow source more time for a fetch", async () => {
    const session = sessionOf(({ fetchOffset, maxWaitMs }) =>
      maxWaitMs < 1_000 ? {} : recordAt(fetchOffset),
    );
    expect(await readAll(session, "t")).toEqual([99]);
  });

  it("gets past a slow partition when the source serves only the first of a fetch", async () => {
    let servedIn = -1;
    const session = sessionOf(({ fetchOffset, fetchCount }, label) => {
      if (servedIn === fetchCount) return {};
      servedIn = fetchCount;
      return label === "slow/0" && fetchCount < 90 ? {} : recordAt(fetchOffset);
    });
    expect(await readAll(session, "slow", "quick")).toEqual([99, 99]);
  });
});

describe("offsets for which the source sends nothing", () => {
  const upTo97 = ({ fetchOffset }) => (fetchOffset < 97 ? recordAt(fetchOffset) : {});

  it("end the import, which offers to skip them only in a compacted topic", async () => {
    await expect(readAll(sessionOf(upTo97), "t", "compacted")).rejects.toThrow(
      /with --empty-end compacted\/0:97-98$/,
    );
    await expect(readAll(sessionOf(upTo97), "t")).rejects.toThrow(
      "offsets 97 to 98 of t/0. If its tiered storage is slow",
    );
  });

  it.each([
    ["a truncated batch", { records: sourceBatch(0, ["k=v"]).subarray(0, 30) }],
    ["another partition", { partitionIndex: 1 }],
  ])("also end it when each response has only %s", async (_, useless) => {
    const session = sessionOf(({ fetchCount }) => (fetchCount === 0 ? recordAt(0) : useless));
    await expect(readAll(session, "t")).rejects.toThrow("nothing for offsets 1 to 98 of t/0");
  });

  it("are skipped when declared empty, but records among them are still copied", async () => {
    const session = sessionOf(
      (wanted) => (wanted.fetchCount % 2 === 1 ? {} : upTo97(wanted)),
      "compacted/0:50-98",
    );
    expect(await readAll(session, "compacted")).toEqual([97]);
    expect(session.notes).toEqual(["skipping offsets 97 to 98 of compacted/0, declared empty"]);
  });

  it.each(["compacted/0:98-98", "compacted/0:97-97", "compacted/0:97-999", "compacted/1:97-98"])(
    "are not skipped for %s",
    async (declared) => {
      await expect(readAll(sessionOf(upTo97, declared), "compacted")).rejects.toThrow("nothing");
    },
  );
});
