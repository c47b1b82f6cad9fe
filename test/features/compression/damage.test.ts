import { rm } from "node:fs/promises";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { readAll } from "../../kit/clusters/enforced-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { flipBitAt } from "../../kit/faults/flip-stored-bit.ts";
import { ORDER_TEXT, orderEvents, SINGLE_EVENTS } from "../../kit/loads/order-events.ts";
import { compressedSegments } from "../../kit/observers/segment-files.ts";
import { layersOf } from "../../kit/observers/zstd-frames.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const EVENTS = orderEvents(0, 1_000);
const REFUNDS = EVENTS.map((event) => event.replace("order-placed", "refund"));
/** The first segment of each topic gets about 670 events. */
const IN_SECOND = 700;
const CONFIG = { "segment.bytes": "250000", "segment.compression.delay.ms": "0" };

const strata = (line: string) => runStrata(line, {});

async function exported(line: string): Promise<string[]> {
  const { stdout } = await strata(`log export ${line}`);
  return stdout.split("\n").flatMap((each) => (each === "" ? [] : textOf(JSON.parse(each).value)));
}

const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));

test("compressed segments are verified, repaired, recovered and exported", async () => {
  const settings = { "log.cleaner.backoff.ms": 100, "groups.topic.num.partitions": 1 };
  await using cluster = await ProcessCluster.start({ brokers: 3, settings });
  const dataOf = (id: number) => join(cluster.broker(id).plan.directory, "data");
  const stopAll = () => Promise.all(cluster.brokers.map((broker) => broker.stop()));
  const connectTo = (seeds: string[]) => connect({ brokers: seeds, logger: silentLogger });
  const replayed = async (seeds: string[]) => {
    await using log = connectTo(seeds);
    return (await readAll(log.replay({ topic: "orders" }))).map((record) => record.text());
  };
  {
    await using log = connectTo(cluster.addresses);
    const producer = log.producer(SINGLE_EVENTS);
    for (const [topic, values] of Object.entries({ orders: EVENTS, refunds: REFUNDS })) {
      await log.admin().createTopic({ name: topic, partitions: 1, config: CONFIG });
      await Promise.all(values.map((value) => producer.send({ topic, value })));
      await log.admin().alterConfig(topic, { set: { "segment.ms": "1000" } });
    }
  }
  const brokers = `--brokers ${cluster.addresses.join()}`;
  expect(await strata(`cluster health --wait 300 ${brokers}`)).toMatchObject({ code: 0 });
  for (const id of [1, 2, 3]) {
    for (const event of [EVENTS[0], EVENTS[IN_SECOND], REFUNDS[0], REFUNDS[IN_SECOND]]) {
      await compressedSegments(dataOf(id), event);
    }
  }
  await stopAll();
  expect(await strata(`log verify ${dataOf(1)}`)).toMatchObject({ code: 0 });
  expect(await strata(`log inspect ${dataOf(1)}`)).toMatchObject({ code: 0 });
  expect(await exported(`${dataOf(1)} --topic orders`)).toEqual(EVENTS);

  // Whichever broker leads, a replay meets a damaged block. The first has only one intact copy.
  for (const [id, event] of [
    [1, 0],
    [2, 0],
    [3, IN_SECOND],
  ]) {
    const [{ path, bytes }] = await compressedSegments(dataOf(id), EVENTS[event]);
    await flipBitAt(path, event === 0 ? 200 : bytes.length >> 1);
  }
  expect(await strata(`log verify ${dataOf(1)}`)).toMatchObject({ code: 1 });
  await cluster.startAll();
  expect(await replayed(cluster.addresses)).toEqual(EVENTS);
  expect(await strata(`cluster scrub --wait ${brokers}`)).toMatchObject({ code: 0 });
  await compressedSegments(cluster.directory, ORDER_TEXT);
  await stopAll();
  for (const id of [1, 2, 3]) {
    expect(await strata(`log verify ${dataOf(id)}`)).toMatchObject({ code: 0 });
  }

  // Only broker 1 survives, and its replica of the refunds lacks a segment.
  const [lost] = await compressedSegments(dataOf(1), REFUNDS[IN_SECOND]);
  await rm(lost.path);
  expect(await strata(`cluster recover ${dataOf(1)} --execute`)).toMatchObject({ code: 0 });
  await cluster.broker(1).start();
  expect(await replayed([cluster.broker(1).address])).toEqual(EVENTS);
  const kept = await exported(`${dataOf(1)} --kept`);
  const opened = layersOf(lost.bytes).at(-1);
  expect(kept).toEqual(REFUNDS.filter((refund) => !opened.includes(refund)));
});
