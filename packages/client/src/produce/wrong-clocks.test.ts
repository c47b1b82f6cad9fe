import { machineClock, machineTime, silentLogger } from "@stratalog/base";
import { decodeBatch } from "@stratalog/record-batch";
import { afterEach, beforeEach, expect, test } from "vitest";
import { connect } from "../api/connect.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { clientOn } from "../testing/client-on.ts";
import { FakeCluster, useSteppedTime } from "../testing/index.ts";

const HOUR_MS = 3_600_000;
const place = { topic: "orders", partition: 0 };
let cluster: FakeCluster;
let log: Stratalog;
let writerAheadMs = 0;

beforeEach(useSteppedTime);

beforeEach(async () => {
  cluster = await FakeCluster.start(3);
  cluster.createTopic("orders", 1);
  setBrokers(0, 0, 0);
  writerAheadMs = 0;
  const clock = { ...machineClock, wallMs: () => machineClock.wallMs() + writerAheadMs };
  log = clientOn({ ...machineTime, clock }, cluster.addresses, silentLogger);
});
afterEach(async () => {
  await log.close();
  await cluster.stop();
});

function setBrokers(...hours: number[]): void {
  for (const [at, broker] of cluster.brokers.entries()) {
    broker.clockAheadMs = hours[at] * HOUR_MS;
  }
}

/** By how many hours each stored timestamp is ahead of the right time. */
function hoursAhead(): number[] {
  const records = cluster.partition("orders", 0).batches.flatMap((each) => [...decodeBatch(each)]);
  return records.map(
    ({ timestampMs }) => Math.round((timestampMs - machineClock.wallMs()) / HOUR_MS) + 0,
  );
}

const records = [{ value: "a" }, { value: "b" }];
const WRITES = {
  send: () => Promise.all(records.map((record) => log.producer().send({ ...place, ...record }))),
  sendBatch: () => log.producer().sendBatch({ ...place, records }),
  append: () => log.producer().append({ ...place, records, expectedOffset: hoursAhead().length }),
  async enqueue() {
    await using producer = log.producer({ value: { serialize: async (text: string) => text } });
    for (const record of records) await producer.enqueue({ ...place, ...record });
  },
};

test.for(Object.entries(WRITES))(
  "%s has the brokers' time from the first record on, and after the clock was set",
  async ([, write]) => {
    for (const hours of [-5, 3, 0]) {
      writerAheadMs = hours * HOUR_MS;
      await write();
    }
    expect(hoursAhead()).toEqual([0, 0, 0, 0, 0, 0]);
  },
);

test.for([
  { what: "the first broker is wrong", brokers: [7, 0, 0], writer: 0, stamped: 0 },
  { what: "two are wrong in opposite ways", brokers: [7, -7, 0], writer: 0, stamped: 0 },
  { what: "a broker and the writer are wrong", brokers: [-7, 0, 0], writer: 2, stamped: 0 },
])("a record is $stamped hours ahead if $what", async ({ brokers, writer, stamped }) => {
  setBrokers(...brokers);
  writerAheadMs = writer * HOUR_MS;
  await log.producer().send({ ...place, value: "a" });
  expect(hoursAhead()).toEqual([stamped]);
});

test("a right clock costs no call", async () => {
  await WRITES.send();
  expect(cluster.brokers.filter(({ metadataCount }) => metadataCount > 0)).toHaveLength(1);
});

test("a timestamp that the program gives, also by the option now, is not corrected", async () => {
  const timestamp = machineClock.wallMs() + 4 * HOUR_MS;
  writerAheadMs = HOUR_MS;
  await log.producer().send({ ...place, value: "a", timestamp });
  await using other = connect({ brokers: cluster.addresses, now: () => timestamp });
  await other.producer().send({ ...place, value: "b" });
  expect(hoursAhead()).toEqual([4, 4]);
});
