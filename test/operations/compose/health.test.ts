// The image's health check against a real broker, by the variables that it finds in a container.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { startTestCluster } from "@stratalog/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { canRun, repositoryRoot } from "../../kit/skips.ts";
import { startStrata } from "../../kit/strata/strata-process.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import {
  canMakeCertificates,
  makeCertificates,
  tlsSettings,
} from "../../kit/clusters/certificates.ts";
import { composeServices } from "./compose-files.ts";

type Settings = Readonly<Record<string, string | number>>;

const PATH = [dirname(process.execPath), process.env["PATH"]].join(delimiter);
const WITHOUT_NODE = { NODE_OPTIONS: "--no-such-option" };

const hasCurl = canRun({
  need: "curl",
  isMet: spawnSync("curl", ["--version"]).status === 0,
  name: "the health check without Node",
  reason: "curl is not installed",
});

/** Runs the check beside a broker with these settings; gives its code and what it said. */
function check(settings: Settings, path?: string, variables = {}): Promise<string> {
  const named = Object.entries(settings).map(([name, value]) => {
    return [`STRATALOG_${name.toUpperCase().replaceAll(".", "_")}`, `${value}`];
  });
  const program = join(repositoryRoot, "cluster/health.sh");
  const child = spawn("sh", path === undefined ? [program] : [program, path], {
    env: { PATH, ...Object.fromEntries(named), ...variables },
    stdio: ["ignore", "pipe", "inherit"],
  });
  let said = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (said += text));
  return new Promise((resolve) => child.once("close", (code) => resolve(`${code} ${said.trim()}`)));
}

async function temporaryFolder(): Promise<string> {
  // The comma and the space reach the broker's report, in the paths of the certificates.
  const folder = await mkdtemp(join(tmpdir(), "stratalog-health, "));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

/** Starts a broker process with a YAML file. Resolves with the path of its report, and its port. */
async function startReporting(folder: string, settings: Settings) {
  const ports = ["client", "peer", "http"].map((name) => [`listeners.${name}.port`, 0]);
  const all = { "node.id": 1, "data.dir": "data", ...Object.fromEntries(ports), ...settings };
  await writeFile(join(folder, "broker.yaml"), JSON.stringify(all));
  const report = join(folder, "health.json");
  const broker = spawn(process.execPath, [STRATA, "broker", "--config", "broker.yaml"], {
    cwd: folder,
    env: { STRATALOG_HEALTH_FILE: report },
    stdio: "ignore",
  });
  const ended = once(broker, "close");
  const kill = async () => {
    broker.kill("SIGKILL");
    await ended;
  };
  onTestFinished(kill);
  const text = () => (existsSync(report) ? readFileSync(report, "utf8") : "");
  await eventually("the broker reports its listener", () => text() !== "");
  return { report, port: JSON.parse(text()).port, kill };
}

describe("the health check", () => {
  it("finds a gateway, unless that runs in a broker's container", async () => {
    const report = join(await temporaryFolder(), "health.json");
    const startGateway = async () => {
      const args = ["http", "--port", "0", "--brokers", "127.0.0.1:1"];
      const gateway = startStrata(args, { STRATALOG_HEALTH_FILE: report });
      onTestFinished(async () => {
        gateway.child.kill("SIGKILL");
        await gateway.finished;
      });
      await gateway.says("the gateway is listening");
    };
    await startGateway();
    expect(await check({ "health.file": report })).toBe("0 ok");
    const ofBroker = JSON.stringify({ host: "127.0.0.1", port: 1, hasTls: false });
    await writeFile(report, ofBroker);
    await startGateway();
    expect(readFileSync(report, "utf8")).toBe(ofBroker);
  });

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

  it.skipIf(!canMakeCertificates("the health check with a YAML file")).each([
    ["from the broker's report", "required", "localhost", true],
    ["by trying, if the report cannot be read", "none", "127.0.0.1", false],
  ] as const)("learns of TLS in a YAML file %s", async (_how, clientAuth, host, canRead) => {
    const folder = await temporaryFolder();
    makeCertificates(folder);
    const { report, port } = await startReporting(folder, {
      "listeners.http.host": host,
      // Relative paths, which the check must find from another directory.
      ...tlsSettings("http", ".", clientAuth),
    });
    const variables = canRead ? { "health.file": report } : { "listeners.http.port": port };
    // The shell gives this code for a missing program.
    await writeFile(join(folder, "curl"), "#!/bin/sh\nexit 127", { mode: 0o755 });
    expect(await check(variables, undefined, { PATH: folder + delimiter + PATH })).toBe("0 ok");
    if (!hasCurl) return;
    expect(await check({ "health.file": report }, undefined, WITHOUT_NODE)).toBe("0 ok");
  });

  it.skipIf(!hasCurl)("starts no Node while the reported listener answers", async () => {
    const [closed = 0, ...seeds] = await freePorts(4);
    const { report, kill } = await startReporting(await temporaryFolder(), {
      seeds: seeds.map((seed, index) => `${index + 1}@127.0.0.1:${seed}`).join(),
      "listeners.peer.port": seeds[0],
    });
    const settings = { "health.file": report };
    const variables = { ...WITHOUT_NODE, http_proxy: `http://127.0.0.1:${closed}` };
    expect(await check(settings, undefined, variables)).toBe("0 ok");
    const unready = await check(settings, "/readyz?replicas=caught-up", variables);
    expect(unready).toMatch(/^1 \{"ready":false.*\}$/);

    const ofAnotherBroker = { ...settings, "listeners.http.port": closed };
    expect(await check(ofAnotherBroker)).toContain(`1 no response from port ${closed}`);
    await kill();
    expect(await check(settings)).toMatch(/^1 no response .*ECONNREFUSED/);
  });

  it("is health.sh in Compose", async () => {
    const folder = await temporaryFolder();
    const { test } = composeServices("docker-compose.yml")["broker-1"].healthcheck;
    const args = ["-c", test.toString().replaceAll("/app/", "./")];
    const run = () => execFileSync("sh", args, { cwd: folder, env: { PATH } }).toString();
    await writeFile(join(folder, "health.sh"), '#!/bin/sh\necho sh "$1"', { mode: 0o755 });
    expect(run()).toBe("sh /readyz?replicas=caught-up\n");
  });
});
