// The recipe for server-sent events, with broker processes and Node's own EventSource.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { createInterface } from "node:readline";
import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { sendEvents } from "../../../examples/server-sent-events.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { isRequired } from "../../kit/skips.ts";
import { watchOpenStreams } from "./open-streams.ts";

const VISITS = isRequired("slow") ? 10_000 : 200;
const BROWSER = `
  const source = new EventSource(process.argv[1]);
  source.addEventListener("start", () => console.log("start"));
  source.addEventListener("message", ({ data }) => console.log(data));
  process.stdin.resume().on("end", () => process.exit());`;

let cluster, log, writer, server, streams;
const responses = new Set();

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 3 });
  log = connect({ brokers: cluster.addresses });
  writer = connect({ brokers: cluster.addresses });
  for (const name of ["visits", "expiring", "large", "news", "resumed"]) {
    await writer.admin().createTopic({ name, partitions: 2, replicationFactor: 3 });
  }
  streams = await watchOpenStreams(log, [1, 2, 3]);
  server = createServer((request, response) => {
    responses.add(response);
    const [topic] = request.url.slice(1).split("?");
    void sendEvents(log, topic, request, response).then(() => responses.delete(response));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
});

afterAll(async () => {
  server?.close().closeAllConnections();
  await Promise.all([log?.close(), writer?.close()]);
  await cluster?.[Symbol.asyncDispose]();
});

const urlOf = (topic) => `http://127.0.0.1:${server.address().port}/${topic}`;
const allReleased = () => expect.poll(() => [responses.size, streams.size]).toEqual([0, 0]);

async function open(topic, cursor = "") {
  return (await once(get(urlOf(topic), { headers: { "Last-Event-ID": cursor } }), "response"))[0];
}

/** Reads until a text arrives, and disconnects. Returns the first id. */
async function visit(topic, cursor, wanted) {
  let text = "";
  for await (const chunk of await open(topic, cursor)) {
    text += chunk;
    if (text.includes(wanted)) break;
  }
  expect(text).toContain(wanted);
  return /^id: (.*)$/m.exec(text)?.[1];
}

it(`holds no stream after ${VISITS} visits`, { timeout: DEADLINES.longTestMs }, async () => {
  const cursor = await visit("visits", "", "event: start");
  await writer.producer().send({ topic: "visits", value: "hello" });
  let streamsMax = 0;
  const visitors = Array.from({ length: 50 }, async () => {
    for (let count = 0; count < VISITS / 50; count++) {
      await visit("visits", cursor, count % 4 === 3 ? "event: start" : "hello");
      streamsMax = Math.max(streamsMax, streams.size);
    }
  });
  await Promise.all(visitors);
  expect(streamsMax).toBeGreaterThan(0);
  await allReleased();
});

it("refuses a malformed cursor, and resets an expired or foreign one", async () => {
  expect((await open("expiring", "17")).resume().statusCode).toBe(400);
  const cursor = await visit("expiring", "", "event: start");
  await visit("visits", cursor, "event: reset");
  await writer.producer().send({ topic: "expiring", value: "old" });
  await writer.admin().deleteRecords("expiring", { before: "latest" });
  await visit("expiring", await visit("expiring", cursor, "event: reset"), "event: start");
  await allReleased();
});

it("takes the cursor from the URL, unless the header has one", async () => {
  const old = await visit("resumed", "", "event: start");
  await writer.producer().send({ topic: "resumed", value: "missed" });
  const latest = await visit("resumed", "", "event: start");
  expect(latest).not.toBe(old);
  expect(await visit(`resumed?cursor=${old}`, "", "missed")).toBe(old);
  expect(await visit(`resumed?cursor=${old}`, latest, "event: start")).toBe(latest);
  expect((await open("resumed?cursor=17")).resume().statusCode).toBe(400);
  await allReleased();
});

it("buffers little for a browser that does not read, and releases it", async () => {
  const stalled = await open("large");
  // JSON makes six bytes of each of these, so that they overfill the sockets' buffers.
  const records = Array.from({ length: 400 }, () => ({ value: new Uint8Array(10_000) }));
  await writer.producer().sendBatch({ topic: "large", records });
  const [response] = responses;
  await expect.poll(() => response.writableNeedDrain).toBe(true);
  for await (const _ of log.replay({ topic: "large" })) {
    expect(response.writableLength).toBeLessThan(200_000);
  }
  stalled.destroy();
  await allReleased();
});

it("delivers every record once across disconnections, a killed broker and a new partition", async () => {
  const browser = spawn(process.execPath, [
    "--experimental-eventsource",
    "-e",
    BROWSER,
    urlOf("news"),
  ]);
  onTestFinished(() => void browser.kill());
  const [sent, seen]: string[][] = [[], []];
  let starts = 0;
  createInterface(browser.stdout).on("line", (line) => {
    if (line === "start") starts++;
    else if (seen.push(JSON.parse(line)) % 500 === 50) server.closeAllConnections();
  });
  const send = async (partitions) => {
    const records = Array.from({ length: 300 }, (_, at) => ({
      partition: at % partitions,
      value: `${sent.length + at} é\r\n\nid: forged\rdata: forged\n\n`,
    }));
    sent.push(...records.map(({ value }) => value));
    await writer.producer().sendBatch({ topic: "news", records });
    await expect.poll(() => seen.length).toBeGreaterThanOrEqual(sent.length);
  };
  // The first disconnection comes before the first record.
  await expect.poll(() => starts).toBe(1);
  server.closeAllConnections();
  await send(2);
  await expect.poll(() => starts).toBe(3);
  await writer.admin().addPartitions("news", 3);
  await send(3);
  await expect.poll(() => starts).toBe(4);
  const { partitions } = await writer.admin().describeTopic("news");
  await Promise.all([send(3), cluster.broker(partitions[0].leader).kill()]);
  await send(3);
  await send(3);
  expect(starts).toBe(5);
  expect(seen.toSorted()).toEqual(sent.toSorted());
});
