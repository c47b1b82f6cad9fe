import { TRANSACTIONAL_PRODUCER_ID_MIN as PRODUCER_ID } from "@stratalog/base";
import { describeProducersApi, fetchApi, listOffsetsApi } from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import { baseOffsetOf, isControl, leaderEpochOf, totalBytesOf } from "@stratalog/record-batch";
import { expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";

const [UNCOMMITTED, COMMITTED] = [0, 1];
const STATUS = { transactionalId: "billing", epoch: 0, number: 1, isListed: true, openedAtMs: 7 };

/** Partition 0 of "orders" with a plain record, and then two of an open transaction. */
async function setUp() {
  const port = await startKafkaPort();
  const client = await port.connect();
  const { replica } = port.cluster.harness("orders", 0);
  const store = (batch: Uint8Array) => replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
  port.cluster.transactions.set(PRODUCER_ID, { ...STATUS, phase: "open" });
  await store(testBatch({ timestampMs: 100 }));
  for (const sequence of [0, 1]) {
    const producer = { id: PRODUCER_ID, epoch: 0, sequence, isTransactional: true };
    await store(testBatch({ producer, timestampMs: 200 }));
  }
  const fetch = async (isolationLevel: number, fetchOffset: number, maxWaitMs = 0) => {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }];
    const request = {
      maxWaitMs,
      minBytes: 1,
      isolationLevel,
      topics: [{ topic: "orders", partitions }],
    };
    const answer = (await client.call(fetchApi, 11, request)).responses[0]?.partitions[0];
    const records = answer?.records ?? new Uint8Array();
    const batches: string[] = [];
    for (let at = 0; at < records.length; at += totalBytesOf(records, at)) {
      expect(leaderEpochOf(records, at)).toBe(replica.leaderEpoch);
      batches.push(`${isControl(records, at) ? "marker" : "batch"} ${baseOffsetOf(records, at)}`);
    }
    return `${batches.join(", ")}; stable ${answer?.lastStableOffset} of ${answer?.highWatermark}`;
  };
  const abort = async () => {
    port.cluster.transactions.set(PRODUCER_ID, { ...STATUS, phase: "aborting" });
    await replica.endTransaction(PRODUCER_ID);
  };
  return { ...port, client, fetch, abort };
}

it("a committed fetch ends before an open transaction, and an uncommitted one does not", async () => {
  await using port = await setUp();
  expect(await port.fetch(COMMITTED, 0)).toBe("batch 0; stable 1 of 3");
  expect(await port.fetch(UNCOMMITTED, 0)).toBe("batch 0, batch 1, batch 2; stable 1 of 3");
});

it("a committed fetch gets a marker when it finds aborted batches alone", async () => {
  await using port = await setUp();
  const waiting = port.fetch(COMMITTED, 1, 600_000);
  await port.abort();
  expect(await waiting).toBe("marker 2; stable 3 of 3");
  expect(await port.fetch(COMMITTED, 0)).toBe("batch 0; stable 3 of 3");
  expect(await port.fetch(COMMITTED, 3)).toBe("; stable 3 of 3");
  expect(await port.fetch(UNCOMMITTED, 1)).toBe("batch 1, batch 2; stable 3 of 3");
});

it.each([
  ["the end", -1, [3, 1]],
  ["a time before it", 100, [0, 0]],
  ["a time within it", 150, [1, -1]],
  ["the newest record", -3, [1, -1]],
])(
  "ListOffsets for %s stops at an open transaction if asked to",
  async (_what, timestamp, offsets) => {
    await using port = await setUp();
    const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, timestamp }] }];
    const found = [UNCOMMITTED, COMMITTED].map(async (isolationLevel) => {
      const answer = await port.client.call(listOffsetsApi, 7, {
        replicaId: -1,
        isolationLevel,
        topics,
      });
      return answer.topics[0]?.partitions[0]?.offset;
    });
    expect(await Promise.all(found)).toEqual(offsets);
  },
);

it("DescribeProducers names the first offset of a transaction while it is open", async () => {
  await using port = await setUp();
  const producers = async () => {
    const topics = [{ name: "orders", partitionIndexes: [0] }];
    const answer = await port.client.call(describeProducersApi, 0, { topics });
    return answer.topics[0]?.partitions[0]?.activeProducers;
  };
  const producer = { producerId: PRODUCER_ID, lastSequence: 1 };
  expect(await producers()).toMatchObject([{ ...producer, currentTxnStartOffset: 1 }]);
  await port.abort();
  expect(await producers()).toMatchObject([{ ...producer, currentTxnStartOffset: -1 }]);
});
