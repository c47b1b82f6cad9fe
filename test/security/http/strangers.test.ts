// Callers that the brokers have not accepted cannot use up the HTTP gateway's memory.
import { once } from "node:events";
import type { Socket } from "node:net";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import {
  type EnforcedCluster,
  grants,
  startEnforced,
} from "../../kit/clusters/enforced-cluster.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { requestHead } from "../../kit/http/http-caller.ts";

const MIB = 1024 * 1024;
const MEMORY = ["--memory", "32MiB"];
const PATH = "/v1/topics/orders/records";

let rig: EnforcedCluster;
let gateway: GatewayProcess;

beforeAll(async () => {
  rig = await startEnforced();
  await rig.root.admin().createTopic({ name: "orders", partitions: 1 });
  gateway = await GatewayProcess.start(["--brokers", rig.cluster.addresses.join(), ...MEMORY]);
});

afterAll(async () => {
  await gateway.stop("SIGKILL");
  await rig.stop();
});

/** Begins more uploads than the memory has room for, and finishes none. */
function beginUploads(to: GatewayProcess, count: number, ...headers: string[]): Socket[] {
  const head = requestHead(`POST ${PATH}`, `content-length: ${4 * MIB}`, ...headers);
  const sockets = Array.from({ length: count }, () => to.sendRaw(head + "x".repeat(MIB)));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
  });
  return sockets;
}

async function statusOf(socket: Socket): Promise<number> {
  return Number(String((await once(socket.resume(), "data"))[0]).split(" ")[1]);
}

async function statusesOf(sockets: readonly Socket[]): Promise<number[]> {
  return [...new Set(await Promise.all(sockets.map(statusOf)))];
}

it("unfinished uploads without a valid token are refused, and a new service is served", async () => {
  expect(await statusesOf(beginUploads(gateway, 20))).toEqual([401]);
  expect(await statusesOf(beginUploads(gateway, 20, "authorization: Bearer a"))).toEqual([401]);
  expect(await gateway.gauge("memory_used_bytes")).toBe(0);
  const { token } = await rig.access.createToken({ user: "adm" });
  expect(await gateway.call(PATH, { token, body: "1" })).toMatchObject({ status: 200 });
  expect(await gateway.call(PATH, { token })).toMatchObject({ status: 200 });
});

it("anonymous gets the memory for bodies only while it may write", async () => {
  await rig.access.grant("anonymous", grants("read topic orders"));
  expect(await gateway.call(PATH)).toMatchObject({ status: 200 });
  expect(await statusesOf(beginUploads(gateway, 20))).toEqual([403]);
  const deletion = "POST /v1/topics/orders/events/delete?key=a";
  const unfinished = gateway.sendRaw(requestHead(deletion, "transfer-encoding: chunked"));
  onTestFinished(() => void unfinished.destroy());
  expect(await statusOf(unfinished)).toBe(403);

  await rig.access.grant("anonymous", grants("write topic orders"));
  const body = `{"text":"${"x".repeat(500_000)}"}\n`.repeat(8);
  expect(await gateway.call(`${PATH}/batch`, { body })).toMatchObject({ status: 200 });

  await rig.access.revoke("anonymous", "all");
  expect(await gateway.call(PATH, { body: "1" })).toMatchObject({ status: 401 });
  // A malformed batch shows whether the gateway still reads bodies.
  const malformed = () => gateway.call(`${PATH}/batch`, { body: "x" });
  await expect.poll(malformed, { interval: 500 }).toMatchObject({ status: 401 });
});

it("requests that wait for the brokers' check share an eighth of the memory", async () => {
  await using own = await GatewayProcess.start(["--brokers", "127.0.0.1:1", ...MEMORY]);
  const uploads = [...beginUploads(own, 30), ...beginUploads(own, 30, "authorization: Bearer a")];
  expect(await Promise.race(uploads.map(statusOf))).toBe(503);
  const usedBytes = await own.gauge("memory_used_bytes");
  expect(usedBytes).toBeGreaterThanOrEqual(4 * MIB);
  expect(usedBytes).toBeLessThan(4.5 * MIB);
});
