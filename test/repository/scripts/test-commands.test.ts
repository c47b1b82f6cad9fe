// The scripts behind `npm test`, `npm run test:system` and `npm run test:all`.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { root } from "../../../scripts/tools.mjs";
import { whyLanguagesLack } from "../../../scripts/tests/languages.mjs";
import { NEEDS } from "../../../scripts/tests/needs.mjs";
import { failureText, skipsText, timesText } from "../../../scripts/tests/report.mjs";
import { runVitest } from "../../../scripts/tests/run-vitest.mjs";
import { allStages, PassedStages } from "../../../scripts/tests/stages.mjs";
import { filesThatNeed, testFiles, tierOf } from "../../../scripts/tests/tiers.mjs";

function scratchFolder() {
  const folder = mkdtempSync(join(tmpdir(), "stratalog-test-commands-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Runs vitest on a project that has only this test file. */
async function runFile(source: string, ...args: string[]) {
  const folder = scratchFolder();
  writeFileSync(join(folder, "vitest.config.mjs"), "export default { test: { globals: true } };");
  writeFileSync(join(folder, "sample.test.js"), source);
  const failures = [];
  const run = await runVitest(["--root", folder, ...args], {
    env: {},
    timeoutMs: 200_000,
    onFailure: (failure) => failures.push(failureText(failure, { TEST_SEED: "7" })),
    onProgress() {},
  });
  return { ...run, shown: failures.join("") };
}

describe("the tiers", () => {
  it("leave out no test file of the repository", () => {
    const args = ["ls-files", "--cached", "*.test.ts", "*.test.tsx", "*.test.mjs"];
    const tracked = execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim().split("\n");
    expect(testFiles()).toEqual(expect.arrayContaining(tracked));
  });

  it.each([
    ["packages/formats/base/src/clock.test.ts", "quick"],
    ["packages/formats/base/src/clock.slow.test.ts", "system"],
    ["test/smoke/cluster.test.ts", "quick"],
    ["test/repository/docs/generated-pages.test.ts", "quick"],
    ["lab/mutants/planted.test.ts", "quick"],
    ["test/upgrade/released-clients.test.ts", "system"],
  ])("put %s into the %s tier", (path, tier) => {
    expect(tierOf(path)).toBe(tier);
  });
});

describe("a run", () => {
  const SAMPLE = `
    it("passes", () => console.log("noise of a passing test"));
    it("is skipped", (context) => context.skip());
    describe("a sum (of 2)", () => it("fails", () => {
      console.error("log of its broker");
      expect({ sum: 1 + 1 }).toEqual({ sum: 3 });
    }));`;

  it("shows a failure with its own output, and a command that repeats only that test", async () => {
    const run = await runFile(SAMPLE);
    expect(run).toMatchObject({ passed: 1, failed: 1, skipped: 1 });
    expect(run.shown).toMatch(/"sum": 3[^]*sample\.test\.js:\d+[^]*log of its broker/);
    expect(run.shown).not.toContain("noise");
    const [, pattern] = /TEST_SEED=7 npm test -- \S+sample\.test\.js -t '(.*)'/.exec(run.shown);
    expect(await runFile(SAMPLE, "-t", pattern)).toMatchObject({ passed: 0, failed: 1 });
  });

  it.each([
    ["a file that cannot be loaded", 'throw new Error("broken import");', "broken import"],
    [
      "a failing hook",
      'afterAll(() => { throw new Error("no stop"); }); it("a", () => {});',
      "no stop",
    ],
    [
      "an unhandled rejection",
      'it("a", () => { Promise.reject(new Error("stray")); return new Promise((go) => setTimeout(go)); });',
      "stray",
    ],
    [
      "a process that dies",
      'it("a", () => process.kill(process.pid, "SIGKILL"));',
      "did not finish",
    ],
  ])("fails for %s", async (_name, source, text) => {
    const run = await runFile(source);
    expect(run.failed).toBeGreaterThan(0);
    expect(run.shown).toContain(text);
  });

  it("tells how far a file got that hangs, with its failures until then", async () => {
    const run = await runFile(`
      it("fails", () => { throw new Error("before the hang"); });
      it("hangs", async ({ annotate }) => {
        await annotate("This call returns when vitest has all earlier reports.");
        process.kill(process.ppid, "SIGTERM");
        await new Promise(() => {});
      }, 200_000);`);
    expect(run.shown).toMatch(/before the hang[^]*did not finish. It got to the test "hangs"/);
  });

  it("passes if the result of a test arrives after the end of its file", async () => {
    const late = join(scratchFolder(), "late-reporter.mjs");
    writeFileSync(
      late,
      `export default class {
        onInit(vitest) { this.vitest = vitest; }
        onTestRunEnd([file]) { return this.vitest.report("onTestCaseResult", file.children.at(0)); }
      }`,
    );
    const run = await runFile('it("a", () => {});', `--reporter=${late}`);
    expect(run).toMatchObject({ passed: 1, shown: "" });
  });

  it("fails when it finds no test", async () => {
    expect((await runFile(SAMPLE, "no-such-file")).shown).toContain("No test was run");
  });
});

it("the summary names each reason for skips once, and orders times from the longest", () => {
  const skips = ["a", "b", "a"].map((name) => ({ name, reason: "no browser" }));
  expect(skipsText(skips, 3)).toBe("Skipped:\n  a; b\n    why: no browser");
  const files = Object.entries({
    "test/a/1.test.ts": 3,
    "test/b/2.test.ts": 2,
    "test/b/3.test.ts": 2,
  });
  const text = timesText(files.map(([path, seconds]) => ({ path, durationMs: seconds * 1000 })));
  expect(text).toMatch(/4\.0 s {2}test\/b\n.*3\.0 s {2}test\/a\n.*slowest.*\n.*test\/a\/1/);
});

it.each([
  ["test.mjs", "no/such.test.ts"],
  ["test-all.mjs", "minio"],
])("%s refuses a misspelt name in STRATALOG_REQUIRE before it does anything", (script, word) => {
  const result = spawnSync(process.execPath, [join(root, "scripts", script), word], {
    env: { ...process.env, STRATALOG_REQUIRE: "s3, browsr" },
    encoding: "utf8",
  });
  expect(result).toMatchObject({ status: 2, stdout: "" });
  expect(result.stderr).toMatch(/unknown name "browsr".* browser, /);
});

describe("test:all", () => {
  it("names each language that is missing or too old, and accepts later versions", () => {
    const outputs = {
      "python3 --version": "Python 3.16.0",
      "go version": "go version go1.27.5 linux/amd64",
      "cargo --version": "cargo 1.99.0 (0123abcde 2026-09-01)",
      "javac -version": "javac 25",
    };
    const run = (command) => outputs[command] ?? "";
    expect(whyLanguagesLack(["Python", "Go", "Java"], run)).toBeUndefined();
    expect(whyLanguagesLack(["Go", "Rust", "Maven"], run)).toBe("install Rust 1.100, Maven 3.10");
  });

  it("requires only names that STRATALOG_REQUIRE takes", () => {
    const names = allStages().flatMap(({ needs, extras = [] }) => [...needs, ...extras]);
    expect(names.filter((name) => !NEEDS.includes(name))).toEqual([]);
  });

  it("has test files for each stage of an outside system", () => {
    const empty = allStages().filter(({ needs, args }) => needs.length > 0 && args.length === 0);
    expect(empty).toEqual([]);
  });

  it("runs each test that the system tier leaves out as slow, or for its release", () => {
    const slowStages = allStages().filter(({ needs }) => needs.includes("slow"));
    const files = slowStages.flatMap(({ args }) => args);
    const withRelease = testFiles().filter((path) =>
      /\b(?:releasedProgram|isReleaseTested)\(/.test(readFileSync(join(root, path), "utf8")),
    );
    expect(withRelease).toContain("test/upgrade/rolling-upgrade.test.ts");
    expect(files).toEqual(expect.arrayContaining(withRelease));
    expect(files.toSorted()).toEqual(filesThatNeed("slow").toSorted());
  });

  it("remembers the stages that passed until the sources change", () => {
    const path = join(scratchFolder(), "passed.json");
    const first = new PassedStages(path, "before");
    first.set("quick", true);
    first.set("helm", false);
    const second = new PassedStages(path, "before");
    expect([second.has("quick"), second.has("helm")]).toEqual([true, false]);
    expect(new PassedStages(path, "after").has("quick")).toBe(false);
  });
});
