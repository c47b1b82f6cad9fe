// The image's health check against a real broker, by the variables that it finds in a container.
import { spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { startTestCluster } from "@stratalog/testing";
import { describe, expect, it } from "vitest";
import { freePorts } from "../kit/clusters/free-ports.ts";
import { repositoryRoot } from "../kit/skips.ts";
import {
  canMakeCertificates,
  makeCertificates,
  tlsSettings,
} from "../kit/clusters/certificates.ts";

/** Runs the check beside a broker with these settings; gives its code and what it said. */
function check(
  settings: Readonly<Record<string, string | number>>,
  ...args: readonly string[]
): Promise<string> {
  const named = Object.entries(settings).map(([name, value]) => {
    return [`STRATALOG_${name.toUpperCase().replaceAll(".", "_")}`, `${value}`];
  });
  const program = join(repositoryRoot, "cluster/health.mjs");
  const env = { PATH: process.env["PATH"], ...Object.fromEntries(named) };
  const child = spawn(process.execPath, [program, ...args], {
    env,
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (said += text));
  return new Promise((resolve) => child.once("close", (code) => resolve(`${code} ${said.trim()}`)));
}

describe("the health check", () => {
  it("leaves a broker alone that waits for others, and says to those who ask that it is not ready", async () => {
    const [port = 0, ...seeds] = await freePorts(4);
    const directory = await mkdtemp(join(tmpdir(), "stratalog-health-"));
    const flags = [
      "node.id=1",
      `data.dir=${directory}`,
      `seeds=${seeds.map((seed, index) => `${index + 1}@127.0.0.1:${seed}`).join()}`,
      `listeners.peer.port=${seeds[0]}`,
      "listeners.client.port=0",
      `listeners.http.port=${port}`,
    ];
    const config = loadBrokerConfig({ flags });
    const logger = silentLogger;
    const broker = await startBroker(nodeEnvironment(config, { logger }), config);
    const settings = { "listeners.http.port": port };
    expect(await check(settings)).toMatch(/^0 /);
    expect(await check(settings, "/readyz")).toMatch(/^1 \{"ready":false/);
    await broker.stop();
    await rm(directory, { recursive: true });
  });

  it("is done with 0 beside a broker that is ready, and says why it is not", async () => {
    const [port = 0] = await freePorts(1);
    const settings = { "listeners.http.port": port };
    expect(await check(settings)).toMatch(/^1 no response from port \d+: .*ECONNREFUSED/);
    await using _ = await startTestCluster({ settings });
    expect(await check(settings, "/readyz")).toBe('0 {"ready":true,"reasons":[]}');
  });

  it.skipIf(!canMakeCertificates("the health check over TLS"))(
    "shows the broker's own certificate where the port asks for one",
    async () => {
      const folder = await mkdtemp(join(tmpdir(), "stratalog-health-"));
      // Of names by which others reach the broker, and not the one that the check uses.
      makeCertificates(folder, ["broker-1"]);
      const [port = 0] = await freePorts(1);
      const settings = { "listeners.http.port": port, ...tlsSettings("http", folder, "required") };
      await using _ = await startTestCluster({ settings });
      expect(await check(settings, "/readyz")).toBe('0 {"ready":true,"reasons":[]}');
      await rm(folder, { recursive: true });
    },
  );
});
