import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import {
  type EnforcedCluster,
  grants,
  PASSWORD,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { ask, CALLS, codesOf, OWN } from "./http-requests.ts";
import { strataConsole } from "./strata-console.ts";

const READ = { topic: "orders", partition: 0, offset: 0, maxBytes: 1_000 };

let rig: EnforcedCluster;
let url: string;

/** Creates a user, and gives the header with a token of that user. */
async function bearer(name: string, ...rights: readonly string[]) {
  await rig.access.createUser({ name, grants: grants(...rights) });
  return { authorization: `Bearer ${(await rig.access.createToken({ user: name })).token}` };
}

async function statusOf(line: string, headers = {}, body?: object) {
  return (await ask(url, line, { ...OWN, ...headers }, body)).status;
}

describe("the HTTP port in mode enforce", () => {
  beforeAll(async () => {
    rig = await startEnforced({ brokers: 3 });
    url = rig.cluster.consoleUrls[0]!;
    await rig.root.admin().createTopic({ name: "orders", partitions: 1 });
    await using producer = rig.root.producer();
    await producer.send({ topic: "orders", value: "x".repeat(500) });
  });
  afterAll(() => rig.stop());

  it("answers 401 without a user and 403 without the right", async () => {
    const statuses = (headers = {}) =>
      Promise.all([
        statusOf("GET /readyz", headers),
        statusOf("GET /scram-client.js", headers),
        statusOf("GET /metrics", headers),
        statusOf(CALLS, headers),
        statusOf("POST /api/v1/batches", headers, READ),
      ]);
    const reader = await bearer("reader", "read topic orders");
    expect(await statuses()).toEqual([200, 200, 401, 401, 401]);
    expect(await statuses(reader)).toEqual([200, 200, 403, 200, 200]);
    expect(await statuses(await bearer("watcher", "describe cluster"))).toEqual([
      200, 200, 200, 200, 403,
    ]);
    await rig.access.disableUser("reader");
    expect(await statuses(reader)).toEqual([200, 200, 401, 401, 401]);
    expect((await ask(url, "GET /metrics")).headers["www-authenticate"]).toMatch(/^Bearer/);
  });

  it("shows metrics without a token after a grant to anonymous", async () => {
    await rig.access.grant("anonymous", grants("describe cluster"));
    expect(await statusOf("GET /metrics")).toBe(200);
    await rig.access.revoke("anonymous", "all");
  });

  it("relays a call as its user, with the client's address", async () => {
    const calls = ["listTopics", "describeBroker"].map((method) => ({ method, broker: 2 }));
    expect(await codesOf(url, { calls }, await bearer("far"))).toEqual(["OK", "ACCESS_DENIED"]);
    const { refusals } = await rig.access.describeActivity();
    expect(refusals).toContainEqual(expect.objectContaining({ user: "far", peer: "127.0.0.1" }));
  });

  it("takes the steps of a login at their own path, and nothing else there", async () => {
    const request = { mechanism: "SCRAM-SHA-512", clientFirst: "n,,n=adm,r=abcdefghijklmnop" };
    const step = { method: "beginLogIn", request };
    expect(await statusOf("POST /api/v1/log-in", {}, step)).toBe(200);
    expect(await statusOf("POST /api/v1/log-in", {}, { method: "listTopics" })).toBe(400);
    expect(await codesOf(url, { calls: [step] }, await bearer("inside"))).toEqual([
      "INVALID_REQUEST",
    ]);
  });

  it("holds a user to its quotas", async () => {
    const greedy = await bearer("greedy", "read topic orders");
    await rig.access.setQuota("greedy", { fetch: 1 });
    expect(await statusOf("POST /api/v1/batches", greedy, READ)).toBe(200);
    const { status, headers } = await ask(url, "POST /api/v1/batches", { ...OWN, ...greedy }, READ);
    expect([status, Number(headers["retry-after"]) > 5]).toEqual([429, true]);
    await rig.access.setQuota("greedy", { requests: 1 });
    const calls = Array.from({ length: 50 }, () => ({ method: "listTopics", timeoutMs: 1 }));
    expect(new Set(await codesOf(url, { calls }, greedy))).toEqual(new Set(["OK", "THROTTLED"]));
  });

  it("guards the metrics of a broker that starts without its cluster", async () => {
    const scraper = await bearer("scraper", "describe cluster");
    await Promise.all([1, 2, 3].map((id) => rig.cluster.killBroker(id)));
    const starting = rig.cluster.startBroker(1);
    await expect.poll(() => statusOf("GET /healthz")).toBe(200);
    const statuses = [await statusOf("GET /metrics"), await statusOf("GET /metrics", scraper)];
    await Promise.all([starting, rig.cluster.startBroker(2)]);
    expect(statuses).toEqual([503, 200]);
  });
});

describe("strata console", () => {
  it("lends its login to its own page with its key alone, where the broker's console is off", async () => {
    const own = await startEnforced({ settings: { "console.mode": "off" } });
    onTestFinished(() => own.stop());
    const { addresses, consoleUrls } = own.cluster;
    expect((await ask(consoleUrls[0]!, CALLS, OWN)).status).toBe(405);
    await expect(strataConsole(addresses, {})).rejects.toThrow("requires authentication");
    const printed = await strataConsole(addresses, {
      STRATALOG_USER: "adm",
      STRATALOG_PASSWORD: PASSWORD,
    });
    const [local = "", key] = printed.split("#/?token=");
    const keyed = { ...OWN, authorization: `Bearer ${key}` };
    const answers = await Promise.all([
      ask(local, "GET /"),
      ...["calls", "batches", "log-in"].map((path) => ask(local, `POST /api/v1/${path}`, OWN)),
      ask(local, CALLS, { ...keyed, origin: "http://other.test" }),
      ask(local, CALLS, { ...keyed, host: "other.test" }),
    ]);
    expect(answers.map(({ status }) => status)).toEqual([200, 401, 401, 401, 403, 421]);
    const calls = [
      { method: "createTopic", request: { name: "a" } },
      { method: "describeBroker", broker: 1 },
    ];
    expect(await codesOf(local, { calls }, keyed)).toEqual(["OK", "OK"]);
  });
});
