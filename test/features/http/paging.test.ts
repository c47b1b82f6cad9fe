// Pages of the HTTP gateway continue each other's fetches, and callers notice only the lower cost.
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { connect as connectHttp } from "@stratalog/client/fetch";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { readAll } from "../../kit/clusters/enforced-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { compressedSegments } from "../../kit/observers/segment-files.ts";

const COUNT = 20_000;
const COMPRESSED_TEXT = "a note in a compressed segment";

let cluster: ProcessCluster;
let gateway: GatewayProcess;
let log: Stratalog;

beforeAll(async () => {
  const settings = { "log.cleaner.backoff.ms": 100 };
  cluster = await ProcessCluster.start({ brokers: 1, settings });
  log = connect({ brokers: cluster.addresses, logger: silentLogger });
  const recordsWith = (note: string) =>
    Array.from({ length: COUNT }, (_, n) => ({ key: `${n}`, value: { n, note: note.repeat(3) } }));
  const producer = log.producer({ compression: "none" });
  await log.admin().createTopic({ name: "plain", partitions: 2 });
  await producer.sendBatch({
    topic: "plain",
    records: recordsWith("a note in a large plain batch"),
  });

  const config = { "segment.compression.delay.ms": "0", "segment.ms": "1000" };
  await log.admin().createTopic({ name: "compressed", partitions: 2, config });
  for (const records = recordsWith(COMPRESSED_TEXT); records.length > 0;) {
    await producer.sendBatch({ topic: "compressed", records: records.splice(0, 200) });
  }
  await compressedSegments(cluster.directory, COMPRESSED_TEXT);
  // The broker would serve these records from its cache.
  await cluster.broker(1).stop();
  await cluster.broker(1).start();
  gateway = await GatewayProcess.start(["--brokers", cluster.addresses.join()]);
});

afterAll(async () => {
  await log?.close({ timeoutMs: 0 });
  await gateway?.[Symbol.asyncDispose]();
  await cluster?.[Symbol.asyncDispose]();
});

const pageOf = (topic: string, query: string) =>
  gateway.call(`/v1/topics/${topic}/records?${query}`);
const valuesOf = ({ records }) => records.map(({ value }) => value);

async function allPages(topic: string, query = "") {
  const values = [];
  for (let page = { cursor: "", hasMore: true }; page.hasMore;) {
    page = await pageOf(topic, `cursor=${page.cursor}&${query}`);
    values.push(...valuesOf(page));
  }
  return values;
}

describe.each(["plain", "compressed"])("the brokers send a %s topic about once", (topic) => {
  const replayed = async (client) =>
    (await readAll(client.replay({ topic }))).map((record) => record.json());
  const sentBytes = async () => {
    const { body } = await cluster.broker(1).get("/metrics");
    return Number(/^stratalog_fetch_bytes_total\S* (\S+)$/m.exec(body)?.[1] ?? 0);
  };
  async function costOf(read: () => Promise<{ n: number }[]>): Promise<number> {
    const before = await sentBytes();
    const numbers = (await read()).map(({ n }) => n).toSorted((a, b) => a - b);
    expect(numbers).toEqual([...Array(COUNT).keys()]);
    return (await sentBytes()) - before;
  }

  it.each(
    Object.entries({
      "the fetch client": () => replayed(connectHttp({ url: `http://127.0.0.1:${gateway.port}` })),
      "plain pages": () => allPages(topic),
      "plain pages of 400": () => allPages(topic, "max=400"),
    }),
  )("for %s", async (_name, read) => {
    const sdkBytes = await costOf(() => replayed(log));
    expect(sdkBytes).toBeGreaterThan(0);
    expect(await costOf(read)).toBeLessThanOrEqual(2 * sdkBytes);
  });
});

describe("the next page", () => {
  const send = (topic: string, values: number[]) =>
    log
      .producer()
      .sendBatch({ topic, records: values.map((value) => ({ key: `${value % 2}`, value })) });

  async function afterFirstPage(topic: string): Promise<string> {
    await log.admin().createTopic({ name: topic, partitions: 1 });
    await send(topic, [0, 1, 2, 3, 4]);
    return `cursor=${(await pageOf(topic, "max=2")).cursor}`;
  }

  it("has the records that were written since, and can be read again", async () => {
    const place = await afterFirstPage("growing");
    await send("growing", [5, 6]);
    const pages = await Promise.all([1, 2, 3].map(() => pageOf("growing", place)));
    for (const page of pages)
      expect([valuesOf(page), page.hasMore]).toEqual([[2, 3, 4, 5, 6], false]);
  });

  it("heeds its own key, end and format", async () => {
    const place = await afterFirstPage("varied");
    const { cursor: end } = await pageOf("varied", "max=3");
    expect(valuesOf(await pageOf("varied", `${place}&key=1`))).toEqual([3]);
    expect(valuesOf(await pageOf("varied", `${place}&to=${end}`))).toEqual([2]);
    const { records } = await pageOf("varied", `${place}&format=text`);
    expect(records.map(({ text }) => text)).toEqual(["2", "3", "4"]);
  });

  it("lacks the records whose erasure was confirmed since", async () => {
    const topic = "erased";
    await log.admin().createTopic({ name: topic, keyIndex: true, erasure: { withinMs: 1_000 } });
    await send(topic, [0, 1, 2, 3, 4]);
    const { cursor } = await pageOf(topic, "max=2");
    const receipt = await log.stream({ topic }).delete("1", { erase: true });
    await eventually(
      "the erasure",
      async () => (await log.admin().describeErasure(receipt)).isErased,
    );
    expect(valuesOf(await pageOf(topic, `cursor=${cursor}&max=2`))).toEqual([2, 4]);
  });

  it("is refused if its records were deleted since", async () => {
    const place = await afterFirstPage("trimmed");
    await log.admin().deleteRecords("trimmed", { before: { offset: 4 } });
    expect(await pageOf("trimmed", place)).toMatchObject({ status: 410 });
  });
});
