// A writer whose clock is wrong, at brokers whose clocks are right.
import { connect } from "@stratalog/client";
import { DUE_HEADER } from "@stratalog/record-batch";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, expect, test } from "vitest";

const HOUR_MS = 3_600_000;
let cluster;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual", startAt: "2040-01-01T00:00Z" });
});
afterAll(() => cluster.stop());

const job = { value: 1, delayMs: 2 * HOUR_MS };
const hoursFromNow = (timeMs: number) => Math.round((timeMs - cluster.now()) / HOUR_MS) + 0;

test.for([
  { name: "add", write: (_log, queue) => queue.add(job) },
  {
    name: "batch",
    write: (_log, queue) => queue.addBatch([{ value: 1 }], { delayMs: job.delayMs }),
  },
  { name: "tx", write: (log, queue) => log.producer().transaction((tx) => tx.add(queue, job)) },
  {
    name: "at",
    write: (_log, queue) => queue.add({ value: 1, at: cluster.now() + job.delayMs }),
  },
])("a client's first job has the brokers' time and its delay: $name", async ({ name, write }) => {
  await using right = cluster.connect();
  await right.admin().createQueue({ name, partitions: 1 });
  await using log = connect({ brokers: cluster.addresses });
  await write(log, log.queue({ name }));
  const times = [];
  for await (const record of right.replay({ topic: name, follow: true })) {
    times.push(record.timestamp, Number(record.header(DUE_HEADER)));
    break;
  }
  expect(times.map(hoursFromNow)).toEqual([0, 2]);
});

test("a fold gets the timestamp with which a client's first event is stored", async () => {
  await using log = connect({ brokers: cluster.addresses });
  await log.admin().createTopic({ name: "events", partitions: 1, keyIndex: true });
  const fold = (_state, _event, { timestamp }) => timestamp;
  const stream = log.stream({ topic: "events", initial: () => 0, fold, withMetadata: true });
  const { state } = await stream.update("ann", { decide: () => [{}] });
  expect(hoursFromNow(state)).toBe(0);
});
