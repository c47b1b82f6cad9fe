// Requests whose shape could cost the HTTP gateway many times their size. Its heap is small here, so
// it would abort.
import { once } from "node:events";
import type { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { requestHead } from "../../kit/http/http-caller.ts";

const BODY_BYTES = 4 * 1024 * 1024 - 100;
const BATCH = "/v1/topics/shop/records/batch";
const EVENT = "/v1/topics/shop/events?key=a";

let cluster: TestCluster;
let gateway: GatewayProcess;
const sockets: Socket[] = [];

beforeAll(async () => {
  cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "shop", partitions: 1, keyIndex: true });
  const flags = ["--brokers", cluster.addresses.join(), "--memory", "32MiB"];
  const env = { NODE_OPTIONS: "--max-old-space-size=128" };
  gateway = await GatewayProcess.start(flags, { env });
});

afterEach(async ({ onTestFailed }) => {
  onTestFailed(() => console.log(gateway.log.slice(-4_000)));
  for (const socket of sockets.splice(0)) socket.destroy();
  await expect.poll(() => gateway.gauge("open_requests")).toBe(1);
  await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(0);
});

afterAll(async () => {
  await gateway.stop("SIGKILL");
  await cluster.stop();
});

const fill = (part: string, bytes = BODY_BYTES) => part.repeat(bytes / part.length);
const nested = (bytes: number) => fill("[", bytes / 2) + fill("]", bytes / 2);
const members = (count: number, value: string) =>
  Array.from({ length: count }, (_, n) => `"${n.toString(36)}_":${value}`).join();
const withHeaders = (count: number) => `{"value":1,"headers":{${members(count, '""')}}}\n`;

function open(bytes: string): Socket {
  sockets.push(gateway.sendRaw(bytes));
  return sockets.at(-1);
}

it.each([
  ["millions of wrong headers", BATCH, 413, () => `{"text":"x","headers":[${fill("1,")}1]}`],
  ["as many wrong headers as fit", BATCH, 400, () => `{"headers":[${"1,".repeat(65_000)}1]}`],
  ["too many valid headers", BATCH, 413, () => withHeaders(380_000)],
  ["more headers than readers take", BATCH, 413, () => withHeaders(70_000)],
  ["the most headers", BATCH, 200, () => withHeaders(65).repeat(1_000)],
  ["more headers than the memory holds", BATCH, 413, () => withHeaders(400).repeat(1_000)],
  ["unknown fields", BATCH, 400, () => `{${members(400_000, "1")}}`],
  ["brackets that never close", BATCH, 400, () => `{"value":${fill("[")}`],
  ["a deep value", BATCH, 200, () => `{"value":${nested(1_000_000)}}\n`.repeat(4)],
  ["a deep event", EVENT, 413, () => nested(BODY_BYTES)],
  ["empty lines", BATCH, 400, () => `${fill("\n")}x`],
  ["tiny lines", BATCH, 413, () => fill('{"value":1}\n')],
])("a body with %s is answered", async (_shape, path, status, bodyOf) => {
  expect(await gateway.call(path, { body: bodyOf() })).toMatchObject({ status });
});

it("short lines count as what they take, so that a crowd of batches is refused", async () => {
  const body = '{"value":1}\n'.repeat(1_000);
  // A write to a missing topic waits for it for some seconds.
  const head = requestHead("POST /v1/topics/later/records/batch", `content-length: ${body.length}`);
  const crowd = Array.from({ length: 40 }, () => open(head + body).resume());
  const [answer] = await Promise.race(crowd.map((socket) => once(socket, "data")));
  expect(String(answer)).toMatch(/^HTTP\/1.1 503 /);
  await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(0);
});

it("connections that send thousands of requests ahead are closed", async () => {
  const crowd = Array.from({ length: 100 }, () => open(""));
  await Promise.all(crowd.map((socket) => once(socket, "connect")));
  await gateway.call("/healthz");
  const closes = crowd.map((socket) => new Promise((resolve) => socket.on("close", resolve)));
  const requests = "GET /healthz HTTP/1.1\r\nhost:a\r\n\r\n".repeat(4_000);
  // No answer can leave before that of the first request, which waits.
  const wait = requestHead("GET /v1/topics/shop/records?from=latest&waitMs=25000");
  for (const socket of crowd) socket.resume().write(wait + requests);
  await Promise.all(closes);
  expect(await gateway.call("/healthz")).toMatchObject({ status: 200 });
});

it.each([0, 600])(
  "a request may have 256 headers, beside %i that send thousands",
  async (count) => {
    // Without the limit, the crowd would take 300 MiB.
    const crowd = Array.from({ length: count }, () => open(requestHead("GET /healthz")).resume());
    await Promise.all(crowd.map((socket) => once(socket, "data")));
    for (const socket of crowd)
      socket.write(`GET /healthz HTTP/1.1\r\n${"ab:cd\r\n".repeat(8_000)}`);
    const answerWith = (headerCount: number) => {
      const headers = ["connection: close", ...Array(headerCount - 2).fill("a: b")];
      return text(open(requestHead("GET /healthz", ...headers)));
    };
    expect(await answerWith(256)).toMatch(/^HTTP\/1.1 200 /);
    for (const tooMany of [257, 258, 3_000]) {
      expect(await answerWith(tooMany)).toMatch(/^HTTP\/1.1 431 .*256 headers/s);
    }
  },
);
