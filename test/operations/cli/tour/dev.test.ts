// The life of a development cluster, as its user sees it: start, second start, Ctrl-C, resume.
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { get } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestCluster } from "@stratalog/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { freePorts } from "../../../kit/clusters/free-ports.ts";
import { runsLong } from "../../../kit/long-tests.ts";
import { canRun, outsideFolder } from "../../../kit/skips.ts";
import { STRATA } from "../../../kit/strata/strata-program.ts";
import { RunningProgram, startStrata, strata } from "../../../kit/strata/strata-process.ts";

let folder = "";
let running: RunningProgram | undefined;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-dev-"));
  running = undefined;
});

afterEach(async () => {
  running?.child.kill("SIGINT");
  await running?.finished;
  await rm(folder, { recursive: true });
});

async function startDev(...flags: readonly string[]): Promise<RunningProgram> {
  running = startStrata(["dev", "--data", folder, ...flags]);
  await running.says("Ctrl-C stops the cluster");
  return running;
}

/** Process ids of brokers that `strata dev` printed. */
function brokerPids({ stderr }: { readonly stderr: string }): number[] {
  return [...stderr.matchAll(/^ *\d+ +(\d+) +127\.0\.0\.1:\d+/gm)].map(([, pid]) => Number(pid));
}

function clientAddresses({ stderr }: { readonly stderr: string }): string {
  return [...stderr.matchAll(/^ *\d+ +\d+ +(127\.0\.0\.1:\d+)/gm)].map(([, to]) => to).join(",");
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

describe("strata dev", () => {
  it("keeps a change in its directory from going to the default profile", async () => {
    await using production = await startTestCluster({ brokers: 1 });
    running = startStrata(["dev", "--data", join(folder, ".stratalog"), "--brokers", "1"]);
    await running.says("Ctrl-C stops the cluster");
    const dev = clientAddresses(running);
    const place = { cwd: folder, env: { XDG_CONFIG_HOME: folder } };
    const run = (line: string) =>
      new RunningProgram(process.execPath, [STRATA, ...line.split(" ")], place).finished;
    await run(`profile add production --brokers ${production.addresses[0]}`);
    expect(await run("topic create orders --profile production")).toMatchObject({ code: 0 });
    for (const line of ["topic delete orders --yes", "consume orders --group billing"]) {
      const { code, stderr } = await run(line);
      expect(code).toBe(1);
      expect(stderr).toContain(`--profile production for the first, or --brokers ${dev}`);
    }
    expect((await run("topic list")).stdout).toContain("orders");

    await run(`profile add production --brokers ${dev}`);
    expect(await run("topic create orders")).toMatchObject({ code: 0 });
  });

  it("says at a second start what runs where, stops everything at Ctrl-C, resumes, and leaves no broker when killed", async () => {
    const first = await startDev();
    const pids = brokerPids(first);
    expect(pids).toHaveLength(3);
    const second = await strata(["dev", "--data", folder]);
    expect(second.code).toBe(0);
    expect(second.stderr).toContain("A cluster is running in");
    expect(brokerPids(second)).toEqual(pids);
    const tour = await strata(["dev", "--data", folder, "--tour", "--exit"]);
    expect(tour.code).toBe(1);

    const brokers = ["--brokers", clientAddresses(first)];
    const created = await strata(["topic", "create", "kept", "--partitions", "3", ...brokers]);
    expect(created).toMatchObject({ code: 0 });
    const produced = await strata(["produce", "kept", ...brokers], { input: "one\ntwo\nthree\n" });
    expect(produced).toMatchObject({ code: 0 });

    first.child.kill("SIGINT");
    expect((await first.finished).code).toBe(0);
    expect(pids.some(isAlive)).toBe(false);

    const resumed = await startDev();
    const replayed = await strata(["replay", "kept", "--brokers", clientAddresses(resumed)]);
    expect(replayed.stdout.trim().split("\n").toSorted()).toEqual(["one", "three", "two"]);

    resumed.child.kill("SIGKILL");
    await resumed.finished;
    expect(brokerPids(resumed)).toHaveLength(3);
    await expect.poll(() => brokerPids(resumed).filter(isAlive)).toEqual([]);
  });

  it("says that the tour needs three brokers", async () => {
    const tour = await strata(["dev", "--data", folder, "--brokers", "1", "--tour", "--exit"]);
    expect(tour.code).not.toBe(0);
    expect(tour.stderr).toContain("needs at least 3: pass --brokers 3");
  });
});

describe("the HTTP API of strata dev", () => {
  const urlIn = ({ stderr }: { readonly stderr: string }) => /^HTTP API: (.+)/m.exec(stderr)?.[1];

  /** `fetch` cannot set Host. */
  async function statusUnder(host: string, url: string): Promise<number> {
    const [response] = await once(get(url, { headers: { host }, agent: false }), "response");
    return response.resume().statusCode;
  }

  it("serves the cluster on the host of its client listener, and ends its streams at Ctrl-C", async () => {
    const [port] = await freePorts(1);
    const flags = ["--brokers", "1", "--http-port", `${port}`, "--allow-host", "dev.test"];
    const dev = await startDev(...flags, "--set", "listeners.client.host=127.0.0.2");
    expect(urlIn(dev)).toBe(`http://127.0.0.2:${port}`);
    expect(urlIn(await strata(["dev", "--data", folder]))).toBe(urlIn(dev));
    const brokers = clientAddresses(dev).replace("127.0.0.1", "127.0.0.2");
    await strata(["topic", "create", "orders", "--brokers", brokers]);
    const records = `${urlIn(dev)}/v1/topics/orders/records`;
    expect((await fetch(records, { method: "POST", body: "paid" })).status).toBe(200);
    expect(await statusUnder("dev.test", records)).toBe(200);
    expect(await statusUnder("other.test", records)).toBe(421);

    const printed = dev.stderr;
    const stream = await fetch(records, { headers: { accept: "text/event-stream" } });
    dev.child.kill("SIGINT");
    expect(await stream.text()).toContain("event: cursor");
    const stderr = `${printed}Stopping the brokers ...\n`;
    expect(await dev.finished).toEqual({ code: 0, stdout: "", stderr });
  });

  it("moves to a free port when its own is taken, keeps that, and can be turned off", async () => {
    const [port] = await freePorts(1);
    await using other = createServer().listen(port, "127.0.0.1");
    await once(other, "listening");
    const restart = async (...flags: readonly string[]) => {
      running?.child.kill("SIGINT");
      await running?.finished;
      return await startDev("--brokers", "1", ...flags);
    };
    const moved = await restart("--http-port", `${port}`);
    expect(moved.stderr).toContain(`The HTTP API is not on port ${port}`);
    expect(urlIn(moved)).toMatch(/^http:\/\/127\.0\.0\.1:/);
    expect((await fetch(`${urlIn(moved)}/healthz`)).status).toBe(200);
    expect(urlIn(await restart("--http-port", `${port}`))).toBe(urlIn(moved));

    expect((await restart("--no-http")).stderr).not.toContain("HTTP API");
    expect((await strata(["dev", "--data", folder])).stderr).not.toContain("HTTP API");
  });
});

const data = outsideFolder("TEST_HISTORIES");
const TOUR = "the tour on another project's history";
const runs =
  runsLong(TOUR, "`npm start` is tested with ours") &&
  canRun({
    need: "data",
    isMet: data !== undefined,
    name: TOUR,
    reason: "the test data is not there",
  });

describe.skipIf(!runs)("the tour with --events", () => {
  it("rebuilds git's tree at every mark, and leaves its own trees to compare", async () => {
    const events = join(data!, "kafkajs.jsonl");
    const flags = ["--data", folder, "--tour", "--exit", "--events", events];
    const { code, stdout, stderr } = await strata(["dev", ...flags]);
    expect(stdout, stderr).toMatch(/All \d+ checks passed/);
    expect(code).toBe(0);
    const trees = (await readdir(folder)).filter((name) => name.startsWith("tree-at-"));
    expect(trees).toHaveLength(4);
    for (const name of trees) {
      const ours = await readFile(join(folder, name), "utf8");
      const gits = await readFile(join(data!, `kafkajs.${name}`), "utf8");
      expect(ours === gits).toBe(true);
    }
  });
});

describe("strata dev --apply", () => {
  it("checks the file first, applies it without the secrets, and reaches a running cluster", async () => {
    const data = join(folder, "data");
    const file = join(folder, "stratalog.yaml");
    const dev = ["dev", "--data", data, "--brokers", "1", "--apply", file];
    await writeFile(file, "topics: [{ name: orders, partitons: 2 }]");
    expect(await strata(dev)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("yaml:1: "),
    });
    expect(await readdir(folder)).toEqual(["stratalog.yaml"]);

    await writeFile(
      file,
      "topics: [{ name: orders }]\nusers: [{ name: shop, passwordFile: absent }, { name: app, grants: [{ read: orders }] }]",
    );
    running = startStrata(dev);
    await running.says("Ctrl-C stops the cluster");
    expect(running.stderr).toContain("user shop is skipped");
    expect(running.stderr).toContain("grants are skipped");

    await writeFile(file, "topics: [{ name: orders, partitions: 2 }]");
    expect(await strata(dev)).toMatchObject({ code: 2 });
    expect(await strata([...dev, "--yes"])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("partitions: 1 -> 2"),
    });
  });
});
