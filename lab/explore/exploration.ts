import { stripVTControlCharacters } from "node:util";
import type { Random } from "@stratalog/base";
import { TEST_SEED_MAX } from "@stratalog/base/testing";
import type { Finding, SeededOutcome } from "./seeded-run.ts";

/** Few enough files for regular progress, and enough to be worth a start of vitest. */
const ROUND_FILES_MAX = 20;
const ERROR_LINES_MAX = 25;
const OUTPUT_LINES_MAX = 15;
const LINE_CHARACTERS_MAX = 400;

/** What an exploration runs, and how it reaches the world. */
export interface Exploration {
  readonly files: readonly string[];
  readonly random: Random;
  /** Aborted when the time is over, or when the user stops the program. */
  readonly signal: AbortSignal;
  readonly run: (seed: number, files: readonly string[]) => Promise<SeededOutcome>;
  readonly print: (line: string) => void;
}

/** Runs rounds with new seeds until the signal is aborted, prints a report, and gives its exit code. */
export async function explore({ files, random, signal, run, print }: Exploration): Promise<number> {
  const findings: Finding[] = [];
  const total = { roundCount: 0, fileCount: 0, passedCount: 0 };
  let waiting: string[] = [];
  while (!signal.aborted) {
    // Every file runs once before any runs again, in an order that favours none in a short run.
    if (waiting.length === 0) waiting = shuffled(files, random);
    const seed = random.below(TEST_SEED_MAX);
    const round = waiting.splice(0, ROUND_FILES_MAX);
    const outcome = await run(seed, round);
    total.roundCount++;
    total.fileCount += outcome.fileCount;
    total.passedCount += outcome.passedCount;
    // A failure outside of every file can be repeated only by running the whole round.
    findings.push(
      ...outcome.findings.map((one) => ({ ...one, path: one.path ?? round.join(" ") })),
    );
    print(`round ${total.roundCount}, seed ${seed}: ${describeRound(outcome, round.length)}`);
    for (const path of outcome.interrupted) print(`  stopped before its end: ${path}`);
    // Vitest cannot start, and would fail in the same way in every other round.
    if (outcome.fileCount === 0 && outcome.findings.some(({ path }) => path === undefined)) break;
  }
  for (const finding of findings) print(`\n${describeFinding(finding)}`);
  print(
    `\n${total.passedCount} tests passed and ${findings.length} failed, ` +
      `in ${total.fileCount} runs of test files.`,
  );
  return findings.length === 0 ? 0 : 1;
}

function shuffled(files: readonly string[], random: Random): string[] {
  const ranked = files.map((path) => ({ path, rank: random.uint32() }));
  return ranked.toSorted((a, b) => a.rank - b.rank).map(({ path }) => path);
}

function describeRound(outcome: SeededOutcome, plannedCount: number): string {
  const { fileCount, passedCount, findings } = outcome;
  const paths = [...new Set(findings.map(({ path }) => path ?? "vitest"))].join(", ");
  const failed = findings.length === 0 ? "" : `, ${findings.length} FAILED in ${paths}`;
  return `${fileCount} of ${plannedCount} files, ${passedCount} tests passed${failed}`;
}

function describeFinding({ seed, path, test, error, output }: Finding): string {
  const details = [
    ...stripVTControlCharacters(error).split("\n").slice(0, ERROR_LINES_MAX),
    ...output.trimEnd().split("\n").slice(-OUTPUT_LINES_MAX),
  ];
  const name = test === undefined ? "" : `, test: ${JSON.stringify(test)}`;
  return [
    `FAILED ${path}${test === undefined ? "" : ` > ${test}`}`,
    ...details.filter(Boolean).map((line) => `    ${line.slice(0, LINE_CHARACTERS_MAX)}`),
    `  To repeat it: TEST_SEED=${seed} npm run unit -- ${path}`,
    `  To keep it, add to lab/explore/found-seeds.ts: { seed: ${seed}, path: "${path}"${name} },`,
  ].join("\n");
}
