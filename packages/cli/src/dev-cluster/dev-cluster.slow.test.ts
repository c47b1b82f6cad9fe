// Real processes, with a small program in place of the broker: it answers on the HTTP port of its
// configuration file.
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineTimers, sleep } from "@stratalog/base";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { brokerCommandLine } from "./broker-command-line.ts";
import { chosenPorts } from "./chosen-ports.ts";
import { DevCluster } from "./dev-cluster.ts";
import { DevDirectory } from "./dev-directory.ts";
import { httpGet } from "./http-probe.ts";
import { describeMovedPorts, usualPorts, withFreePorts } from "./port-plan.ts";
import { claimDirectory, findRunning } from "./run-claim.ts";

const FAKE_BROKER = `
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
const text = readFileSync(process.argv[process.argv.indexOf("--config") + 1], "utf8");
const port = Number(/listeners.http.port: (\\d+)/.exec(text)[1]);
if (process.argv.includes("fail=true")) { console.error("cannot start, on purpose"); process.exit(3); }
if (process.argv.includes("held=true")) { console.error("strata: DIRECTORY_IN_USE"); process.exit(6); }
if (process.argv.includes("out=2") && text.includes("node.id: 2")) { console.error("broker 2 was decommissioned"); process.exit(1); }
if (process.argv.includes("silent=true")) setInterval(() => {}, 1000);
else createServer((_, response) => response.end("ok")).listen(port, "127.0.0.1");
const stop = () => { console.error("stopped gracefully"); process.exit(0); };
process.on("disconnect", stop);
if (!process.connected) stop();
console.error("settings: " + process.env.STRATALOG_NODE_ID);
`;

let folder = "";
let programPath = "";
let cluster: DevCluster | undefined;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-dev-"));
  programPath = join(folder, "fake-broker.mjs");
  await writeFile(programPath, FAKE_BROKER);
  cluster = undefined;
});

afterEach(async () => {
  await cluster?.killAll();
  await rm(folder, { recursive: true });
});

const ends: string[] = [];
function options(brokerCount?: number, settings: readonly string[] = []) {
  ends.length = 0;
  return {
    directory: new DevDirectory(join(folder, "data")),
    brokerCount,
    program: { args: [programPath], settings },
    signal: new AbortController().signal,
    onUnexpectedEnd: (id: number) => ends.push(`broker ${id}`),
    onDecommissioned: (id: number) => ends.push(`broker ${id} is out`),
  };
}

async function start(brokerCount?: number): Promise<DevCluster> {
  cluster = await DevCluster.start(options(brokerCount));
  return cluster;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    // ESRCH: there is no such process.
    return false;
  }
}

describe("DevCluster", () => {
  it("starts each broker as a process, and stops all of them gracefully", async () => {
    const { plan, directory, clientAddresses, ...rest } = await start();
    expect(rest).toBeDefined();
    expect(plan.brokers.map(({ id }) => id)).toEqual([1, 2, 3]);
    expect(clientAddresses).toHaveLength(3);
    const run = await directory.readRun();
    expect(run?.supervisorPid).toBe(process.pid);
    for (const { httpPort } of plan.brokers) {
      await expect.poll(() => httpGet(httpPort, "/healthz")).toEqual({ status: 200, body: "ok" });
    }
    await cluster?.stop();
    expect(await readFile(directory.logPath(2), "utf8")).toContain("stopped gracefully");
    expect(await directory.readRun()).toBeUndefined();
    expect(run?.brokers.every(({ pid }) => !isAlive(pid))).toBe(true);
    expect(ends).toEqual([]);
  });

  it("kills a broker, which is no unexpected end, and starts it again", async () => {
    const running = await start();
    const before = running.pidOf(2) ?? 0;
    await running.kill(2);
    expect(running.pidOf(2)).toBeUndefined();
    expect(isAlive(before)).toBe(false);
    expect(await readFile(running.directory.logPath(2), "utf8")).not.toContain("gracefully");
    await running.restart(2);
    expect(running.pidOf(2)).not.toBe(before);
    expect(ends).toEqual([]);
    process.kill(running.pidOf(3) ?? 0, "SIGKILL");
    await expect.poll(() => ends).toEqual(["broker 3"]);
  });

  it("resumes a directory with its brokers, and refuses a lower number", async () => {
    const first = await start(2);
    await first.stop();
    cluster = undefined;
    await expect(DevCluster.start(options(1))).rejects.toThrow("a cluster of 2 brokers, not 1");
    const second = await start();
    expect(second.plan.brokers.map(({ id }) => id)).toEqual([1, 2]);
  });

  it("goes on without a decommissioned broker, and grows by numbers that were never used", async () => {
    cluster = await DevCluster.start(options(2, ["out=2"]));
    expect(ends).toEqual(["broker 2 is out"]);
    await cluster.stop();
    expect((await start(3)).plan.brokers.map(({ id }) => id)).toEqual([1, 3, 4]);
  });

  it("leaves nothing behind when a broker cannot start, and shows why", async () => {
    await expect(DevCluster.start(options(3, ["fail=true"]))).rejects.toThrow(
      /stopped while it started \(exit code 3\)[^]*cannot start, on purpose/,
    );
    expect(await new DevDirectory(join(folder, "data")).readRun()).toBeUndefined();
  });

  it("says what to do about a broker that was started by hand and still runs", async () => {
    await expect(DevCluster.start(options(1, ["held=true"]))).rejects.toMatchObject({
      code: "DIRECTORY_IN_USE",
      message: expect.stringMatching(/^broker 1 is already running.* Ctrl-C in its terminal/),
    });
  });

  it("aborts a pending start, and leaves nothing behind", async () => {
    const stop = new AbortController();
    const starting = DevCluster.start({ ...options(2, ["silent=true"]), signal: stop.signal });
    const directory = new DevDirectory(join(folder, "data"));
    let run = await directory.readRun();
    while (run === undefined || run.brokers.length < 2) {
      await sleep(machineTimers, 25);
      run = await directory.readRun();
    }
    stop.abort();
    await expect(starting).rejects.toMatchObject({ name: "AbortError" });
    expect(run.brokers.some(({ pid }) => isAlive(pid))).toBe(false);
    expect(await directory.readRun()).toBeUndefined();
  });

  it("ignores broker settings in the environment", async () => {
    process.env["STRATALOG_NODE_ID"] = "77";
    try {
      const { directory } = await start(1);
      expect(await readFile(directory.logPath(1), "utf8")).toContain("settings: undefined");
    } finally {
      delete process.env["STRATALOG_NODE_ID"];
    }
  });
});

describe("a directory that is taken", () => {
  const supervisor = `
    import { writeFileSync } from "node:fs";
    import { spawn } from "node:child_process";
    const [program, config] = process.argv.slice(2);
    const child = spawn(process.execPath, [program, "--config", config],
      { stdio: ["ignore", "ignore", "ignore", "ipc"], detached: true });
    child.once("spawn", () => console.log(child.pid));
    setInterval(() => {}, 1000);
  `;

  it("is refused while its supervisor runs, and free once supervisor and brokers have ended", async () => {
    const directory = new DevDirectory(join(folder, "data"));
    await directory.create();
    const plan = await withFreePorts([usualPorts(1)]);
    await directory.writePlan(plan);
    const httpPort = plan.brokers[0]?.httpPort ?? 0;
    await writeFile(directory.configPath(1), `listeners.http.port: ${httpPort}\n`);
    const path = join(folder, "supervisor.mjs");
    await writeFile(path, supervisor);
    const other = spawn(process.execPath, [path, programPath, directory.configPath(1)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const pid = await new Promise<number>((resolve) => {
      other.stdout.once("data", (chunk) => resolve(Number(String(chunk))));
    });
    const supervisorPid = other.pid ?? 0;
    await directory.writeRun({ version: 1, supervisorPid, brokers: [{ id: 1, pid }] });
    await expect.poll(() => httpGet(httpPort, "/healthz")).toBeDefined();
    expect((await findRunning(directory))?.run.brokers).toEqual([{ id: 1, pid }]);
    await expect(DevCluster.start(options())).rejects.toMatchObject({ code: "DIRECTORY_IN_USE" });

    // The supervisor dies without a word: its broker notices by itself, and the directory can be
    // used again.
    other.kill("SIGKILL");
    await expect.poll(() => isAlive(pid)).toBe(false);
    expect(await findRunning(directory)).toBeUndefined();
    await claimDirectory(directory);
    expect((await directory.readRun())?.supervisorPid).toBe(process.pid);
  });

  it("is free when its supervisor died during the start and this process has its id now", async () => {
    const directory = new DevDirectory(join(folder, "data"));
    await directory.create();
    await directory.writeRun({ version: 1, supervisorPid: process.pid, brokers: [] });
    await claimDirectory(directory);
    expect(await directory.readRun()).toMatchObject({ supervisorPid: process.pid });
  });

  it("is refused when it cannot be created or its files are damaged", async () => {
    const file = join(folder, "file");
    await writeFile(file, "");
    await expect(new DevDirectory(join(file, "below")).create()).rejects.toMatchObject({
      code: "DIRECTORY_UNUSABLE",
    });
    await expect(new DevDirectory("/proc/self/none").create()).rejects.toMatchObject({
      code: "DIRECTORY_UNUSABLE",
    });
    const directory = new DevDirectory(folder);
    await writeFile(directory.planPath, "{}");
    await expect(directory.readPlan()).rejects.toThrow("is damaged");
  });
});

describe("brokerCommandLine", () => {
  it("is short for a directory below this one, and quotes words for the shell", () => {
    expect(brokerCommandLine(new DevDirectory(".stratalog"), 2, [])).toBe(
      "npx stratalog broker --config .stratalog/broker-2.yaml",
    );
    expect(brokerCommandLine(new DevDirectory("/it's"), 2, ["rack=a b"])).toBe(
      "npx stratalog broker --config '/it'\\''s/broker-2.yaml' --set 'rack=a b'",
    );
  });
});

describe("withFreePorts", () => {
  it("replaces a port only while it is taken, and then by the same one each time", async () => {
    const { brokers: wanted } = await withFreePorts([
      { id: 1, clientPort: 1, peerPort: 2, httpPort: 3 },
    ]);
    const server = await new Promise<Server>((resolve) => {
      const listening = createServer().listen(wanted[0]?.clientPort, "127.0.0.1", () =>
        resolve(listening),
      );
    });
    const moved = await withFreePorts(wanted);
    const again = await withFreePorts(wanted, moved.brokers);
    await new Promise((resolve) => server.close(resolve));
    expect(moved.brokers[0]).toEqual({ ...wanted[0], clientPort: expect.any(Number) });
    expect(moved.brokers).not.toEqual(wanted);
    expect(again).toEqual(moved);
    expect((await withFreePorts(wanted, moved.brokers)).brokers).toEqual(wanted);
  });

  it("are described when they differ from the default ones", () => {
    const brokers = [usualPorts(1), { ...usualPorts(2), clientPort: 40_001, httpPort: 40_002 }];
    expect(describeMovedPorts({ version: 1, brokers })).toBe(
      "Other programs are using the usual ports 9115 (now 40001), 9664 (now 40002).",
    );
    expect(describeMovedPorts({ version: 1, brokers: [usualPorts(1)] })).toBeUndefined();
  });
});

it("plans a single broker on a port that --set chooses, and refuses one port for several", async () => {
  const settings = ["listeners.client.port=28405"];
  await expect(DevCluster.start(options(3, settings))).rejects.toThrow("use --brokers 1");
  cluster = await DevCluster.start(options(1, settings));
  expect(cluster.plan.brokers).toMatchObject([{ clientPort: 28405 }]);
  expect(describeMovedPorts(cluster.plan, chosenPorts(settings)) ?? "").not.toContain("28405");
});
