import { mkdir, mkdtemp, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { type Command, CommanderError } from "commander";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { errorLine } from "../output/error-line.ts";
import { createProgram } from "../program.ts";

let staging: TestCluster;
let production: TestCluster;
let folder: string;
let label: string;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-safety-"));
  vi.stubEnv("XDG_CONFIG_HOME", folder);
  staging = await startTestCluster({ brokers: 1 });
  production = await startTestCluster({ brokers: 3 });
  await run(`profile add production --brokers ${production.addresses[0]}`);
  await run(`profile add staging --brokers ${staging.addresses[0]}`);
  label = `cluster: profile production at ${production.addresses[0]}`;
  await run("queue create kept -p 1 --keep-results 1d");
});

afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([staging.stop(), production.stop()]);
  await rm(folder, { recursive: true });
});

function everyCommand(command: Command): Command[] {
  return [command, ...command.commands.flatMap(everyCommand)];
}

function program() {
  const result = { state: "done", stdout: "", stderr: "" };
  const { signal } = new AbortController();
  const root = createProgram({
    output: {
      line: (text) => (result.stdout += `${text}\n`),
      note: (text) => (result.stderr += `${text}\n`),
      fields() {},
      progress() {},
    },
    signal,
    force: signal,
    outliveTerminal() {},
    setExitCode() {},
  });
  for (const command of everyCommand(root)) {
    command.configureOutput({ writeErr: (text) => (result.stderr += text) });
  }
  return { root, result };
}

/** Runs a command line in this process. With `typed`, it has a terminal. */
async function run(line: string, typed?: string) {
  const { root, result } = program();
  const { isTTY } = process.stderr;
  process.stderr.isTTY = typed !== undefined;
  const input = Object.assign(Readable.from([typed ?? "y\n"]), { isTTY: typed !== undefined });
  const stdin = vi.spyOn(process, "stdin", "get").mockReturnValue(input as typeof process.stdin);
  const prompt = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  await root.parseAsync(line.split(" "), { from: "user" }).catch((error: unknown) => {
    result.state = error instanceof CommanderError ? "unconfirmed" : "failed";
    if (result.state === "failed") result.stderr += `${errorLine(error)}\n`;
  });
  stdin.mockRestore();
  prompt.mockRestore();
  process.stderr.isTTY = isTTY;
  return result;
}

async function apply(text: string, flags = "") {
  await writeFile(join(folder, "file.yaml"), text);
  return await run(`apply ${join(folder, "file.yaml")} ${flags}`.trim());
}

describe("a command that deletes or revokes", () => {
  const ARGUMENTS: Readonly<Record<string, string>> = {
    "topic delete": "a --yes",
    "topic delete-records": "kept --before end --yes",
    "stream delete": "kept k",
    "group delete": "a --yes",
    "group reset-offsets": "a --to end --execute",
    "group delete-offsets": "a --topic kept --yes",
    "queue cancel": "kept 0/0",
    "queue purge": "kept --yes",
    "queue unschedule": "kept a",
    "queue delete": "a --yes",
    "cluster take-over": "",
    "archive replace": "",
    "access revoke": "a --all",
    "user delete": "a --yes",
  };
  const paths = everyCommand(program().root)
    .filter((each) => each.getOptionValue("notice") !== undefined && each.name() !== "apply")
    .map((each) => `${each.parent?.name()} ${each.name()}`);

  it.each(paths)("%s names its cluster once", async (path) => {
    const { state, stdout, stderr } = await run(`${path} ${ARGUMENTS[path] ?? "9"}`.trim());
    expect(state, stderr).not.toBe("unconfirmed");
    expect(stderr.split(label), stderr).toHaveLength(2);
    expect(stdout).not.toContain(label);
  });

  it("fails with one line in a script, and names the cluster first on a terminal", async () => {
    expect((await run("user delete a --yes --json")).stderr).toMatch(/^strata: [A-Z_]+: .*\n$/);
    expect((await run("user delete a --yes", "")).stderr).toContain(`${label}\nstrata: `);
  });

  it("names the cluster when it asks for --yes", async () => {
    expect((await run("topic delete kept")).stderr).toContain(`confirm with --yes\n${label}\n`);
  });
});

describe("a change that loses records", () => {
  it.each([
    ["topic alter kept --set retention.ms=30", "from unlimited to 30 ms"],
    ["topic alter kept --set retention.bytes=10GiB", "from unlimited to 10 GiB"],
    ["topic alter kept -r 1", "from 3 to 1"],
    ["queue alter kept --keep-results none", "from 1 day to none"],
    ["queue alter kept --remove-done", "finished jobs are deleted"],
    ["queue create other --topic kept --from start --remove-done", "finished jobs are deleted"],
  ])("is not made by `%s` unless it is confirmed", async (line, words) => {
    const before = await run("export");
    for (const typed of [undefined, "\n", "no\n", ""]) {
      const { state, stderr } = await run(line, typed);
      expect(state, stderr).toBe("unconfirmed");
      expect(stderr).toContain(`${label}\nwarning: `);
      expect(stderr).toContain(words);
    }
    expect((await run(`${line} --dry-run`)).state).toBe("done");
    expect(await run("export")).toEqual(before);
  });

  it("is made after y or --yes, and a harmless one at once", async () => {
    const alter = "topic alter kept --set retention.ms";
    expect((await run(`${alter}=30d`, "y\n")).stdout).toContain("2592000000");
    expect((await run(`${alter}=2d --yes`)).stdout).toContain("172800000");
    expect(await run(`${alter}=-1`)).toMatchObject({ state: "done", stderr: "" });
  });

  it.each(["6M", "soon", "1 --set segment.ms=x"])(
    "fails without a question for %s",
    async (text) => {
      const { stderr } = await run(`topic alter kept --set retention.ms=${text}`);
      expect(stderr).toMatch(/^strata: INVALID_CONFIG: .*\n$/);
    },
  );

  it("also needs a confirmation without a profile", async () => {
    const brokers = `--brokers ${staging.addresses[0]}`;
    const created = await run(`topic create brief -p 1 -c retention.ms=90 ${brokers}`);
    expect(created.stderr).toContain("for days, write 90d");
    for (const setting of ["retention.ms=30", "cleanup.policy=compact,delete"]) {
      const { state, stderr } = await run(`topic alter brief --set ${setting} ${brokers}`);
      expect(state, stderr).toBe("unconfirmed");
      expect(stderr).toContain("confirm with --yes");
    }
  });
});

it("topic create says in words which retention it was given", async () => {
  expect(await run("topic create short -p 1 -c retention.ms=6m -c retention.bytes=500")).toEqual({
    state: "done",
    stdout: "created short: 1 partition, 3 replicas each\n",
    stderr: "retention.ms is 6 minutes\nretention.bytes is 500 bytes\n",
  });
});

it("produce does not take an import for a missing setting", async () => {
  await run("topic create imported -p 1 -c import.source=old");
  await writeFile(join(folder, "lines"), "one\n");
  const { stderr } = await run(`produce imported --file ${join(folder, "lines")}`);
  expect(stderr).toContain("is being imported");
  expect(stderr).not.toContain("topic alter");
});

it("a profile with another release's field works, and keeps that field", async () => {
  const home = join(folder, "other");
  const path = join(home, "stratalog", "profiles.json");
  const old = { brokers: production.addresses[0], confirm: true };
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, JSON.stringify({ current: "old", profiles: { old } }));
  vi.stubEnv("XDG_CONFIG_HOME", home);
  onTestFinished(() => void vi.stubEnv("XDG_CONFIG_HOME", folder));
  expect((await run("topic list")).stdout).toContain("kept");
  await run(`profile add staging --brokers ${staging.addresses[0]}`);
  expect(JSON.parse(await readFile(path, "utf8")).profiles.old).toEqual(old);
});

it("refuses a named profile while STRATALOG_BROKERS leads to another cluster", async () => {
  vi.stubEnv("STRATALOG_BROKERS", production.addresses.join());
  onTestFinished(() => void vi.stubEnv("STRATALOG_BROKERS", undefined));
  const refused = { state: "failed", stderr: expect.stringContaining("unset the variable") };
  expect(await run("topic delete kept --yes --profile staging")).toMatchObject(refused);
  expect(await run("topic list --profile staging")).toMatchObject(refused);
  expect(await apply("profile: staging\ntopics: [{ name: stray }]")).toMatchObject(refused);
  const flag = `--brokers ${production.addresses[1]}`;
  for (const flags of ["", " --profile production", ` --profile staging ${flag}`]) {
    const { stdout } = await run(`topic list${flags}`);
    expect(stdout).toContain("kept");
    expect(stdout).not.toContain("stray");
  }
});

describe("apply", () => {
  it("goes to the file's profile, and never to another by default", async () => {
    const topics = "\ntopics: [{ name: trial, partitions: 1 }]";
    expect((await apply(`profile: staging${topics}`)).stderr).toMatch(/^cluster: profile staging/);
    expect((await apply(`profile: absent${topics}`)).state).toBe("failed");
    expect((await apply(`profile: staging${topics}`, "--profile production")).state).toBe("failed");
    expect((await run("topic list")).stdout).not.toContain("trial");
    expect((await run("topic list --profile staging")).stdout).toContain("trial");
  });

  it("takes addresses as they are given, and warns if the file's profile has others", async () => {
    const flags = `--brokers ${staging.addresses[0]}`;
    expect((await apply("profile: absent", flags)).stderr).toMatch(/^cluster: \S+\nno changes/);
    expect((await apply("profile: production", flags)).stderr).toMatch(/warning: .*no changes/s);
  });

  it("does not silently give production the one replica of a single broker", async () => {
    await run("topic create orders -p 1 --profile staging");
    await run("topic create scratch -p 1 -r 1 --profile staging");
    const json = (await run("export --json --profile staging")).stdout;
    expect((await apply(json, "--dry-run")).stderr).toContain("scratch gets only one replica");
    await apply((await run("export --profile staging")).stdout);
    const { stdout } = await run("topic list");
    expect(stdout).toMatch(/^orders +1 +3$/m);
    expect(stdout).toMatch(/^scratch +1 +1$/m);
  });

  it("stops reading at the size limit", async () => {
    const path = join(folder, "large");
    await writeFile(path, "topics:");
    await truncate(path, 65 * 1024 ** 2);
    expect((await run(`apply ${path}`)).stderr).toContain("larger than 64 MiB");
  });
});
