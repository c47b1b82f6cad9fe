// The HTTP gateway has no authority of its own, although an administrator's credentials are at hand.
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { openApiDocument } from "../../../packages/tools/http-api/src/core/openapi.ts";
import {
  type EnforcedCluster,
  grants,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { type Call, eventsUntil } from "../../kit/http/http-caller.ts";

const LINE = '{"value":1}';
const ALLOWED = ["--allow-host", "Gateway.test"];
const READ = "read topic shop";
const WRITE = "write topic shop";
const WATCH = ["describe topic mail", "describe group mail"];

/** For each route: a request, and the least permissions that it needs. The manual lists these. */
const ROWS = {
  sendRecord: { needs: [WRITE] },
  sendRecords: { needs: [WRITE] },
  readRecords: { needs: [READ] },
  appendEvent: { query: "?key=a", needs: [WRITE] },
  appendEvents: { query: "?key=a", needs: [WRITE] },
  deleteEntity: { query: "?key=b", needs: [WRITE] },
  readEvents: { query: "?key=a", needs: [READ] },
  addJob: { needs: ["write topic mail"] },
  addJobs: { needs: ["write topic mail"] },
  getJob: { needs: WATCH },
  cancelJob: { query: "?job=0.999", needs: ["read topic mail", "read group mail"] },
};
const ALL_RIGHTS = ["topic shop", "topic mail", "group mail"]
  .flatMap((name) => ["describe", "read", "write", "manage"].map((right) => `${right} ${name}`))
  .filter((right) => right !== "write group mail");

const OPERATIONS = Object.entries(openApiDocument().paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({ path, method, ...operation })),
);
const GUARDED = OPERATIONS.filter(({ security }) => security === undefined);

let rig: EnforcedCluster;
let gateway: GatewayProcess;
let folder: string;
let env: Record<string, string>;
let admin: string;
let waitingJob: string;
let userCount = 0;
const tokens: string[] = [];

async function userWith(...rights: string[]) {
  const user = `user-${userCount++}`;
  await rig.access.createUser({ name: user, grants: grants(...rights) });
  const { token, id } = await rig.access.createToken({ user });
  tokens.push(token);
  return { user, token, id };
}

/** A token of the right form, with another secret. */
const forged = (token: string, n = 0) => `${token.slice(0, -10)}${`${n}`.padStart(9, "A")}A`;

beforeAll(async () => {
  rig = await startEnforced();
  const { root, access, cluster } = rig;
  await root.admin().createTopic({ name: "shop", partitions: 1, keyIndex: true });
  await root.admin().createQueue({ name: "mail", partitions: 1 });
  await root.stream({ topic: "shop" }).append("a", [0]);
  waitingJob = (await root.queue({ name: "mail" }).add({ value: 0 })).address.replace("/", ".");
  tokens.push((admin = (await access.createToken({ user: "adm" })).token));
  folder = await mkdtemp(join(tmpdir(), "stratalog-http-access-"));
  const profile = { brokers: cluster.addresses.join(), tokenFile: join(folder, "token") };
  await writeFile(profile.tokenFile, admin);
  await mkdir(join(folder, "stratalog"));
  const profiles = JSON.stringify({ current: "admin", profiles: { admin: profile } });
  await writeFile(join(folder, "stratalog/profiles.json"), profiles);
  env = { XDG_CONFIG_HOME: folder, STRATALOG_TOKEN: admin };
  gateway = await GatewayProcess.start(ALLOWED, { env });
});

afterAll(async () => {
  await gateway.stop("SIGKILL");
  await rig.stop();
  await rm(folder, { recursive: true });
});

function requestOf({ operationId, path, method, requestBody }): [string, Call] {
  const names = { topic: "shop", queue: "mail", job: waitingJob };
  const url = path.replaceAll(/\{(\w+)\}/g, (_all, name) => names[name]);
  const body = requestBody === undefined ? "" : LINE;
  return [url + (ROWS[operationId].query ?? ""), method === "post" ? { body } : {}];
}

it("every route has a row here, or needs no token and shows no name", async () => {
  expect(new Set(GUARDED.map(({ operationId }) => operationId))).toEqual(
    new Set(Object.keys(ROWS)),
  );
  await gateway.call("/v1/topics/shop/records", { token: admin });
  for (const { path } of OPERATIONS.filter((each) => !GUARDED.includes(each))) {
    expect(await gateway.call(path)).toMatchObject({
      status: 200,
      text: expect.not.stringContaining("shop"),
    });
  }
});

const CASES = GUARDED.flatMap((operation) =>
  Object.keys(operation.responses[200].content).map((type) => [
    operation.operationId,
    type,
    operation,
  ]),
);

it.each(CASES)("%s as %s needs a token with its permissions", async (name, type, operation) => {
  const [path, call] = requestOf(operation);
  const statusWith = async (token?: string) => {
    if (type === "application/json") return (await gateway.call(path, { ...call, token })).status;
    for await (const event of gateway.follow(path, { token })) {
      if (event.name !== "cursor") return event.data.status ?? 200;
    }
  };
  const ends = () =>
    Promise.all(
      ["shop", "mail"].map((topic) => rig.root.replay({ topic, from: "latest" }).start()),
    );
  const before = await ends();
  expect(await statusWith()).toBe(401);
  expect(await statusWith(forged(admin))).toBe(401);
  expect(await statusWith("foreign")).toBe(401);
  const { needs } = ROWS[name];
  for (const need of needs) {
    // Every permission on a name implies `describe`.
    const lacked = need.replace(/^describe/, "");
    const { token } = await userWith(...ALL_RIGHTS.filter((right) => !right.endsWith(lacked)));
    expect(await statusWith(token), `without ${need}`).toBe(403);
  }
  expect(await ends()).toEqual(before);
  expect(await statusWith((await userWith(...needs)).token)).toBe(200);
});

it("a condition and a job's result also need the permission to read", async () => {
  const conditional = async (...rights: string[]) => {
    const { token } = await userWith(...rights);
    return (await gateway.call("/v1/topics/shop/events?key=a&expected=some", { body: "1", token }))
      .status;
  };
  expect([await conditional(WRITE), await conditional(WRITE, READ)]).toEqual([403, 200]);

  await rig.root.admin().createQueue({ name: "sums", keepResultsMs: 600_000 });
  await using _worker = await rig.root.queue({ name: "sums" }).work({ handler: () => 17 });
  const { job } = await gateway.call("/v1/queues/sums/jobs", { body: "1", token: admin });
  const jobWith = async (right: string) => {
    const { token } = await userWith(`${right} topic sums`, `${right} group sums`);
    return await gateway.call(`/v1/queues/sums/jobs/${job}?waitMs=25000`, { token });
  };
  expect(await jobWith("describe")).toMatchObject({
    outcome: "done",
    resultError: { code: "ACCESS_DENIED" },
  });
  expect(await jobWith("read")).toMatchObject({ outcome: "done", result: { value: 17 } });
});

it.each([
  ["token", 401, ({ id }) => rig.access.revokeToken(id)],
  ["permission", 403, ({ user }) => rig.access.revoke(user, "all")],
])("revoking a %s ends streams and waits with %i", async (_what, status, revoke) => {
  const user = await userWith(READ, ...WATCH);
  const { token } = user;
  const streams = ["records", "records?key=a", "events?key=a"].map((end) =>
    gateway.follow(`/v1/topics/shop/${end}`, { token }),
  );
  for (const stream of streams) await eventsUntil(stream, "caughtUp");
  const waits = ["topics/shop/records?from=latest&", `queues/mail/jobs/${waitingJob}?`].map(
    (path) => gateway.call(`/v1/${path}waitMs=25000`, { token }),
  );
  // Five requests, and the buffers of the readers that wait: two of a topic, and two of a key.
  const waitingBytes = (5 * 64 + 2 * 1024 + 2 * 64) * 1024;
  await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe(waitingBytes);
  await revoke(user);
  await rig.root.stream({ topic: "shop" }).append("a", ["secret"]);
  for (const stream of streams) {
    const events = (await eventsUntil(stream)).filter(({ name }) => name !== "cursor");
    expect(events).toMatchObject([{ name: "problem", data: { status } }]);
  }
  expect(await Promise.all(waits)).toMatchObject([{ status }, { status }]);
  expect(await gateway.call("/v1/topics/shop/records", { token })).toMatchObject({ status });
});

it("serves no further page of records that it fetched before a permission was revoked", async () => {
  await rig.root.admin().createTopic({ name: "paged", partitions: 1 });
  const records = [1, 2, 3, 4].map((value) => ({ value }));
  await rig.root.producer().sendBatch({ topic: "paged", records });
  const { user, token } = await userWith("read topic paged", "describe topic paged");
  const other = await userWith("describe topic paged");
  const pageAt = (cursor: string, as: string) =>
    gateway.call(`/v1/topics/paged/records?max=1&cursor=${cursor}`, { token: as });
  const { cursor } = await pageAt((await pageAt("", token)).cursor, token);
  expect(await pageAt(cursor, other.token)).toMatchObject({ status: 403 });
  await rig.access.revoke(user, grants("read topic paged"));
  expect(await pageAt(cursor, token)).toMatchObject({ status: 403 });
});

it("a refused request disturbs no other of its token, and a new grant works at once", async () => {
  const { user, token } = await userWith(READ, WRITE);
  const stream = gateway.follow("/v1/topics/shop/records?from=latest", { token });
  await eventsUntil(stream, "caughtUp");
  const statusOf = async (path: string, body?: string) =>
    (await gateway.call(`/v1/${path}`, { token, body })).status;
  const statuses = () =>
    Promise.all([
      statusOf("topics/mail/records", "1"),
      statusOf("queues/mail/jobs", "1"),
      statusOf("topics/mail/records"),
      statusOf("topics/shop/records", "2"),
    ]);
  for (let round = 0; round < 2; round++) {
    expect(await statuses()).toEqual([403, 403, 403, 200]);
    expect((await eventsUntil(stream, "message")).at(-1).data.value).toBe(2);
  }
  await rig.access.grant(user, grants("read topic mail", "write topic mail"));
  expect(await statuses()).toEqual([200, 200, 200, 200]);
  await stream.return();
});

it("wrong tokens get no client, and displace none", async () => {
  const statusWith = async (token: string) =>
    (await gateway.call("/v1/topics/shop/records?max=1", { token })).status;
  const stream = gateway.follow("/v1/topics/shop/records?from=latest", { token: admin });
  await eventsUntil(stream, "caughtUp");
  const clientCount = await gateway.gauge("clients");
  const wrong = Array.from({ length: 40 }, (_, n) => statusWith(forged(admin, n)));
  expect(await statusWith(admin)).toBe(200);
  for (const status of await Promise.all(wrong)) expect([401, 429]).toContain(status);
  // Idle clients close in the meantime.
  expect(await gateway.gauge("clients")).toBeLessThanOrEqual(clientCount);
  await gateway.call("/v1/topics/shop/records", { token: admin, body: "3" });
  expect((await eventsUntil(stream, "message")).at(-1).data.value).toBe(3);
  await stream.return();
});

it("line breaks in keys, headers and values stay text in events", async () => {
  const text = "x\r\n\r\nevent: problem\ndata: {}\n\n";
  const path = `/v1/topics/shop/events?key=${encodeURIComponent(text)}`;
  const headers = { [`stratalog-header-${encodeURIComponent(text)}`]: encodeURIComponent(text) };
  for (const body of [text, "[\r\n\n1]"])
    await gateway.call(`${path}&raw=true`, { token: admin, body, headers });
  const stream = gateway.follow(path, { token: admin });
  const fields = { key: text, headers: [{ key: text, value: text }] };
  expect(await eventsUntil(stream, "caughtUp")).toMatchObject([
    { name: "cursor" },
    { name: "message", data: { ...fields, text } },
    { name: "message", data: { ...fields, value: [1] } },
    { name: "caughtUp" },
  ]);
  await stream.return();
});

describe("web pages", () => {
  let everywhere: GatewayProcess;
  beforeAll(async () => {
    everywhere = await GatewayProcess.start(["--host", "0.0.0.0", "--insecure", ...ALLOWED], {
      env,
    });
    return () => everywhere.stop("SIGKILL");
  });

  it.each([
    ["enforce", 200],
    ["report", 421],
    ["open", 421],
  ])("are refused in mode %s, where another Host gets %i", async (mode, status) => {
    // A new token, because a gateway remembers the mode for a few seconds for each.
    const { token: right } = await userWith(...ALL_RIGHTS);
    await rig.access.setMode(mode);
    onTestFinished(() => (mode === "open" ? undefined : rig.access.setMode("enforce")));
    for (const own of [gateway, everywhere]) {
      const anonymous = () =>
        own.call("/v1/topics/shop/records", { headers: { host: "other.test" } });
      await expect.poll(anonymous).toMatchObject({ status: mode === "enforce" ? 401 : 421 });
      for (const operation of GUARDED) {
        const [path, call] = requestOf(operation);
        const statusWith = async (headers: Record<string, string>) =>
          (await own.call(path, { ...call, token: right, headers })).status;
        for (const headers of [
          { origin: "http://localhost" },
          { origin: "null" },
          { "sec-fetch-site": "cross-site" },
        ]) {
          expect(await statusWith(headers)).toBe(403);
        }
        for (const host of ["localhost:1", "[::1]", "gateway.TEST:80"]) {
          expect(await statusWith({ host })).toBe(200);
        }
        for (const host of ["other.test", "localhost.other.test", "localhost@other.test"]) {
          expect(await statusWith({ host })).toBe(status);
        }
      }
      const foreign = { token: "foreign", headers: { host: "other.test" } };
      expect(await own.call("/v1/topics/shop/records", foreign)).toMatchObject({ status: 401 });
    }
  });
});

it("the log has no token, key or query, and each of its lines is one entry", async () => {
  // Only failures of the cluster are logged, so the gateway's cluster is a port that hangs up.
  await using closed = await TcpBalancer.start();
  await using own = await GatewayProcess.start(["--brokers", closed.address], { env });
  const text = encodeURIComponent('private\n{"forged":1}\n');
  const headers = { "stratalog-header-note": text, "idempotency-key": "private" };
  const answers = await Promise.all(
    GUARDED.filter(({ operationId }) => ROWS[operationId].query?.startsWith("?key")).flatMap(
      (operation) => {
        const [path, call] = requestOf(operation);
        return [admin, undefined].map((token) =>
          own.call(path + text, { ...call, token, headers }),
        );
      },
    ),
  );
  for (const { status } of answers) expect(status).toBe(503);
  await own.stop();
  expect(own.log).toContain("a request failed");
  const log = own.log + gateway.log;
  for (const secret of [...tokens, "private", "forged"]) expect(log).not.toContain(secret);
  for (const line of log.trimEnd().split("\n")) expect(JSON.parse(line)).toHaveProperty("level");
});
