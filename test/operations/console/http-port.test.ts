import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ask, CALLS, codesOf, OWN } from "./http-requests.ts";

const KIB = 1024;

let cluster: TestCluster;
let url: string;

const create = (name: string) => ({ method: "createTopic", request: { name } });

beforeAll(async () => {
  cluster = await startTestCluster({ settings: { "console.hosts": "Logs.test", insecure: true } });
  url = cluster.consoleUrls[0]!;
});
afterAll(() => cluster.stop());

describe("the console's HTTP port", () => {
  it.each([
    ["GET /", { host: "other.test" }, 421],
    ["GET /", { host: "localhost.other.test" }, 421],
    ["GET /", { host: "logs.test:8080" }, 200],
    ["GET /", { "sec-fetch-site": "cross-site" }, 200],
    ["GET /metrics", { host: "other.test" }, 200],
    ["GET /../console-files.js", {}, 404],
    ["GET /api/v1/calls", OWN, 405],
    [
      "OPTIONS /api/v1/calls",
      { origin: "http://other.test", "access-control-request-method": "POST" },
      405,
    ],
    [CALLS, OWN, 200],
    [CALLS, { ...OWN, host: "other.test", origin: "http://other.test" }, 421],
    [CALLS, { ...OWN, origin: "http://other.test" }, 403],
    [CALLS, { ...OWN, origin: "http://127.0.0.1:1" }, 403],
    [CALLS, { ...OWN, origin: "null" }, 403],
    [CALLS, { ...OWN, "sec-fetch-site": "same-site" }, 403],
    [CALLS, { "content-type": "application/json" }, 403],
    [CALLS, { ...OWN, "content-type": "text/plain" }, 403],
    [CALLS, { ...OWN, "transfer-encoding": "chunked" }, 411],
    [CALLS, { ...OWN, "content-length": 24 * KIB * KIB + 1 }, 413],
    ["POST /api/v1/log-in", {}, 403],
    ["POST /api/v1/log-in", { ...OWN, "content-length": 4 * KIB + 1 }, 413],
    ["POST /api/v1/batches", {}, 403],
    ["POST /api/v1/batches", OWN, 400],
  ])("answers %s with %j by %i, without CORS or cookies", async (line, headers, status) => {
    const answer = await ask(url, line, headers);
    expect(answer.status).toBe(status);
    expect(Object.keys(answer.headers).join()).not.toMatch(/access-control|cookie/);
  });

  it("serves small files under a strict policy, and once for each version", async () => {
    const get = (path: string, more = {}) =>
      ask(url, `GET ${path}`, { "accept-encoding": "gzip", ...more });
    const [page, worker, styles] = await Promise.all([
      get("/console.js"),
      get("/worker.js"),
      get("/console.css"),
    ]);
    expect(page.body.length + worker.body.length).toBeLessThan(130 * KIB);
    expect(styles.body.length).toBeLessThan(15 * KIB);
    expect((await get("/console.js", { "if-none-match": page.headers.etag })).status).toBe(304);
    expect((await get("/")).headers["content-security-policy"]).toMatch(
      /^default-src 'none'; script-src 'self';.*require-trusted-types-for 'script'/,
    );
  });

  it("fails each bad call by itself, and calls in order at the first one", async () => {
    const calls = [
      { method: "constructor" },
      { method: "produce", request: { records: 1 } },
      { method: "listTopics", broker: 9 },
      { method: "listTopics" },
    ];
    expect(await codesOf(url, { calls })).toEqual([
      "UNSUPPORTED_VERSION",
      "INVALID_REQUEST",
      "BROKER_NOT_AVAILABLE",
      "OK",
    ]);
    expect(await codesOf(url, { inOrder: true, calls: ["a", "a", "b"].map(create) })).toEqual([
      "OK",
      "TOPIC_ALREADY_EXISTS",
    ]);
  });

  it("takes 100 calls in a request, and none that would decode records", async () => {
    const statusOf = async (length: number, method: string) =>
      (await ask(url, CALLS, OWN, { calls: Array.from({ length }, () => ({ method })) })).status;
    expect([
      await statusOf(100, "listTopics"),
      await statusOf(101, "listTopics"),
      await statusOf(1, "fetch"),
      await statusOf(1, "peekJobs"),
      await statusOf(1, "getJob"),
      await statusOf(1, "listSchedules"),
    ]).toEqual([200, 400, 400, 400, 400, 400]);
  });

  it("refuses changes when it is read-only", async () => {
    await using other = await startTestCluster({ settings: { "console.mode": "read-only" } });
    const request = { queue: "q", maxJobs: 1, job: {}, settings: { paused: true } };
    const onQueue = [
      "alterQueue",
      "reviveJobs",
      "cancelJob",
      "cancelJobs",
      "deleteSchedule",
      "describeQueue",
    ];
    const calls = [
      create("a"),
      ...onQueue.map((method) => ({ method, request })),
      { method: "listTopics" },
    ];
    expect(await codesOf(other.consoleUrls[0]!, { calls })).toEqual([
      ...Array.from({ length: 6 }, () => "INVALID_REQUEST"),
      "QUEUE_NOT_FOUND",
      "OK",
    ]);
  });
});
