// Runs what the README and the guides tell their readers to run: the two commands, the SDK example
// and the command lines.
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { OPERATIONS_PAGES } from "../kit/repository/told-commands.ts";
import { repositoryRoot } from "../kit/skips.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { RunningProgram, startStrata } from "../kit/strata/strata-process.ts";

interface CodeBlock {
  readonly language: string;
  readonly text: string;
}

async function codeBlocks(page: string): Promise<readonly CodeBlock[]> {
  const text = await readFile(join(repositoryRoot, page), "utf8");
  return [...text.matchAll(/^```(\w+)\n([^]*?)^```$/gm)].map(([, language, code]) => ({
    language: language!,
    text: code!,
  }));
}

function commandsOf(blocks: readonly CodeBlock[]): readonly string[] {
  return blocks
    .filter(({ language }) => language === "sh")
    .flatMap(({ text }) => text.trim().split("\n"));
}

const blocks = await codeBlocks("README.md");
const firstSteps = await codeBlocks("docs/getting-started/installation.md");
const queues = await codeBlocks("docs/guides/queues.md");
const transactions = await codeBlocks("docs/guides/transactions.md");
const eventSourcing = await codeBlocks("docs/guides/event-sourcing.md");

let folder = "";
let cluster: RunningProgram;
let addresses = "";

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-readme-"));
  cluster = startStrata(["dev", "--data", join(folder, "data")]);
  await cluster.says("Ctrl-C stops the cluster");
  addresses = [...cluster.stderr.matchAll(/^ *\d+ +\d+ +(127\.0\.0\.1:\d+)/gm)]
    .map(([, address]) => address)
    .join(",");
});

afterAll(async () => {
  cluster.child.kill("SIGINT");
  await cluster.finished;
  await rm(folder, { recursive: true });
});

describe("the README", () => {
  it("has the two commands, and nothing that is not run here", () => {
    expect(commandsOf(blocks)).toEqual(["npm start", "npm test"]);
  });

  it("has at most 1,300 words", async () => {
    const text = await readFile(join(repositoryRoot, "README.md"), "utf8");
    expect(text.match(/\S+/g)?.length).toBeLessThanOrEqual(1_300);
  });

  it("names scripts that exist", async () => {
    const manifest = await readFile(join(repositoryRoot, "package.json"), "utf8");
    const { scripts } = JSON.parse(manifest) as { scripts: Record<string, string> };
    expect(scripts["start"]).toBe("node packages/cli/bin/strata.js dev --tour");
    expect(scripts["test"]).toBe("node scripts/test.mjs");
  });

  it("names a command that npx finds, of the manifest's version", async () => {
    const manifest = await readFile(join(repositoryRoot, "package.json"), "utf8");
    const { version } = JSON.parse(manifest) as { version: string };
    const { code, stdout } = await new RunningProgram("npx", ["stratalog", "--version"]).finished;
    expect({ code, stdout }).toEqual({ code: 0, stdout: `${version}\n` });
  });

  it("shows the first program as it is", async () => {
    const file = await readFile(join(repositoryRoot, "examples/first.mjs"), "utf8");
    expect(blocks.find(({ language }) => language === "js")?.text).toBe(file);
  });

  it("shows a first program that runs on any Node, more than once", async () => {
    const example = blocks.find(({ language }) => language === "js")!.text;
    expect(example.match(/^.+$/gm)?.length).toBeLessThanOrEqual(10);
    const printed = [await runProgram(example), await runProgram(example)];
    expect(printed[0]).toBe("0n p-1 { amount: 12 }\n");
    expect(printed[1]).toBe(`${printed[0]}1n p-1 { amount: 12 }\n`);
  });
});

describe("the guide to getting started", () => {
  it("shows the first test as it is", async () => {
    const file = await readFile(join(repositoryRoot, "examples/first.test.ts"), "utf8");
    expect(firstSteps.find(({ language }) => language === "typescript")?.text).toBe(file);
  });

  it("shows commands that work one after the other", async () => {
    const commands = commandsOf(firstSteps);
    expect(commands.length).toBeGreaterThan(5);
    for (const command of commands) {
      const stdout = await runCommand(command);
      if (/consume|replay/.test(command)) expect(stdout).toContain("/pricing");
    }
  });
});

describe("the guide to queues", () => {
  it("shows a first program that gets its jobs in the order that it says", async () => {
    const example = queues.find(({ language }) => language === "js")!.text;
    // How far a worker gets in three seconds depends on the machine.
    const patient = example.replace(
      /^setTimeout.*$/m,
      "while ((await queue.peek()).length > 0) await new Promise((go) => setTimeout(go, 100));\n$&",
    );
    const printed = await runProgram(patient.replace("3000", "0"));
    expect(printed).toMatch(/^cy\n(bob\nann|ann\nbob)\n$/);
  });

  it("shows the test as it is", async () => {
    const file = await readFile(join(repositoryRoot, "examples/delayed-job.test.ts"), "utf8");
    expect(queues.find(({ language }) => language === "typescript")?.text).toBe(file);
  });

  it("shows commands that work one after the other", async () => {
    let printed = "";
    for (const command of commandsOf(queues)) printed += await runCommand(command);
    expect(printed).toMatch(/resizing cat.jpg.*delayed.*not an image.*revive 1 job.*purged 1 job/s);
  });
});

describe("the guide to transactions", () => {
  it("shows a first program that prints what it says", async () => {
    const example = transactions.find(({ language }) => language === "js")!.text;
    expect(await runProgram(example)).toBe("sold out\nbook\n");
  });
});

describe("the guide to event sourcing", () => {
  it("shows programs that print what they say, one after the other", async () => {
    const [first = "", ...others] = eventSourcing
      .filter(({ language }) => language === "js")
      .map(({ text }) => text);
    expect(first.match(/^.+$/gm)?.length).toBeLessThanOrEqual(10);
    const program = first.replace("await log.close();", (end) => `${others.join("")}${end}`);
    const said = [...program.matchAll(/^console\.log.*; \/\/ (.*\n)/gm)].map(([, line]) => line);
    expect(await runProgram(program)).toBe(said.join(""));
  });

  it("shows commands that work one after the other", async () => {
    let printed = "";
    for (const command of commandsOf(eventSourcing)) printed += await runCommand(command);
    expect(printed).toMatch(/p-9\t\{"type":"Delivered"\}\np-9\t\{"scan":"s-1".*\n$/);
  });
});

describe("the guide to operations", () => {
  it("shows commands that work one after the other", async () => {
    const pages = await Promise.all(OPERATIONS_PAGES.map((page) => codeBlocks(page)));
    const guide = commandsOf(pages.flat());
    expect(guide.length).toBeGreaterThan(10);
    for (const command of guide) await runCommand(command, folder);
    const restored = await runCommand("npx stratalog replay invoices-restored --json");
    expect(restored.trim().split("\n")).toHaveLength(2);
  });
});

/** Runs a reader's program against the test's cluster; gives its output. */
async function runProgram(text: string): Promise<string> {
  // Inside node_modules, so that the package resolves as it does for a reader and git does not see
  // the file.
  const home = join(repositoryRoot, "node_modules", ".readme-example");
  await mkdir(home, { recursive: true });
  const path = join(home, "first.mjs");
  await writeFile(path, text.replace(/\["127.*?\]/, JSON.stringify(addresses.split(","))));
  const { code, stdout, stderr } = await new RunningProgram(process.execPath, [path]).finished;
  await rm(home, { recursive: true });
  // The SDK says what it waits for when a busy machine makes a call slow.
  const warnings = stderr.replaceAll(/^stratalog: waiting: .*\n/gm, "");
  expect({ code, warnings }).toEqual({ code: 0, warnings: "" });
  return stdout;
}

/** Runs a reader's command against the test's cluster; gives its output. */
async function runCommand(command: string, cwd = repositoryRoot): Promise<string> {
  // Without npx, which takes longer than the command and finds it from inside the repository only.
  const script = command.replaceAll("npx stratalog", `node ${STRATA}`);
  const env = { STRATALOG_BROKERS: addresses };
  const run = new RunningProgram("sh", ["-c", script], { cwd, env });
  run.child.stdin?.end();
  const { code, stdout, stderr } = await run.finished;
  expect({ command, code, stderr }).toMatchObject({ command, code: 0 });
  if (!/produce|queue add|> /.test(command)) expect(stdout).not.toBe("");
  return stdout;
}

describe("npm start", () => {
  it("takes the tour and ends with 0 when every comparison held", async () => {
    const run = new RunningProgram("npm", [
      "start",
      "--",
      "--exit",
      "--data",
      join(folder, "tour"),
    ]);
    const { code, stdout } = await run.finished;
    expect(stdout).toMatch(/All \d+ comparisons held/);
    expect(code).toBe(0);
    expect(await readdir(join(folder, "tour"))).toContainEqual(expect.stringMatching(/^tree-at-/));
  });
});
