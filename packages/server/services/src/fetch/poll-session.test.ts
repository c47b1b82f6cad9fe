import { machineTime } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { testBatch } from "@stratalog/partition/testing";
import { describe, expect, it, vi } from "vitest";
import { ANONYMOUS } from "../access/principal.ts";
import { FakeCluster, noServiceMetrics } from "../testing/index.ts";
import { fakeAccessControl } from "../testing/fake-access.ts";
import { PartitionFinder } from "../topics/partition-finder.ts";
import { type PolledResult, PollSession } from "./poll-session.ts";

async function setUp(partitionCount = 3) {
  const cluster = FakeCluster.formed();
  await cluster.addTopic("orders", partitionCount);
  const { access, quotas } = fakeAccessControl(cluster);
  const finder = new PartitionFinder({ access, replicas: cluster, metadata: cluster });
  const session = new PollSession({
    finder,
    access,
    quotas,
    principal: ANONYMOUS,
    timers: machineTime.timers,
    metrics: noServiceMetrics,
  });
  const append = (partition: number, value: string): Promise<unknown> =>
    cluster
      .harness("orders", partition)
      .replica.produce({ batch: testBatch({ values: [value] }), acks: "all", timeoutMs: 1_000 });
  const want = (partition: number, offset = 0, maxBytes = 1_000_000): void =>
    session.set({ topic: "orders", topicId: "", partition, offset, maxBytes });
  return { cluster, session, append, want };
}

const limits = {
  minBytes: 1,
  maxBytes: 1_000_000,
  maxWaitMs: 0,
  signal: new AbortController().signal,
};
/** Longer than any test: such a poll ends only for a reason. */
const LONG_MS = 2 * DEADLINES.testMs;

/** Partition and next offset, or the error's code. */
const shown = (results: readonly PolledResult[]) =>
  results.map((one) => [one.partition, "error" in one ? one.error.code : one.result.nextOffset]);

describe("a poll of several partitions", () => {
  it("returns what is there in the order of the partitions, and with all the quiet ones too", async () => {
    const { session, append, want } = await setUp();
    await append(1, "a");
    for (const partition of [0, 1, 2]) want(partition);
    expect(shown(await session.poll(limits, "all"))).toEqual([
      [0, 0],
      [1, 1],
      [2, 0],
    ]);
    expect(shown(await session.poll(limits, "changed"))).toEqual([[1, 1]]);
  });

  it("lets go of a deleted topic, whose replica keeps running", async () => {
    const { cluster, session, want } = await setUp();
    want(0);
    await session.poll(limits, "all");
    const waiting = session.poll({ ...limits, maxWaitMs: LONG_MS }, "changed");
    const topicId = cluster.image.topicIds.get("orders");
    cluster.harnesses.delete("orders/0");
    cluster.apply({ type: "topic-soft-deleted", topicId, deletedMs: 0 });
    expect(shown(await waiting)).toEqual([[0, "UNKNOWN_TOPIC_OR_PARTITION"]]);
  });

  it("waits for the next record in any of them, and for as many bytes as are asked for", async () => {
    const { session, append, want } = await setUp();
    for (const partition of [0, 1, 2]) want(partition);
    await session.poll(limits, "all");
    const first = session.poll({ ...limits, maxWaitMs: LONG_MS }, "changed");
    await append(2, "a");
    const [answer] = await first;
    expect(answer).toMatchObject({ partition: 2, result: { nextOffset: 1 } });
    want(2, 1);
    const minBytes = answer !== undefined && "result" in answer ? answer.result.bytes + 1 : 0;
    const second = session.poll({ ...limits, minBytes, maxWaitMs: LONG_MS }, "changed");
    await append(0, "b");
    await append(1, "c");
    expect(shown(await second)).toEqual([
      [0, 1],
      [1, 1],
    ]);
  });

  it("returns the first batch at any size, and the next partition in the next answer", async () => {
    const { session, append, want } = await setUp();
    await append(0, "a".repeat(1_000));
    await append(1, "b".repeat(1_000));
    want(0, 0, 10);
    want(1, 0, 10);
    const small = { ...limits, maxBytes: 10 };
    expect(shown(await session.poll(small, "changed"))).toEqual([[0, 1]]);
    expect(shown(await session.poll(small, "changed"))).toEqual([[1, 1]]);
  });

  it("answers a failure at once, and finds the partition again when it is back", async () => {
    const { cluster, session, append, want } = await setUp();
    for (const partition of [0, 1]) want(partition);
    await session.poll(limits, "all");
    const { raft } = cluster.harness("orders", 1);
    const moved = session.poll({ ...limits, maxWaitMs: LONG_MS }, "changed");
    raft.becomeFollower({ leader: 2, truncate: false });
    expect(shown(await moved)).toEqual([[1, "NOT_LEADER"]]);
    raft.becomeLeader();
    raft.commit();
    await append(1, "a");
    expect(shown(await session.poll({ ...limits, maxWaitMs: LONG_MS }, "changed"))).toEqual([
      [1, 1],
    ]);
  });

  it("knows a topic by its id alone", async () => {
    const { cluster, session, append } = await setUp();
    await append(0, "a");
    const topicId = [...cluster.image.topics.keys()][0] ?? "";
    const place = { topic: "", partition: 0, offset: 0, maxBytes: 1_000 };
    session.set({ ...place, topicId });
    session.set({ ...place, topicId: "00000000-0000-4000-8000-0000000000ff" });
    expect(shown(await session.poll(limits, "changed"))).toEqual([
      [0, 1],
      [0, "UNKNOWN_TOPIC_OR_PARTITION"],
    ]);
  });

  it("ends its wait when its caller aborts, and leaves no callback behind", async () => {
    const { cluster, session, want } = await setUp();
    want(0);
    await session.poll(limits, "all");
    const abort = new AbortController();
    const poll = session.poll({ ...limits, maxWaitMs: LONG_MS, signal: abort.signal }, "changed");
    const { replica } = cluster.harness("orders", 0);
    const listening = vi.spyOn(replica, "onAvailable");
    abort.abort();
    expect(await poll).toEqual([]);
    session.close();
    want(0);
    await session.poll(limits, "changed");
    expect(listening).toHaveBeenCalledTimes(1);
    expect(session.partitionCount).toBe(1);
  });

  it("does not wait when no bytes are asked for, or when a partition has more than fits", async () => {
    const { session, append, want } = await setUp();
    const patient = { ...limits, maxWaitMs: LONG_MS };
    want(0, 0, 100);
    expect(shown(await session.poll({ ...patient, minBytes: 0 }, "all"))).toEqual([[0, 0]]);
    await append(0, "a");
    await append(0, "b");
    expect(shown(await session.poll({ ...patient, minBytes: 100 }, "all"))).toEqual([[0, 1]]);
  });

  it("does not wait when it has no partitions", async () => {
    const { session } = await setUp();
    expect(await session.poll({ ...limits, maxWaitMs: LONG_MS }, "all")).toEqual([]);
  });

  it("tells the end of a partition for which the answer had no room", async () => {
    const { session, append, want } = await setUp();
    for (const partition of [0, 1]) {
      await append(partition, "a");
      want(partition);
    }
    const [, second] = await session.poll({ ...limits, maxBytes: 10 }, "all");
    expect(second).toMatchObject({
      result: { bytes: 0, bounds: { highWatermark: 1, logStartOffset: 0 } },
    });
  });

  it("listens to no further partition when it is closed during a read", async () => {
    const { cluster, session, want } = await setUp();
    for (const partition of [0, 1]) want(partition);
    const listening = vi.spyOn(cluster.harness("orders", 1).replica, "onAvailable");
    const poll = session.poll(limits, "all");
    session.close();
    await poll;
    expect(listening).not.toHaveBeenCalled();
  });
});
