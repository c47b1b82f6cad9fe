// Someone installs Stratalog in a project outside the clone and follows the tutorial. They get the
// SDK with its types, a cluster for tests in three test runners, and the command line.
import { execFile } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { hasPostgres, PostgresServer } from "../../kit/outside/postgres-server.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { canRun, repositoryRoot } from "../../kit/skips.ts";
import { COMPRESSED_REPLAY } from "../../kit/repository/compressed-replay.ts";
import { codeOf } from "../../kit/repository/told-commands.ts";
import { followTutorial, TUTORIAL } from "./tutorial-steps.ts";

const run = promisify(execFile);

// Each of these would cost npm further requests to the registry, at every installation.
Object.assign(process.env, {
  npm_config_audit: "false",
  npm_config_prefer_offline: "true",
  npm_config_update_notifier: "false",
});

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

/** The compiler turns its imports into `require` calls in a .cts file. */
const PROJECTION = `import { json, nonNull } from "@stratalog/client";
import { postgresOffsets } from "@stratalog/client/postgres";
import { startTestCluster } from "@stratalog/testing";
import { Pool } from "pg";

async function main(connectionString: string, group: string): Promise<void> {
  await using cluster = await startTestCluster();
  await using log = cluster.connect();
  await log.admin().createTopic({ name: "payments" });
  await log.project({
    group,
    topics: ["payments"],
    value: nonNull(json<{ amount: number }>()),
    store: postgresOffsets(new Pool({ connectionString, allowExitOnIdle: true })),
    apply: async ([{ value }], sql) => {
      const { rows } = await sql.query<{ sum: number }>("SELECT 1 + $1 AS sum", [value.amount]);
      console.log(rows[0].sum);
    },
  });
  const to = await log.producer().send({ topic: "payments", value: { amount: 12 } });
  await log.admin().waitForGroup(group, { to });
}
void main(process.argv[2], process.argv[3]);
`;

/** It is compiled without Node's types, as in a Worker's project. */
const OVER_HTTP = `import { connect } from "@stratalog/client/fetch";

const fetch = async () => Response.json({ results: [{ offset: "7" }] });
const producer = connect({ url: "http://127.0.0.1", fetch }).producer();
void producer.send({ topic: "payments", value: 12 }).then(({ offset }) => console.log(offset + 1n));
`;

/** Both runners allow a test five seconds, which a busy machine can exceed. */
const BUSY_MACHINE = `--testTimeout=${DEADLINES.testMs}`;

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
  isMet: await run("npm", ["view", "level", "version", "--fetch-retries=0"], {
    timeout: DEADLINES.waitMs,
  }).then(
    () => true,
    () => false,
  ),
  name: "packages in a project of its own",
  reason: "no npm registry is in reach",
});

const installsJest = runsLong("a test by jest", "it installs hundreds of packages");

async function makeProject(name: string): Promise<string> {
  const project = join(home, name);
  await mkdir(project);
  await writeFile(join(project, "package.json"), `{ "name": "${name}" }\n`);
  return project;
}

/** Runs tsc with the options that the installation page asks for, and expects no complaint. */
async function compile(project: string, args: readonly string[]): Promise<void> {
  const tsc = join(repositoryRoot, "scripts/node_modules/typescript/bin/tsc");
  const flags = ["--strict", "--module", "nodenext", "--skipLibCheck"];
  const asked = ["--lib", "esnext,dom", "--rewriteRelativeImportExtensions"];
  const compiling = run(process.execPath, [tsc, ...flags, ...asked, ...args], { cwd: project });
  await compiling.catch((error: { stdout?: string }) => expect(error.stdout).toBe(""));
}

/** Compiles the program with types, and gives what it prints. */
async function printed(project: string): Promise<string> {
  await writeFile(join(project, "main.mts"), PROGRAM);
  await compile(project, ["--types", "", "main.mts"]);
  return (await run(process.execPath, ["main.mjs"], { cwd: project })).stdout;
}

async function expectCompressedReplay(project: string): Promise<void> {
  const program = `import { startTestCluster } from "@stratalog/testing";
${COMPRESSED_REPLAY}
console.log(await replayCompressed());`;
  await writeFile(join(project, "history.mjs"), program);
  const { stdout } = await run(process.execPath, ["history.mjs"], { cwd: project });
  expect(stdout).toBe("1000\n");
}

/** Expects the installed SDK to have the repository's .proto files. */
function expectContract(project: string): void {
  const filesIn = (root: string) => {
    const folder = join(root, "proto/stratalog/v1");
    return readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]);
  };
  expect(filesIn(join(project, "node_modules/@stratalog/client"))).toEqual(filesIn(repositoryRoot));
}

describe.skipIf(!hasRegistry)("a project with the archives", () => {
  const project = join(home, "shop");
  const [pack = "", install = ""] = codeOf(TUTORIAL, "sh");

  beforeAll(async () => {
    await run("sh", ["-ec", pack], { cwd: repositoryRoot });
    // The reader's clone, beside which the tutorial creates the project.
    await mkdir(join(home, "stratalog"));
    await symlink(join(repositoryRoot, "archives"), join(home, "stratalog/archives"));
    await run("sh", ["-ec", `${install}npm install pg @types/pg`], {
      cwd: join(home, "stratalog"),
    });
  });

  it("is installed as the installation page says", () => {
    expect(install).toContain(codeOf("docs/getting-started/installation.md", "console")[0]);
  });

  it("follows the tutorial, whose programs type-check", async () => {
    const files = await followTutorial(project);
    expect(files).toHaveLength(5);
    await compile(project, ["--noEmit", "--types", "node", ...files]);
  });

  it("has the .proto files", () => expectContract(project));

  it("has a program that type-checks and runs", async () => {
    expect(await printed(project)).toBe("12\n");
  });

  it("replays compressed history", () => expectCompressedReplay(project));

  it("has the HTTP client, with import and with require", async () => {
    const files = ["over-http.mts", "over-http.cts"];
    for (const file of files) await writeFile(join(project, file), OVER_HTTP);
    await compile(project, ["--types", "", ...files]);
    for (const file of ["over-http.mjs", "over-http.cjs"]) {
      expect((await run(process.execPath, [file], { cwd: project })).stdout).toBe("8n\n");
    }
  });

  const skip = !hasPostgres("a projection from the archives");
  it("has a projection, with import and with require", { skip }, async () => {
    await using server = await PostgresServer.start();
    const files = ["totals.mts", "totals.cts"];
    for (const file of files) await writeFile(join(project, file), PROJECTION);
    await compile(project, ["--types", "node", ...files]);
    for (const file of ["totals.mjs", "totals.cjs"]) {
      const { stdout } = await run(process.execPath, [file, server.url, file], { cwd: project });
      expect(stdout).toBe("13\n");
    }
  });

  it.runIf(installsJest)("has a test by jest, without a configuration", async () => {
    await run("npm", ["install", "jest"], { cwd: project });
    const imports = `const { CodedError } = require("@stratalog/client");
const { startTestCluster } = require("@stratalog/testing");`;
    await writeFile(join(project, "topic.test.cjs"), imports + TEST);
    const args = ["--no", "--", "jest", BUSY_MACHINE, "topic.test.cjs"];
    const { stderr } = await run("npx", args, { cwd: project });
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
});

const installsFromGit = runsLong(
  "an installation by the repository's git address",
  "it builds everything once more",
);
const isClone = existsSync(join(repositoryRoot, ".git"));

describe.skipIf(!hasRegistry || !isClone || !installsFromGit)("git's address", () => {
  // npm installs and builds the whole repository in a clone of its own.
  it("gives all three packages", { timeout: DEADLINES.longTestMs }, async () => {
    const project = await makeProject("by-git");
    await run("npm", ["install", `git+${pathToFileURL(repositoryRoot).href}`], { cwd: project });
    expectContract(project);
    expect(await printed(project)).toBe("12\n");
    await expectCompressedReplay(project);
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
