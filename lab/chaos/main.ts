/**
 * Applications on real brokers that are killed, frozen, cut off and given empty disks:
 * `npm run lab -- chaos [PRESET]`, after `npm run build`. Each seed draws its workloads and faults,
 * and gets a new cluster on this machine. A seed repeats those choices, but not their timing.
 *
 *   all           The default. The simulation's workloads share topics with any features. They
 *                 connect directly or through one address, and must continue without one broker.
 *   streams       32 writers in 4 processes update entities and send message ids.
 *   transfers     The same writers move money between accounts.
 *   queues        Three worker processes run jobs, of which some fail, wait or hang.
 *   transactions  Writers commit, abort and are fenced, and some of their requests arrive late.
 *   pipelines     A program copies a topic exactly once, and is killed within transactions.
 *   compaction    Views of a compacted topic are compared with those of the full log.
 *   stalls        Brokers stand still for 200 ms, which must cause no election on a quiet machine.
 *
 *   --from N        the first seed; by default a random one
 *   --seeds N       how many seeds to run; by default one, or any number with --minutes
 *   --minutes N     starts no further seed after this time
 *   --rounds N      faults for each seed; by default 5 in all, 20 in stalls, else each fault once
 *   --faults A,B    draws only these of the preset's faults
 *   --patience 180  seconds after which a wait for progress fails
 *   --source        runs the brokers from source instead of the build
 *   --one-address   for all: no seed connects directly
 *   --outage HOW    for all: a broker always stays "down", "cut off" or "frozen"
 *   --jobs 20000    for queues
 *   --rate 1000     for stalls: records of 1 KiB per second
 *   --clients A,B   for transactions: sdk and kafkajs by default, and java (Java 25, Maven 3.10)
 *                   for pipelines, one per seed: transform and kafkajs by default, java,
 *                   confluent with Python, and franz with Go
 *   --file F        for streams and compaction: a history as for history-replay
 *
 * The exit code is 1 when a seed fails. Its logs and disks then stay in test-results/chaos.
 */
import { fork } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import type { Report, RunOptions } from "./run.ts";

const PRESETS = "all streams transfers queues transactions pipelines compaction stalls".split(" ");
const OF_RUNS = { rounds: Number, faults: String, patience: Number, source: false };
const OF_PRESETS = {
  "one-address": false,
  outage: String,
  jobs: Number,
  rate: Number,
  clients: String,
  file: String,
};
const LIMITS = { from: randomInt(1e9), seeds: Number, minutes: Number };
const given = toolOptions({ ...LIMITS, ...OF_RUNS, ...OF_PRESETS }, 1);
const { from, seeds, minutes, words, ...options } = given;
const [preset = "all"] = chosen(PRESETS, words);
const OWNERS = {
  "one-address": ["all"],
  outage: ["all"],
  jobs: ["queues"],
  rate: ["stalls"],
  clients: ["transactions", "pipelines"],
  file: ["streams", "compaction"],
};
const flags = Object.entries(options).flatMap(([name, value]) => {
  if (value === undefined || value === false) return [];
  if (OWNERS[name as "jobs"]?.includes(preset) === false) refuse(`${preset} takes no --${name}`);
  return value === true ? `--${name}` : `--${name} ${JSON.stringify(value)}`;
});
if (![from, seeds ?? 1, options.rounds ?? 1].every(Number.isSafeInteger))
  refuse("--from, --seeds and --rounds take whole numbers");
if (seeds === 0 || minutes === 0) refuse("--seeds and --minutes must be above 0");

const totals = new Map<string, number>();
const failures: string[] = [];
const interrupt = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => interrupt.abort());

/** A seed has its own process group, so that one signal ends all of it, even a frozen broker. */
async function runSeed(seed: number): Promise<void> {
  const parent = join(repositoryRoot, "test-results", "chaos");
  mkdirSync(parent, { recursive: true });
  const directory = mkdtempSync(join(parent, `${preset}-${seed}-`));
  const argument = JSON.stringify({ ...options, preset, seed, directory } satisfies RunOptions);
  const child = fork(join(import.meta.dirname, "seed-main.ts"), [argument], { detached: true });
  const ended = once(child, "exit");
  const report = await Promise.race([
    once(child, "message", interrupt).then(
      ([sent]) => sent as Report,
      () => undefined,
    ),
    ended.then(
      ([code, signal]): Report => ({ failure: `its process ended with ${code ?? signal}` }),
    ),
  ]);
  try {
    process.kill(-child.pid!, "SIGKILL");
  } catch {
    // The group is empty already.
  }
  const isRefused = (await ended)[0] === 2;
  if (report !== undefined && "failure" in report && !isRefused) {
    const command = ["npm run lab -- chaos", preset, "--from", seed, ...flags].join(" ");
    failures.push(
      `seed ${seed} FAILED: ${report.failure}\n  repeat: ${command}\n  logs:   ${directory}`,
    );
    return console.log(`${failures.at(-1)}\n`);
  }
  rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  if (isRefused) process.exit(2);
  if (report === undefined || "failure" in report) return;
  for (const [row, count] of report.counts) totals.set(row, (totals.get(row) ?? 0) + count);
  console.log(`seed ${seed} passed\n`);
}

const endSeed = from + (seeds ?? (minutes === undefined ? 1 : Infinity));
let seed = from;
do await runSeed(seed);
while (
  ++seed < endSeed &&
  performance.now() < (minutes ?? Infinity) * 60_000 &&
  !interrupt.signal.aborted
);

totals.set("Seeds\tfailed", failures.length);
for (const section of ["Faults", "Checked", "Seeds"]) {
  const rows = [...totals.keys()].filter((row) => row.startsWith(section)).sort();
  for (const [at, row] of rows.entries()) {
    const count = totals.get(row)!.toLocaleString("en").padStart(9);
    console.log(`${(at === 0 ? section : "").padEnd(7)}${count}  ${row.split("\t")[1]}`);
  }
}
if (seed > from + 1) for (const failure of failures) console.log(`\n${failure}`);
process.exitCode = failures.length > 0 ? 1 : interrupt.signal.aborted ? 130 : 0;
