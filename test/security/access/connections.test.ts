// Who is on a gRPC connection. Plain HTTP/2 lets a test choose the connection of each call.
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { CallSession } from "../../../packages/server/gateways/src/grpc/call-stream/call-session.ts";
import {
  canMakeCertificates,
  makeCertificates,
  pemOf,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

const OK = { "grpc-status": "0" };
const RESOURCE_EXHAUSTED = { "grpc-status": "8", "grpc-retry-pushback-ms": "1000" };
const UNAUTHENTICATED = { "grpc-status": "16" };

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced();
});
afterAll(() => rig.stop());

function dial(): ClientHttp2Session {
  const session = connect(`http://${rig.cluster.addresses[0]}`);
  onTestFinished(() => session.destroy());
  return session;
}

/** The status of an empty unary call, or with `streamPath` of a stream that sends nothing. */
function statusOf(
  session: ClientHttp2Session,
  token?: string,
  streamPath?: string,
): Promise<IncomingHttpHeaders> {
  const call = session.request({
    ":method": "POST",
    ":path": `/stratalog.v1.${streamPath ?? "AccessService/DescribeAccess"}`,
    "content-type": "application/grpc",
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  });
  if (streamPath === undefined) call.end(new Uint8Array(5));
  return new Promise((resolve, reject) => {
    call.on("response", (headers) => "grpc-status" in headers && resolve(headers));
    call.on("trailers", resolve).on("error", reject).resume();
  });
}

async function tokenOf(user: string) {
  await rig.access.createUser({ name: user });
  return await rig.access.createToken({ user });
}

it("a connection serves each valid token, and no call without one", async () => {
  const [one, other] = [await tokenOf("one"), await tokenOf("other")];
  const second = await rig.access.createToken({ user: "one" });
  const session = dial();
  expect(await statusOf(session, one.token)).toMatchObject(OK);
  expect(await statusOf(session, other.token)).toMatchObject(OK);
  expect(await statusOf(session)).toMatchObject(UNAUTHENTICATED);
  expect(await statusOf(session, second.token)).toMatchObject(OK);
  expect(await statusOf(dial(), other.token)).toMatchObject(OK);
});

it("a revoked token ends its streams and its connection", async () => {
  const { token, id } = await tokenOf("leaver");
  const session = dial();
  const closed = once(session, "close");
  const paths = [
    "ProduceService/ProduceStream",
    "FetchService/Consume",
    "GroupService/GroupSession",
  ];
  const streams = paths.map((path) => statusOf(session, token, path));
  expect(await statusOf(session, token)).toMatchObject(OK);
  await rig.access.revokeToken(id);
  expect(await Promise.all(streams)).toMatchObject(paths.map(() => UNAUTHENTICATED));
  await closed;
});

it("a connection beyond the quota is refused and closed, until another one ends", async () => {
  const { token } = await tokenOf("many");
  await rig.access.setQuota("many", { connections: 1 });
  const [first, second] = [dial(), dial()];
  const closed = once(second, "close");
  expect(await statusOf(first, token)).toMatchObject(OK);
  expect(await statusOf(second, token)).toMatchObject(RESOURCE_EXHAUSTED);
  await closed;
  const waiting = rig.connect({ token }).access().describe();
  first.close();
  expect(await waiting).toMatchObject({ user: "many" });
});

it("a wait for a job works although the quota leaves it no connection of its own", async () => {
  const rights = grants("write topic mail", "describe group mail");
  await rig.access.createUser({ name: "waiter", grants: rights });
  const { token } = await rig.access.createToken({ user: "waiter" });
  await rig.root.admin().createQueue({ name: "mail", partitions: 1 });
  const queue = rig.connect({ token }).queue({ name: "mail" });
  await queue.settings();
  await rig.access.setQuota("waiter", { connections: 1 });
  expect(await queue.wait("0/7")).toMatchObject({ outcome: "not-found" });
});

it("a wait for a job gives up its connection when a send needs the last one of a quota", async () => {
  const permissions = grants("read topic *", "write topic *", "read group *");
  await rig.access.createUser({ name: "sender", grants: permissions });
  await rig.access.setQuota("sender", { connections: 3 });
  await rig.root.admin().createQueue({ name: "reports", partitions: 1 });
  await rig.root.admin().createTopic({ name: "audit", partitions: 1 });
  const { address } = await rig.root.queue({ name: "reports" }).add({ value: 1 });
  const log = rig.connect({ token: (await rig.access.createToken({ user: "sender" })).token });
  const queue = log.queue({ name: "reports" });
  await queue.wait("0/7");
  const outcome = queue.wait(address);

  await log.producer({ deliveryTimeoutMs: 30_000 }).send({ topic: "audit", value: "x" });

  await using _worker = await rig.root.queue({ name: "reports" }).work({ handler: () => {} });
  expect(await outcome).toMatchObject({ outcome: "done" });
});

it("a client that waits for a connection of its quota advises raising the quota", async () => {
  await rig.access.createUser({ name: "crowded", grants: grants("write topic *") });
  await rig.access.setQuota("crowded", { connections: 1 });
  await rig.root.admin().createTopic({ name: "crowded", partitions: 1 });
  const { token } = await rig.access.createToken({ user: "crowded" });
  // The first client has the only connection, and so keeps out both its own send and the second client.
  for (const _client of ["first", "second"]) {
    const said: string[] = [];
    const logger = { ...silentLogger, warn: (_fields, text) => void said.push(text) };
    const producer = rig.connect({ token }, { logger }).producer();
    producer.send({ topic: "crowded", value: "x" }).catch(() => {});
    const warning = () => said.find((text) => text.includes("quota of 1 connections"));
    await expect.poll(warning).toMatch(/raise that quota\.$/);
  }
});

it.skipIf(!canMakeCertificates("certificates as users"))(
  "a certificate names a user, and a login goes before it",
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "stratalog-access-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    makeCertificates(directory);
    const tls = {
      ca: pemOf(directory, "ca.crt"),
      cert: pemOf(directory, "client.crt"),
      key: pemOf(directory, "client.key"),
    };
    const secure = await startEnforced(
      { settings: tlsSettings("client", directory, "required") },
      { tls },
    );
    onTestFinished(() => secure.stop());
    await secure.root.admin().createTopic({ name: "orders", partitions: 1 });
    expect(await secure.access.describe()).toMatchObject({ user: "adm" });

    const producer = secure.connect().producer();
    const send = (topic: string): Promise<string> => codeOf(producer.send({ topic, value: "x" }));
    expect(await send("orders")).toBe("AUTHENTICATION_FAILED");
    await secure.access.createUser({
      name: "stratalog-client",
      grants: grants("write topic orders"),
    });
    expect([await send("orders"), await send("payroll")]).toEqual(["OK", "ACCESS_DENIED"]);

    const streamed = vi.spyOn(CallSession.prototype, "onMessage");
    onTestFinished(() => streamed.mockRestore());
    const config = { "index.keys": "true" };
    await secure.root.admin().createTopic({ name: "bank", partitions: 1, config });
    await secure.access.grant("stratalog-client", grants("describe topic bank"));
    const bank = secure.connect().stream({ topic: "bank" });
    expect(await codeOf(bank.read("a"))).toBe("ACCESS_DENIED");
    expect(await codeOf(secure.root.stream({ topic: "bank" }).read("a"))).toBe("OK");
    await secure.access.grant("stratalog-client", grants("read topic bank"));
    expect(await codeOf(bank.read("a"))).toBe("OK");
    expect(streamed.mock.calls.length).toBeGreaterThanOrEqual(3);

    await secure.access.disableUser("stratalog-client");
    expect(await codeOf(bank.read("a"))).toBe("AUTHENTICATION_FAILED");
    expect(await send("orders")).toBe("AUTHENTICATION_FAILED");
  },
);
