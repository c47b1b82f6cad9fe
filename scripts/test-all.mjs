// `npm run test:all`: both tiers, the tests of outside systems and the lab, one stage at a time.
import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import process from "node:process";
import { composePluginEnv } from "./compose-plugin.mjs";
import { startEngine } from "./container-engine.mjs";
import { runProgram } from "./run-program.mjs";
import { root } from "./tools.mjs";
import { unknownNeedError } from "./tests/needs.mjs";
import { installFor } from "./tests/outside-programs.mjs";
import { durationText, indented } from "./tests/report.mjs";
import { allStages, PassedStages } from "./tests/stages.mjs";

const STAGE_MINUTES_MAX = 80;
const LOGS = join(root, "test-results", "test-all");
/** JVMs, compilers and containers are slow enough without many of them side by side. */
const OUTSIDE_WORKERS = "2";

const stages = allStages();
const width = Math.max(...stages.map(({ name }) => name.length));
const say = (line) => process.stdout.write(`${line}\n`);

const HELP = `npm run test:all [-- STAGE...] [--again] [--no-skips]

Installs the programs that are missing, then runs one stage at a time. A stage that has passed on
the present sources is not run again, unless you pass --again. A stage whose programs cannot be
installed is skipped, which fails the run only with --no-skips. The stages:

${stages.map(({ name, about }) => `  ${name.padEnd(width)}  ${about}`).join("\n")}
`;

/** Runs a stage. Resolves with "ok", "FAILED" or "skipped", and the words for its line. */
async function runStage(
  { name, needs, extras = [], script = "test.mjs", args, minutesMax },
  unmet,
) {
  const engine = needs.includes("docker") ? await startEngine() : undefined;
  if (engine?.problem !== undefined) return { verdict: "skipped", text: engine.problem };
  const startMs = performance.now();
  const met = extras.filter((need) => !unmet.has(need));
  const required = [...needs, ...met, process.env.STRATALOG_REQUIRE].filter(Boolean);
  const { code, output } = await runProgram([join(root, "scripts", script), ...args], {
    capture: true,
    timeoutMs: (minutesMax ?? STAGE_MINUTES_MAX) * 60_000,
    env: {
      ...engine?.env,
      ...(needs.includes("compose-plugin") && composePluginEnv()),
      ...(needs.length > 0 && { VITEST_MAX_WORKERS: OUTSIDE_WORKERS }),
      STRATALOG_REQUIRE: required.join(","),
    },
  });
  await engine?.stop?.();
  mkdirSync(LOGS, { recursive: true });
  writeFileSync(join(LOGS, `${name}.log`), output);
  const text = `${output.trimEnd().split("\n").at(-1)} (${durationText(performance.now() - startMs)})`;
  if (code === 0) return { verdict: "ok", text };
  return { verdict: "FAILED", text: `${text}\n${indented(indented(output))}` };
}

async function main(chosen, { runsAgain, maySkip }) {
  const error = unknownNeedError(process.env.STRATALOG_REQUIRE);
  if (error !== undefined) {
    process.stderr.write(`${error}\n`);
    return 2;
  }
  const passed = new PassedStages();
  const due = chosen.filter(({ name }) => runsAgain || !passed.has(name));
  const wanted = due.flatMap(({ needs, extras = [] }) => [...needs, ...extras]);
  const unmet = await installFor([...new Set(wanted)], say);
  const counts = { ok: 0, FAILED: 0, skipped: 0 };
  for (const stage of chosen) {
    const lack = stage.needs.map((need) => unmet.get(need)).find((why) => why !== undefined);
    let outcome = { verdict: "ok", text: "passed earlier on these sources" };
    if (due.includes(stage)) {
      if (process.stdout.isTTY) process.stdout.write(`...     ${stage.name}: ${stage.about}`);
      outcome =
        lack === undefined ? await runStage(stage, unmet) : { verdict: "skipped", text: lack };
      if (process.stdout.isTTY) process.stdout.write("\r\x1b[K");
      passed.set(stage.name, outcome.verdict === "ok");
    }
    counts[outcome.verdict]++;
    say(`${outcome.verdict.padEnd(7)} ${stage.name.padEnd(width)}  ${outcome.text}`);
  }
  say(
    `\nFinished in ${durationText(performance.now())}. Each stage's output is in ${relative(root, LOGS)}.`,
  );
  if (counts.FAILED > 0) say("Run the same command again to repeat only what has not passed.");
  say(`stages: ${counts.ok} passed, ${counts.FAILED} failed, ${counts.skipped} skipped`);
  return counts.FAILED === 0 && (maySkip || counts.skipped === 0) ? 0 : 1;
}

const words = process.argv.slice(2);
const names = words.filter((word) => word !== "--again" && word !== "--no-skips");
const unknown = names.find((word) => !stages.some(({ name }) => name === word));
if (unknown === "--help" || unknown === "-h") {
  process.stdout.write(HELP);
} else if (unknown === undefined) {
  const chosen = stages.filter(({ name }) => names.length === 0 || names.includes(name));
  process.exitCode = await main(chosen, {
    runsAgain: words.includes("--again"),
    maySkip: !words.includes("--no-skips"),
  });
} else {
  process.stderr.write(`test:all: there is no stage or option "${unknown}"\n\n${HELP}`);
  process.exitCode = 2;
}
