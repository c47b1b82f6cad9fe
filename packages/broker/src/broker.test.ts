import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { createGrpcPort } from "@stratalog/gateways";
import { type FileSystem, FileSystemError, NodeFileSystem } from "@stratalog/log-store";
import { type FileHandle } from "@stratalog/log-store/testing";
import { callUnary, createServiceClient, type Contract } from "@stratalog/protocol";
import { type ServiceClient } from "@stratalog/protocol/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Broker, startBroker } from "./broker.ts";
import { loadBrokerConfig } from "./config/load-broker-config.ts";
import { type Environment, nodeEnvironment } from "./environment.ts";
import { absentSeeds } from "./testing/absent-seeds.ts";

// Tests of one broker on real ports and files.

let directory = "";
const fatal: string[] = [];

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "stratalog-broker-"));
  fatal.length = 0;
});

afterEach(async () => {
  await rm(directory, { recursive: true, force: true });
  expect(fatal).toEqual([]);
});

/** A disk that refuses every sync from a moment on, as a dying one does. */
function failingFileSystem(disk: { readonly isBroken: boolean }): FileSystem {
  const real = new NodeFileSystem();
  return new Proxy(real, {
    get(target, name) {
      if (name !== "open") {
        const member: unknown = Reflect.get(target, name);
        return typeof member === "function" ? member.bind(target) : member;
      }
      return async (...call: Parameters<FileSystem["open"]>): Promise<FileHandle> => {
        const handle = await target.open(...call);
        const refused = (): Promise<never> =>
          Promise.reject(new FileSystemError("EIO", "dataSync", handle.path));
        const sync = handle.dataSync.bind(handle);
        handle.dataSync = () => (disk.isBroken ? refused() : sync());
        if (call[2] === "synced") {
          const write = handle.appendUncached.bind(handle);
          handle.appendUncached = (...args) => (disk.isBroken ? refused() : write(...args));
        }
        return handle;
      };
    },
  });
}

function start(...flags: readonly string[]): Promise<Broker> {
  return startOn(new NodeFileSystem(), ...flags);
}

function startOn(fileSystem: FileSystem, ...flags: readonly string[]): Promise<Broker> {
  return startIn({ fileSystem }, ...flags);
}

function startIn(overrides: Partial<Environment>, ...flags: readonly string[]): Promise<Broker> {
  const ports = ["client", "peer", "http"].map((port) => `listeners.${port}.port=0`);
  const own = ["node.id=1", `data.dir=${join(directory, "data")}`, "wal.file.bytes=1048576"];
  const config = loadBrokerConfig({ flags: [...own, ...ports, ...flags] });
  const onFatal = (reason: string): void => void fatal.push(reason);
  const environment = nodeEnvironment(config, { logger: silentLogger, onFatal });
  return startBroker({ ...environment, ...overrides }, config);
}

async function page(broker: Broker, path: string): Promise<{ status: number; body: string }> {
  const answer = await fetch(`http://127.0.0.1:${broker.ports.http}${path}`);
  return { status: answer.status, body: await answer.text() };
}

/** The code that a call ends with, or OK. */
async function ask(
  broker: Broker,
  call: (admin: ServiceClient<Contract["AdminService"]>, deadlineMs: number) => Promise<unknown>,
): Promise<string> {
  const address = `127.0.0.1:${broker.ports.client}`;
  const admin = createServiceClient("AdminService", { address });
  try {
    await call(admin, Date.now() + DEADLINES.waitMs);
    return "OK";
  } catch (error) {
    return error instanceof Error && "code" in error ? String(error.code) : String(error);
  } finally {
    admin.close();
  }
}

function listTopics(broker: Broker): Promise<string> {
  return ask(broker, (admin, deadlineMs) =>
    callUnary((...call) => admin.listTopics(...call), {}, { deadlineMs }),
  );
}

/** The deadline is short, because a broker with a broken disk never answers this call. */
function createTopic(broker: Broker): Promise<string> {
  const deadlineMs = Date.now() + 2_000;
  return ask(broker, (admin) =>
    callUnary((...call) => admin.createTopic(...call), { name: "orders" }, { deadlineMs }),
  );
}

describe("a broker alone", () => {
  it("is ready once it has formed a cluster of its own, and comes back as part of it", async () => {
    const first = await start();
    await first.ready;
    expect(await page(first, "/readyz")).toMatchObject({ status: 200 });
    expect(await listTopics(first)).toBe("OK");
    await Promise.all([first.stop(), first.stop()]);
    const second = await start();
    await second.ready;
    expect(await listTopics(second)).toBe("OK");
    await second.stop();
  });

  it("reports NOT_SERVING to health checks before it hands leaderships over", async () => {
    const told: boolean[] = [];
    const openClientPort: Environment["openClientPort"] = (options) => {
      const port = createGrpcPort({ ...options, tls: undefined });
      const setServing = port.setServing.bind(port);
      port.setServing = (isServing) => {
        told.push(isServing);
        setServing(isServing);
      };
      return port;
    };
    const broker = await startIn({ openClientPort });
    await broker.ready;
    expect(told.at(-1)).toBe(true);
    const stopped = broker.stop();
    expect(told.at(-1)).toBe(false);
    await stopped;
  });

  it("releases everything when it cannot start", async () => {
    const first = await start();
    const port = first.ports.client;
    await expect(start()).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });
    const other = `data.dir=${join(directory, "other")}`;
    const taken = start(other, `listeners.client.port=${port}`);
    await expect(taken).rejects.toMatchObject({ code: "ADDRESS_IN_USE" });
    const next = await start(other);
    await next.stop();
    await first.stop();
  });
});

describe("a broker whose disk fails", () => {
  it("reports a fatal error, and is unhealthy from then on", async () => {
    const disk = { isBroken: false };
    const broker = await startOn(failingFileSystem(disk));
    await broker.ready;
    expect(await page(broker, "/healthz")).toMatchObject({ status: 200 });
    expect(Object.values(await page(broker, "/membership"))).toContain("member\n");
    disk.isBroken = true;
    while (fatal.length === 0) expect(await createTopic(broker)).not.toBe("OK");
    expect(fatal).toEqual(["the log store cannot write"]);
    const health = await page(broker, "/healthz");
    expect(health.status).toBe(503);
    expect(health.body).toContain("the log store cannot write");
    fatal.length = 0;
    // In production the process ends here. In this test `stop` must still release the files.
    await broker.stop();
  });
});

describe("a broker whose cluster has not formed", () => {
  it("is healthy but not ready, with a reason, and clients get an error that they retry", async () => {
    using seeds = await absentSeeds();
    const broker = await start(seeds.flag);
    expect(await page(broker, "/healthz")).toMatchObject({ status: 200 });
    const readiness = await page(broker, "/readyz");
    expect(readiness.status).toBe(503);
    expect(readiness.body).toContain("has not formed");
    expect(await listTopics(broker)).toBe("CLUSTER_NOT_FORMED");
    await broker.stop();
  });

  it("stops immediately and rejects `ready`", async () => {
    using seeds = await absentSeeds();
    const broker = await start(seeds.flag, "shutdown.timeout.ms=600000");
    await broker.stop();
    await expect(broker.ready).rejects.toMatchObject({ code: "CLOSED" });
  });
});
