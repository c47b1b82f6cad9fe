import { CodedError } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { describe, expect, it } from "vitest";
import { Producer } from "../api/producer.ts";
import { manualCluster } from "../testing/manual-cluster.ts";

const topic = "clicks";
const ALL = [0, 1, 2, 3, 4, 5];
const NEVER = 1_000_000;

/** Each of six brokers leads one partition, and answers a batch after its entry in `delaysMs`. */
function createRig(delaysMs: number[]) {
  const time = new ManualTime();
  /** When each partition's batches have left. */
  const sentMs = ALL.map(() => []);
  const streams = [];
  const refusals = [];
  const brokers = ALL.map((at) => ({ brokerId: at + 1, host: "b", port: at + 1 }));
  const partitions = ALL.map((at) => ({ partition: at, leaderId: at + 1, leaderEpoch: 1 }));
  const topics = [{ name: topic, topicId: "id", error: null, partitions }];
  const cluster = manualCluster(time, {
    brokers: ["b:1"],
    answer: async (_address, method) =>
      method === "getMetadata"
        ? { clusterId: "one", version: 1, brokers, topics }
        : { producerId: 1, producerEpoch: 0 },
    onWrite: ({ appends }, stream) => {
      for (const { correlation, partition, batch } of appends) {
        if (batch === undefined) continue;
        sentMs[partition].push(time.monotonicMs());
        streams[partition] = stream;
        const error = refusals[partition] ?? null;
        const result = { correlation, baseOffset: 0, knownIds: [], failedConditions: [], error };
        const message = { results: [result], throttleMs: 0 };
        time.after(delaysMs[partition], () => stream.onMessage(message));
      }
    },
  });
  const producer = new Producer(cluster, {});
  const send = (partition: number, { by = producer, value = "x" } = {}) =>
    by.send({ topic, partition, value }).catch(() => {});
  return {
    time,
    cluster,
    producer,
    sentMs,
    streams,
    refusals,
    send,
    /** Starts a caller that awaits one send after the other, until the client closes. */
    call(partition: number, by = producer) {
      void (async () => {
        while (!cluster.scope.isClosed) await send(partition, { by });
      })();
    },
    /** Lets every partition answer once. Times in `sentMs` then count from the returned one. */
    async warmUp() {
      for (const partition of ALL) void send(partition);
      await time.advanceAsync(100);
      for (const times of sentMs) times.length = 0;
      return time.monotonicMs();
    },
  };
}

function gapsOf(timesMs: number[]): number[] {
  return timesMs.slice(1).map((ms, at) => ms - timesMs[at]);
}

describe("awaited sends", () => {
  it("leave together, although their answers come at different times", async () => {
    const rig = createRig([4, 4, 5, 5, 6, 6]);
    await rig.warmUp();
    for (const partition of ALL) rig.call(partition);
    await rig.time.advanceAsync(60);
    expect(gapsOf(rig.sentMs[0])).toEqual(Array(10).fill(6));
    for (const times of rig.sentMs) expect(times).toEqual(rig.sentMs[0]);
  });

  it("of two producers share their rounds", async () => {
    const rig = createRig([4, 4, 4, 6, 6, 6]);
    const other = new Producer(rig.cluster, { maxInFlight: 2 });
    for (const partition of ALL) rig.call(partition, partition < 3 ? rig.producer : other);
    await rig.time.advanceAsync(200);
    expect(rig.sentMs[0].slice(-10)).toEqual(rig.sentMs[5].slice(-10));
  });

  it.each([
    { load: "two callers", delaysMs: [4, 6], busy: [0, 1] },
    { load: "half of the partitions in use", delaysMs: [4, 5, 6], busy: [0, 1, 2] },
  ])("never wait at a light load: $load", async ({ delaysMs, busy }) => {
    const rig = createRig([...delaysMs, 4, 4, 4, 4]);
    await rig.warmUp();
    for (const partition of busy) rig.call(partition);
    await rig.time.advanceAsync(60);
    expect(new Set(gapsOf(rig.sentMs[0]))).toEqual(new Set([4]));
  });

  it("do not wait on a long link", async () => {
    const rig = createRig([30, 30, 35, 35, 40, 40]);
    for (const partition of ALL) rig.call(partition);
    await rig.time.advanceAsync(2_000);
    expect(new Set(gapsOf(rig.sentMs[0].slice(-20)))).toEqual(new Set([30]));
  });
});

describe("an occasional send beside the load of another producer", () => {
  it.each([{}, { acks: "none" }])("neither waits nor is waited for, with %j", async (options) => {
    const rig = createRig([10, 10, 10, 10, 10, 10]);
    const other = new Producer(rig.cluster, options);
    for (const partition of ALL.slice(1)) rig.call(partition);
    void rig.send(0, { by: other });
    await rig.time.advanceAsync(100);
    const calledMs: number[] = [];
    for (let count = 0; count < 10; count++) {
      await rig.time.advanceAsync(43);
      calledMs.push(rig.time.monotonicMs());
      void rig.send(0, { by: other });
    }
    await rig.time.advanceAsync(20);
    expect(rig.sentMs[0].slice(1)).toEqual(calledMs);
    expect(new Set(gapsOf(rig.sentMs[1]))).toEqual(new Set([10]));
  });

  it("joins the rounds once it is no longer occasional", async () => {
    const rig = createRig([10, 10, 10, 10, 10, 10]);
    for (const partition of ALL.slice(1)) rig.call(partition);
    await rig.time.advanceAsync(105);
    rig.call(0, new Producer(rig.cluster, { maxInFlight: 2 }));
    await rig.time.advanceAsync(200);
    expect(rig.sentMs[0].slice(-10)).toEqual(rig.sentMs[1].slice(-10));
  });
});

describe("a slow partition", () => {
  it("that stalls delays the others by at most one round", async () => {
    const delaysMs = [4, 4, 4, 4, 4, 4];
    const rig = createRig(delaysMs);
    await rig.warmUp();
    for (const partition of ALL) rig.call(partition);
    await rig.time.advanceAsync(20);
    delaysMs[5] = NEVER;
    await rig.time.advanceAsync(3_000);
    expect(gapsOf(rig.sentMs[0]).filter((ms) => ms !== 4)).toEqual([2 * 4 + 1]);
  });

  it.each([
    { share: "one", delaysMs: [2, 2, 2, 2, 2, 12] },
    { share: "most", delaysMs: [2, 12, 12, 12, 12, 12] },
  ])("does not set the pace of a fast one, if $share of them is slow", async ({ delaysMs }) => {
    const rig = createRig(delaysMs);
    await rig.warmUp();
    for (const partition of ALL) rig.call(partition);
    await rig.time.advanceAsync(1_000);
    expect(new Set(gapsOf(rig.sentMs[0]))).toEqual(new Set([2]));
  });

  it("does not hold a fast one that has no batch in the round", async () => {
    const rig = createRig([2, 12, 12, 12, 12, 12]);
    const startMs = await rig.warmUp();
    for (const partition of ALL.slice(1)) void rig.send(partition);
    await rig.time.advanceAsync(1);
    void rig.send(0);
    await rig.time.advanceAsync(30);
    expect(rig.sentMs[0]).toEqual([startMs + 1]);
  });
});

describe("a batch behind an unanswered round", () => {
  /** Five partitions stall in a round. A millisecond later, `act` gets the chance to end the wait. */
  async function waitedMs(act, value = "x") {
    const delaysMs = [4, 4, 4, 4, 4, 4];
    const rig = createRig(delaysMs);
    const startMs = await rig.warmUp();
    delaysMs.fill(NEVER, 1);
    for (const partition of ALL.slice(1)) void rig.send(partition);
    await rig.time.advanceAsync(1);
    void rig.send(0, { value });
    await rig.time.advanceAsync(0);
    act(rig);
    await rig.time.advanceAsync(100);
    return rig.sentMs[0][0] - startMs;
  }

  it("leaves when the round has had its time", async () => {
    expect(await waitedMs(() => {})).toBe(20);
  });

  it("leaves at once if it is large", async () => {
    expect(await waitedMs(() => {}, "x".repeat(20_000))).toBe(1);
  });

  it.each(["flush", "close"])("leaves at once for %s", async (method) => {
    expect(await waitedMs(({ producer }) => void producer[method]().catch(() => {}))).toBe(1);
  });

  it("leaves when the round's streams break", async () => {
    const error = new CodedError("BROKER_NOT_AVAILABLE", "the connection was reset");
    const breakAll = ({ streams }) => streams.slice(1).forEach((stream) => stream.onEnd(error));
    expect(await waitedMs(breakAll)).toBe(1);
  });

  it("leaves when the round's batches are refused", async () => {
    const rig = createRig([4, 4, 4, 4, 4, 4]);
    const startMs = await rig.warmUp();
    const refusal = { code: "STORAGE_FULL", message: "", details: [], leader: null };
    for (const partition of ALL.slice(1)) {
      rig.refusals[partition] = refusal;
      void rig.send(partition);
    }
    await rig.time.advanceAsync(1);
    void rig.send(0);
    await rig.time.advanceAsync(100);
    expect(rig.sentMs[0]).toEqual([startMs + 4]);
  });

  it("leaves when another producer gives up the round's batches", async () => {
    const delaysMs = [4, 4, 4, 4, 4, 4];
    const rig = createRig(delaysMs);
    const other = new Producer(rig.cluster, { maxInFlight: 2 });
    void rig.send(0);
    const sendAll = () => ALL.slice(1).map((partition) => rig.send(partition, { by: other }));
    void sendAll();
    await rig.time.advanceAsync(100);
    delaysMs.fill(NEVER, 1);
    void sendAll();
    await rig.time.advanceAsync(1);
    void rig.send(0);
    void other.close({ timeoutMs: 2 }).catch(() => {});
    await rig.time.advanceAsync(100);
    expect(rig.sentMs[0].at(-1)).toBe(103);
  });

  it("leaves no timer behind when the client closes", async () => {
    const rig = createRig([4, 4, 4, 4, 4, 4]);
    await rig.warmUp();
    await rig.time.advanceAsync(300);
    for (const partition of ALL.slice(1)) void rig.send(partition);
    await rig.time.advanceAsync(1);
    void rig.send(0);
    await rig.time.advanceAsync(0);
    expect(rig.sentMs[0]).toEqual([]);
    rig.cluster.scope.close();
    // Only the brokers' five answers remain.
    expect(rig.time.pendingCount).toBe(5);
  });
});
