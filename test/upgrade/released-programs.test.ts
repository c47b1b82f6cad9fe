import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { repositoryRoot } from "../kit/skips.ts";
import type { Outcome } from "./guide-runner.ts";
import {
  filesOf,
  fragmentsOf,
  type GuideProgram,
  guideProgramsOf,
  isInHistory,
} from "./released-guides.ts";
import {
  isReleaseTested,
  LAST_RELEASE,
  RELEASES,
  releasedProgram,
} from "../kit/repository/releases.ts";
import { UserProject } from "./user-project.ts";

// The examples and the programs in the guides of every release, taken from the history, are
// compiled against the types that this build ships and run against its packages and brokers.

const TESTED = RELEASES.filter(({ version }) => isReleaseTested(version));

/** Blocks that are only compiled, each with the reason. */
const NOT_RUN: readonly (readonly [RegExp, string])[] = [
  [/dials at the first call/, "a list of calls, not a program"],
  [/new Kafka\(/, "a program of kafkajs, which test/kafka covers"],
  [/from "vitest"/, "a copy of a test in examples, which runs from there"],
  [/^beforeAll\(/m, "hooks without a test"],
  [/from "node:test"/, "its report would mix with the runner's, and examples has the same test"],
];

/** The breaks that the changelog lists under "To upgrade", each with the step that it asks for. */
const LISTED_BREAKS: readonly (readonly [RegExp, string])[] = [];

/** What else the test changes in a program, apart from which it runs as it was printed. */
const EDITS: readonly (readonly [RegExp, string])[] = [
  // The runner sets `brokers` to the addresses of its test cluster.
  [/brokers: \["[^\]]*\]/g, "brokers"],
  [/url: "http:\/\/127\.0\.0\.1:9640"/g, "url: gatewayUrl"],
  // The wait for a delayed job, and for a worker, would depend on the clock.
  [/delayMs: 60_000/g, "delayMs: 1"],
  [
    /^setTimeout\(\(\) => log\.close\(\).*/gm,
    "while ((await queue.peek()).length > 0) await new Promise((go) => setTimeout(go, 50));\n" +
      "await log.close();",
  ],
  // A service that runs until Ctrl-C is stopped after its first line of output.
  [
    /(?<=connect\(.*\n+)process\.once\("SIGINT", \(\) => log\.close\(\)\);([^]*console\.log[^]*)/g,
    "const stopped = hasPrinted.then(() => log.close());$1await stopped;",
  ],
];

/** Output that a program does not state in a comment. */
const PRINTED: readonly (readonly [RegExp, string])[] = [
  [/console\.log\(\{ total \}\)/, "{ total: 12 }"],
  [/record\.offset, record\.keyText\(\)/, "0n p-1 { amount: 12 }"],
  [/One event, although/, "event { type: 'cancelled', order: 'o-20' }"],
  [/was deleted by/, "o-1 was deleted by shop"],
  [/console\.log\(await record\.value\)/, "{ id: 'order-17' }"],
];

/** The programs end before optimized code repays its compilation. */
const NO_OPTIMIZATION = "--no-opt";

/** One process for all files, and enough time for a busy machine. */
const VITEST_CONFIG = {
  test: {
    dir: "out",
    maxWorkers: 1,
    isolate: false,
    execArgv: [NO_OPTIMIZATION],
    testTimeout: DEADLINES.testMs,
    hookTimeout: DEADLINES.testMs,
    expect: { poll: { timeout: DEADLINES.waitMs } },
    server: { deps: { external: ["/lib/"] } },
  },
};

/** The programs of the tested releases. One that a later release repeats is listed once. */
function distinctPrograms(): readonly GuideProgram[] {
  const all = TESTED.flatMap((release) => guideProgramsOf(release));
  return all.filter(({ code }, index) => all.findIndex((one) => one.code === code) === index);
}

function edited(code: string, edits: typeof EDITS): string {
  return edits.reduce((text, [pattern, by]) => text.replaceAll(pattern, by), code);
}

function expectedOutput(code: string): readonly string[] {
  // A comment that is a sentence describes the output, and does not quote it.
  const comments = [...code.matchAll(/console\.log\(.*; +\/\/ (?![A-Z].*\.$)(.*)/gm)];
  return [
    ...comments.flatMap(([, comment = ""]) => comment.split(", ")),
    ...PRINTED.filter(([pattern]) => pattern.test(code)).map(([, text]) => text),
  ];
}

const hasHistory = RELEASES.every((release) => isInHistory(release, "released programs"));
const OLD = releasedProgram(LAST_RELEASE.version, "released programs");

/** Each test runs dozens of programs. `UserProject.run` ends one that hangs long before this. */
const PATIENT = { skip: !hasHistory || OLD === undefined, timeout: DEADLINES.longTestMs };

describe("the examples and guide programs of the releases", PATIENT, () => {
  let project: UserProject;
  let programs: readonly GuideProgram[];
  let compileErrors: readonly string[];

  beforeAll(async () => {
    project = await UserProject.create(join(OLD, "../../../.."));
    programs = distinctPrograms();
    for (const { path, code } of programs) {
      await project.write(path, `export {};\n${edited(code, [...LISTED_BREAKS, ...EDITS])}`);
    }
    for (const release of TESTED) {
      for (const [path, text] of filesOf(release, /^examples\/.*\.ts$/)) {
        await project.write(join(release.version, path), edited(text, LISTED_BREAKS));
      }
      for (const [path, text] of filesOf(release, /^examples\/.*\.yaml$/)) {
        await project.write(join("out", release.version, path), text);
      }
      for (const { path, code } of fragmentsOf(release)) {
        await project.write(path, edited(code, LISTED_BREAKS));
      }
    }
    const given =
      "export {};\ndeclare global { var brokers: string[], gatewayUrl: string, hasPrinted: Promise<void> }";
    await project.write("given.ts", given);
    const runner = await readFile(join(import.meta.dirname, "guide-runner.ts"), "utf8");
    await project.write("runner.ts", runner);
    compileErrors = await project.compile({ allowJs: true, experimentalDecorators: true });
  });

  afterAll(() => project[Symbol.asyncDispose]());

  it("compile against the shipped types", () => {
    for (const release of TESTED) expect(guideProgramsOf(release).length).toBeGreaterThan(5);
    expect(compileErrors).toEqual([]);
  });

  // One run for all releases would come closer to its time limit with each release.
  it.for(TESTED)("pass the tests that came with the examples of $version", async ({ version }) => {
    await project.write("vitest.config.mjs", `export default ${JSON.stringify(VITEST_CONFIG)};`);
    const vitest = join(repositoryRoot, "node_modules/vitest/vitest.mjs");
    const { code, stdout, stderr } = await project.run(
      vitest,
      "run",
      `${version}/`,
      "--reporter=verbose",
    );
    // The failure comes first, because a long report is cut.
    const failures = stdout.replaceAll(/^ *✓.*\n/gm, "");
    expect(code === 0 ? "" : `exit code ${code}\n${stderr}${failures}`).toBe("");
    expect(stdout).toContain(`${version}/examples/orders`);
  });

  it("run, and print what the guides say", async () => {
    const runnable = programs.filter(({ code }) => !NOT_RUN.some(([which]) => which.test(code)));
    const files = runnable.map(({ path }) => join("out", path.replace(/\.ts$/, ".js")));
    const { code, stdout, stderr } = await project.run(NO_OPTIMIZATION, "out/runner.js", ...files);
    const outcomes = (stdout.match(/^.+$/gm) ?? []).map((line): Outcome => JSON.parse(line));
    const failures = outcomes.flatMap((outcome, index) => {
      const expected = expectedOutput(runnable[index]!.code);
      const missing = expected.filter((text) => !outcome.printed.includes(text));
      return outcome.error === undefined && missing.length === 0 ? [] : [{ ...outcome, missing }];
    });
    expect(failures).toEqual([]);
    const unfinished = files[outcomes.length];
    expect({ code, unfinished }, stderr).toEqual({ code: 0, unfinished: undefined });
  });
});
