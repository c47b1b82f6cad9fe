// A call stream outlives tokens and permissions, so each of its calls must be checked by itself.
import { machineTime, silentLogger } from "@stratalog/base";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { grpcTransport } from "../../../packages/client/src/grpc/grpc-connection.ts";
import {
  codeOf,
  type EnforcedCluster,
  grants,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";

const READ = grants("read topic bank");

let rig: EnforcedCluster;
beforeAll(async () => {
  rig = await startEnforced();
  const config = { "index.keys": "true" };
  await rig.root.admin().createTopic({ name: "bank", partitions: 1, config });
  await rig.root.stream({ topic: "bank" }).append("a", ["x".repeat(10_000)], { expected: "none" });
});
afterAll(() => rig.stop());

/** A new user with a token, and a connection whose reads are not retried. */
async function reader(user: string) {
  await rig.access.createUser({ name: user, grants: READ });
  const transport = grpcTransport({ ...machineTime, logger: silentLogger });
  const connection = transport.connect(rig.cluster.addresses[0]!);
  onTestFinished(() => connection.close());
  const read = (token?: string, key = "a") => {
    const request = { topic: "bank", key: Buffer.from(key) };
    const limits = { timeoutMs: 60_000, ...(token && { token }) };
    return codeOf(connection.call("StreamService", "read", request, limits));
  };
  return { read, ...(await rig.access.createToken({ user })) };
}

it("each call needs a token of its own, and the permission", async () => {
  const [{ read, token }, other] = [await reader("one"), await reader("other")];
  expect([await read(), await read(token)]).toEqual(["AUTHENTICATION_FAILED", "OK"]);
  expect(await read()).toBe("AUTHENTICATION_FAILED");
  await rig.access.revoke("one", READ);
  expect(await read(token)).toBe("ACCESS_DENIED");
  expect(await read(other.token)).toBe("OK");
});

it("a token that expires fails from then on, and the next one works", async () => {
  const { read, token } = await reader("brief");
  const brief = await rig.access.createToken({ user: "brief", lifetimeMs: 1_000 });
  await expect.poll(() => read(brief.token)).toBe("AUTHENTICATION_FAILED");
  expect(await read(token)).toBe("OK");
});

it("a token that is revoked fails, and the next one works", async () => {
  const { read, token, id } = await reader("leaver");
  expect(await read(token)).toBe("OK");
  await rig.access.revokeToken(id);
  const next = await rig.access.createToken({ user: "leaver" });
  expect([await read(token), await read(next.token)]).toEqual(["AUTHENTICATION_FAILED", "OK"]);
});

it("a call that is too large for the stream needs no larger quota of connections", async () => {
  const { read, token } = await reader("tight");
  await rig.access.setQuota("tight", { connections: 1 });
  expect(await read(token)).toBe("OK");
  // The SDK retries a call that is throttled because the stream's connection is still closing.
  await expect.poll(() => read(token, "k".repeat(20_000))).toBe("OK");
  expect(await read(token)).toBe("OK");
});

it("calls count towards the quotas, and need one connection", async () => {
  const { read, token } = await reader("slow");
  await rig.access.setQuota("slow", { fetch: 1, connections: 1 });
  expect([await read(token), await read(token)]).toEqual(["OK", "THROTTLED"]);
});
