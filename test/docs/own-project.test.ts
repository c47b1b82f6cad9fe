// Someone with a project of their own follows README's chapter about it: outside of the clone there
// are the SDK with its types, a cluster for tests by vitest and jest, and the command line.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRun, isRequired, repositoryRoot } from "../kit/skips.ts";
import { RunningProgram } from "../kit/strata/strata-process.ts";
import { blocksOf } from "../kit/repository/told-commands.ts";

const run = promisify(execFile);
const REGISTRY_MS_MAX = 20_000;

const PROGRAM = `import { connect, type ConsumedRecord, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";

const amountOf = (record: ConsumedRecord): number => record.json<{ amount: number }>().amount;
async function pay(log: Stratalog): Promise<void> {
  await log.admin().createTopic({ name: "payments", partitions: 2 });
  await log.producer().send({ topic: "payments", key: "p-1", value: { amount: 12 } });
}

await using cluster = await startTestCluster();
await using ofCluster = cluster.connect();
await pay(ofCluster);
await using log = connect({ brokers: cluster.addresses });
for await (const record of log.replay({ topic: "payments" })) console.log(amountOf(record));
`;

/** Both runners allow a test five seconds, which a busy machine can exceed. */
const BUSY_MACHINE = "--testTimeout=120000";

/** For vitest and jest alike, once its imports stand before it. */
const TEST = `
test("a topic is made once", async () => {
  const cluster = await startTestCluster();
  const log = cluster.connect();
  await log.admin().createTopic({ name: "payments" });
  const again = log.admin().createTopic({ name: "payments" });
  await expect(again).rejects.toBeInstanceOf(CodedError);
  await log.close();
  await cluster.stop();
});
`;

const home = await mkdtemp(join(tmpdir(), "stratalog-project-"));
afterAll(() => rm(home, { recursive: true }));

const hasRegistry = canRun({
  need: "registry",
  isMet: await run("npm", ["view", "level", "version"], { timeout: REGISTRY_MS_MAX }).then(
    () => true,
    () => false,
  ),
  name: "packages in a project of its own",
  reason: "no npm registry is in reach",
});

async function makeProject(name: string): Promise<string> {
  const project = join(home, name);
  await mkdir(project);
  await writeFile(join(project, "package.json"), `{ "name": "${name}" }\n`);
  return project;
}

/** Compiles the program with types, and gives what it prints. */
async function printed(project: string): Promise<string> {
  await writeFile(join(project, "main.mts"), PROGRAM);
  const tsc = join(repositoryRoot, "node_modules/typescript/bin/tsc");
  const flags = ["--strict", "--target", "es2022", "--module", "nodenext", "--skipLibCheck"];
  const libraries = ["--lib", "esnext,dom", "--types", ""];
  const compiling = run(process.execPath, [tsc, ...flags, ...libraries, "main.mts"], {
    cwd: project,
  });
  await compiling.catch((error: { stdout?: string }) => expect(error.stdout).toBe(""));
  return (await run(process.execPath, ["main.mjs"], { cwd: project })).stdout;
}

describe.skipIf(!hasRegistry)("a project with the archives", () => {
  let project = "";

  beforeAll(async () => {
    project = await makeProject("shop");
    await run("npm", ["run", "pack"], { cwd: repositoryRoot });
    const guide = await readFile(
      join(repositoryRoot, "docs/getting-started/installation.md"),
      "utf8",
    );
    const [, chapter = ""] = guide.split("## In your application");
    const commands = blocksOf(chapter)[0]?.code.trim().split("\n") ?? [];
    expect(commands).toHaveLength(3);
    for (const command of [...commands, "npm install jest"]) {
      const here = command.replaceAll("../stratalog/", repositoryRoot);
      await run("sh", ["-c", here], { cwd: project });
    }
  });

  it("has a program that type-checks and runs", async () => {
    expect(await printed(project)).toBe("12\n");
  });

  it("has a test by jest, without a configuration", async () => {
    const imports = `const { CodedError } = require("@stratalog/client");
const { startTestCluster } = require("@stratalog/testing");`;
    await writeFile(join(project, "topic.test.js"), imports + TEST);
    const { stderr } = await run("npx", ["--no", "--", "jest", BUSY_MACHINE], { cwd: project });
    expect(stderr).toContain("1 passed");
  });

  it("has a test by vitest", async () => {
    const imports = `import { CodedError } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";`;
    await writeFile(join(project, "topic.spec.mjs"), imports + TEST);
    const vitest = join(repositoryRoot, "node_modules/vitest/vitest.mjs");
    const args = [vitest, "run", "--globals", BUSY_MACHINE, "topic.spec.mjs"];
    const { stdout } = await run(process.execPath, args, { cwd: project });
    expect(stdout).toContain("1 passed");
  });

  it("has the command line with its brokers", async () => {
    const dev = new RunningProgram(join(project, "node_modules/.bin/stratalog"), ["dev"], {
      cwd: project,
    });
    await dev.says("Ctrl-C stops the cluster");
    dev.child.kill("SIGINT");
    expect((await dev.finished).code).toBe(0);
  });
});

const installsFromGit = canRun({
  need: "slow",
  isMet: isRequired("slow"),
  name: "an installation by the repository's git address",
  reason: "it builds everything once more; STRATALOG_REQUIRE=slow runs it",
});
const isClone = existsSync(join(repositoryRoot, ".git"));

describe.skipIf(!hasRegistry || !isClone || !installsFromGit)("git's address", () => {
  // npm installs and builds the whole repository in a clone of its own.
  it("gives all three packages", { timeout: 1_200_000 }, async () => {
    const project = await makeProject("by-git");
    await run("npm", ["install", `git+file://${repositoryRoot}`], { cwd: project });
    expect(await printed(project)).toBe("12\n");
    const { stdout } = await run("npx", ["--no", "stratalog", "--version"], { cwd: project });
    expect(stdout).toMatch(/^\d+\.\d+\.\d+/);
  });
});

describe("links to the clone", () => {
  it("are as good, without a registry", async () => {
    const project = await makeProject("linked");
    const folders = ["client", "testing"].map((name) => join(repositoryRoot, "packages", name));
    await run("npm", ["install", "--offline", ...folders], { cwd: project });
    expect(await printed(project)).toBe("12\n");
  });
});
