// Loops over small batches, from a backlog that does not fit the buffer once it is decompressed.
import { setTimeout as delay } from "node:timers/promises";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { connect } from "../api/connect.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { FakeCluster } from "../testing/index.ts";
import { FeedInbox } from "./core/feed-inbox.ts";

const PARTITION_COUNT = 6;
const STORED_COUNT = 600;
/** Two stored batches fill the part of the buffer that partitions share. */
const BUFFER_BYTES = 512 * 1024;
const VALUE = "event ".repeat(40);
let cluster: FakeCluster;
let log: Stratalog;

beforeEach(async () => {
  cluster = await FakeCluster.start(1);
  cluster.createTopic("clicks", PARTITION_COUNT);
  log = connect({ brokers: cluster.addresses });
  const producer = log.producer({ compression: "gzip", maxBatchBytes: 1_000_000 });
  for (let count = 0; count < 2 * PARTITION_COUNT; count++) {
    const record = { partition: count % PARTITION_COUNT, value: VALUE };
    await producer.sendBatch({ topic: "clicks", records: Array(STORED_COUNT).fill(record) });
  }
});

afterEach(async () => {
  vi.restoreAllMocks();
  await log.close();
  await cluster.stop();
});

test("a slow loop serves every partition before one has finished a stored batch", async () => {
  const take = vi.spyOn(FeedInbox.prototype, "take");
  const offsets = Array.from({ length: PARTITION_COUNT }, (): number[] => []);
  let [mostBeforeAll, mostHolders] = [0, 0];
  const replay = log.replay({ topic: "clicks", bufferBytes: BUFFER_BYTES });
  for await (const batch of replay.batches({ max: 5 })) {
    for (const record of batch) offsets[batch.partition].push(record.position);
    if (offsets.every(({ length }) => length > 0)) continue;
    mostBeforeAll = Math.max(mostBeforeAll, offsets[batch.partition].length);
    const holders = [...new Set(take.mock.contexts)].filter((inbox) => inbox.unpackedBytes > 0);
    mostHolders = Math.max(mostHolders, holders.length);
    await delay(20);
  }
  expect(mostBeforeAll).toBeLessThan(STORED_COUNT);
  expect(mostHolders).toBeLessThanOrEqual(2);
  expect(offsets).toEqual(Array(PARTITION_COUNT).fill([...Array(2 * STORED_COUNT).keys()]));
});
