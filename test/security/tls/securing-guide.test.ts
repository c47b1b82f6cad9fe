// Follows docs/operations/securing.md from an empty directory to a service that sends a record to
// three brokers over TLS. Only the hosts, ports and directories are replaced.
import { mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { codeOf, commandsOf } from "../../kit/repository/told-commands.ts";
import { repositoryRoot } from "../../kit/skips.ts";
import { RunningProgram, startStrata } from "../../kit/strata/strata-process.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

const PAGE = "docs/operations/securing.md";
const IDS = [1, 2, 3];
const [CLIENT_PORT, PEER_PORT, HTTP_PORT] = [9095, 9093, 9644];
const PRINTED_PORTS = [CLIENT_PORT, PEER_PORT, HTTP_PORT];

/** The reader's three machines, as ports and directories of this one. */
class Machines {
  readonly folder: string;
  readonly #ports: readonly number[];

  constructor(folder: string, ports: readonly number[]) {
    this.folder = folder;
    this.#ports = ports;
  }

  portOf(id: number, printed: number): number {
    return this.#ports[(id - 1) * PRINTED_PORTS.length + PRINTED_PORTS.indexOf(printed)]!;
  }

  localize(text: string): string {
    return text.replaceAll(
      /log-(\d):(\d+)/g,
      (_, id: string, port: string) => `127.0.0.1:${this.portOf(Number(id), Number(port))}`,
    );
  }

  async run(line: string): Promise<string> {
    const script = `strata() { "$NODE" "$PROGRAM" "$@"; }; ${this.localize(line)}`;
    const env = { XDG_CONFIG_HOME: this.folder, NODE: process.execPath, PROGRAM: STRATA };
    const shell = new RunningProgram("sh", ["-c", script], { cwd: this.folder, env });
    const { code, stdout, stderr } = await shell.finished;
    expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  async startBroker(id: number): Promise<RunningProgram> {
    const [printed = ""] = codeOf(PAGE, "yaml");
    const config = this.localize(printed)
      .replace("node.id: 1", `node.id: ${id}`)
      .replaceAll(/0\.0\.0\.0|log-\{id\}/g, "127.0.0.1")
      .replaceAll(/port: (\d+)/g, (_, port: string) => `port: ${this.portOf(id, Number(port))}`)
      .replaceAll("/etc/stratalog", join(this.folder, "production/broker"))
      .replace("/var/lib/stratalog", join(this.folder, `data-${id}`));
    const path = join(this.folder, `broker-${id}.yaml`);
    await writeFile(path, config);
    await this.run(`strata broker --config ${path} --check`);
    return startStrata(["broker", "--config", path]);
  }

  async metricsStatus(headers: Record<string, string>): Promise<number | undefined> {
    const ca = await readFile(join(this.folder, "production/ca.crt"));
    const url = `https://127.0.0.1:${this.portOf(1, HTTP_PORT)}/metrics`;
    return new Promise((resolve, reject) => {
      get(url, { ca, headers, agent: false }, (response) => {
        resolve(response.resume().statusCode);
      }).on("error", reject);
    });
  }
}

it("the guide to securing a cluster works as printed", async () => {
  const folder = await mkdtemp(join(tmpdir(), "stratalog-securing-"));
  const machines = new Machines(folder, await freePorts(IDS.length * PRINTED_PORTS.length));
  const brokers: RunningProgram[] = [];
  onTestFinished(async () => {
    for (const { child } of brokers) child.kill("SIGKILL");
    await Promise.all(brokers.map(({ finished }) => finished));
    await rm(folder, { recursive: true });
  });

  const commands = commandsOf(PAGE);
  const firstOnline = commands.findIndex((line) => line.startsWith("strata profile use"));
  for (const line of commands.slice(0, firstOnline)) await machines.run(line);
  const profiles = join(folder, "stratalog/profiles.json");
  await writeFile(profiles, machines.localize(await readFile(profiles, "utf8")));
  for (const id of IDS) brokers.push(await machines.startBroker(id));
  // A reader sees the brokers start before going on.
  await expect.poll(() => machines.metricsStatus({})).toBe(401);
  let terminal = "";
  for (const line of commands.slice(firstOnline)) terminal += await machines.run(line);
  expect(terminal).toContain("enforce");

  // The page continues with these steps of the guide to production.
  await machines.run("strata apply production/stratalog.yaml");
  const [program = ""] = codeOf("docs/operations/production.md", "js");
  await symlink(join(repositoryRoot, "node_modules"), join(folder, "node_modules"));
  await writeFile(join(folder, "production/shop.mjs"), machines.localize(program));
  expect(await machines.run('cd production && "$NODE" shop.mjs')).toBe("stored at offset 0\n");

  for (const line of commandsOf("docs/operations/monitoring.md")) await machines.run(line);
  const token = (await readFile(join(folder, "prometheus.token"), "utf8")).trim();
  expect(await machines.metricsStatus({ authorization: `Bearer ${token}` })).toBe(200);
  for (const { stdout } of brokers) expect(stdout).not.toMatch(/will refuse|pose as a broker/);
});
