// GitHub's workflows, as far as they can be checked without GitHub.
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { requiredNeeds, unknownNeedError } from "../../../scripts/tests/needs.mjs";
import { allStages } from "../../../scripts/tests/stages.mjs";
import { condaProgram } from "../../kit/outside/conda-program.ts";
import { canRun, isRequired, repositoryRoot } from "../../kit/skips.ts";

const FOLDER = join(repositoryRoot, ".github/workflows");
const WORKFLOWS = readdirSync(FOLDER).map((name) => join(FOLDER, name));
const ACTIONLINT = condaProgram("actionlint", "actionlint") ?? "";
const SHELLCHECK = condaProgram("shellcheck", "shellcheck") ?? "";

const hasLinters = canRun({
  need: "actionlint",
  isMet: isRequired("actionlint") && ACTIONLINT !== "" && SHELLCHECK !== "",
  name: "the lint of the workflows and .ci/run",
  reason: "it needs actionlint and ShellCheck; run `npm run test:all -- workflows`",
});

interface Step {
  readonly run?: string;
  readonly env?: Record<string, string>;
}

const jobsOf = (workflow: string) => parse(readFileSync(join(FOLDER, workflow), "utf8")).jobs;

/** The first step of a workflow whose script contains a text. */
function stepWith(workflow: string, text: string): Step {
  const jobs: Record<string, { steps: Step[] }> = jobsOf(workflow);
  const steps = Object.values(jobs).flatMap((job) => job.steps);
  return steps.find(({ run }) => run?.includes(text)) ?? expect.unreachable(`no step has ${text}`);
}

function run(program: string, args: readonly string[], options: object = {}) {
  const result = spawnSync(program, args, { cwd: repositoryRoot, encoding: "utf8", ...options });
  return { status: result.status, output: result.stdout + result.stderr };
}

it("CI requires the browser, the S3 server and the releases", () => {
  const required = stepWith("ci.yml", ".ci/run").env?.["STRATALOG_REQUIRE"];
  expect(unknownNeedError(required)).toBeUndefined();
  expect(requiredNeeds(required)).toEqual(expect.arrayContaining(["browser", "s3", "release"]));
});

it("CI runs each part of .ci/run, and each shard of the system tier", () => {
  const [quick, ...shards] = jobsOf("ci.yml").test.strategy.matrix.include;
  expect(quick).toEqual({ part: "quick" });
  expect(shards).toEqual([1, 2, 3].map((index) => ({ part: "system", shard: `${index}/3` })));
});

it("CI builds the image with the README's commands", () => {
  const readme = readFileSync(join(repositoryRoot, "README.md"), "utf8");
  expect(readme).toContain(stepWith("ci.yml", "--build").run);
});

it("each opt-in stage that can install its programs runs at night", () => {
  const nightly = jobsOf("nightly.yml").stage.strategy.matrix.stage;
  const stages = allStages().map(({ name }) => name);
  expect(new Set([...nightly, "quick", "system", "schemas"])).toEqual(new Set(stages));
});

it("a failed search fails its step, and the summary has the seed and its command", () => {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-workflow-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const failure = ["    FAILED seed 8: two leaders", "    again: npm run lab -- raft-sim --seed 8"];
  const npm = `npm() { printf '%s\\n' "$*" 'an event' '${failure.join("' '")}'; return 1; }`;
  const summary = join(folder, "summary.md");
  const env = { ...process.env, RUNNER_TEMP: folder, GITHUB_STEP_SUMMARY: summary, MINUTES: "3" };
  const runStep = (text: string, FROM = "") => {
    const script = join(folder, "step.sh");
    writeFileSync(script, `${npm}\n${stepWith("fresh-seeds.yml", text).run}`);
    return run("bash", ["-eo", "pipefail", script], { env: { ...env, FROM } });
  };
  expect(runStep("sweep").output).toMatch(/^run lab -- sweep raft-sim --minutes 3\n/);
  expect(runStep("sweep", "7")).toEqual({
    status: 1,
    output: expect.stringContaining("--minutes 3 --from 7\n"),
  });
  expect(runStep("GITHUB_STEP_SUMMARY").status).toBe(0);
  expect(readFileSync(summary, "utf8")).toContain(["```", ...failure, "```"].join("\n"));
});

describe.skipIf(!hasLinters)("the linters", () => {
  const actionlint = (paths: readonly string[], input?: string) =>
    run(ACTIONLINT, ["-shellcheck", SHELLCHECK, ...paths], { input });

  it("accept the workflows and .ci/run", () => {
    expect(actionlint(WORKFLOWS)).toEqual({ status: 0, output: "" });
    expect(run(SHELLCHECK, [".ci/run"])).toEqual({ status: 0, output: "" });
  });

  // Without a word, actionlint leaves out the scripts when it cannot start ShellCheck.
  it.for([
    ["fetch-depth:", "fetch-dept:", 'input "fetch-dept" is not defined'],
    ['"$RUNNER_TEMP/ci.log"', "$RUNNER_TEMP/ci.log", "SC2086"],
  ])("find a mistake in %s", ([right, wrong, message]) => {
    const text = readFileSync(join(FOLDER, "ci.yml"), "utf8").replace(right, wrong);
    expect(actionlint(["-"], text).output).toContain(message);
  });
});
