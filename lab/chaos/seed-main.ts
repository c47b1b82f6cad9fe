// Runs one seed. Nothing here cleans up, because main.ts kills the whole process group.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { SeededRandom } from "@stratalog/base";
import { Dice } from "@stratalog/simulator";
import { chosen } from "../../scripts/tool-options.ts";
import { FAULTS, OUTAGES } from "./faults.ts";
import { type Preset, type Report, Run, type RunOptions } from "./run.ts";

/** A seed loads only its own preset, because the imports take seconds. */
const PRESETS: Record<string, () => Promise<Preset>> = {
  all: async () => (await import("./all/preset.ts")).all,
  streams: async () => (await import("./streams/presets.ts")).streams,
  transfers: async () => (await import("./streams/presets.ts")).transfers,
  queues: async () => (await import("./queues/preset.ts")).queues,
  transactions: async () => (await import("./transactions/preset.ts")).transactions,
  pipelines: async () => (await import("./pipelines/preset.ts")).pipelines,
  compaction: async () => (await import("./compaction/preset.ts")).compaction,
  stalls: async () => (await import("./stalls/preset.ts")).stalls,
};

const options = JSON.parse(process.argv[2] ?? "") as RunOptions;
const killGroup = (): void => void process.kill(-process.pid, "SIGKILL");
process.on("disconnect", killGroup);
if (!process.connected) killGroup();
process.on("uncaughtException", (error) => {
  appendFileSync(join(options.directory, "run.log"), `${inspect(error)}\n`);
  process.send?.({ failure: error.message } satisfies Report);
});

const dice = new Dice(new SeededRandom(options.seed).fork("plan"));
const plan = await (await PRESETS[options.preset]!())(dice, options);
const names = chosen(plan.faults, options.faults?.split(","));
const outages = chosen(["down", "cut off", "frozen"], options.outage?.split(","));
const run = await Run.start(plan, options);
const roundCount = options.rounds ?? plan.roundCount ?? names.length;
const load = await plan.open(run, roundCount);
const faults = { ...FAULTS, ...load.faults };
const deck: string[] = [];
for (let round = 0; round < roundCount; round++) {
  if (deck.length === 0) deck.push(...names);
  const [name = ""] = deck.splice(dice.below(deck.length), 1);
  const victim = dice.pick(run.cluster.brokers);
  const durationMs = dice.pick(plan.durationsMs ?? [300, 2_000, 4_000]);
  const strike = async (): Promise<void> => {
    run.say(`fault ${round + 1} of ${roundCount}: ${name}`);
    run.note(`the fault draws broker ${victim.plan.id} and ${durationMs} ms`);
    run.calmSinceMs = Infinity;
    await faults[name]!({ run, victim, durationMs, dice, topic: dice.pick(load.topics) });
    run.calmSinceMs = performance.now();
    run.count("Faults", name);
  };
  await load.round(strike, round);
  run.checkBrokers();
}
if (load.outage !== undefined) {
  await run.healthy();
  const [how, victim] = [dice.pick(outages), dice.pick(run.cluster.brokers)];
  run.say(`broker ${victim.plan.id} stays ${how}, and the clients must continue`);
  const end = await OUTAGES[how](run, victim);
  await load.outage();
  await end();
  run.count("Checked", `times that all clients continued while a broker stayed ${how}`);
}
run.say("the faults have ended, and the last checks begin");
for (const [what, count] of Object.entries(await load.check())) run.count("Checked", what, count);
await run.healthy();
run.count("Seeds", `passed, with clients that connect ${plan.connects ?? "directly"}`);
process.send?.({ counts: run.counts } satisfies Report);
