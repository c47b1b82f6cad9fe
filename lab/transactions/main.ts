/**
 * Transactions on broker processes: `npm run lab -- transactions [PART] [CLIENT...]`, after
 * `npm run build`. Without a part both run; without a client, all of the part's.
 *
 *   histories  Writers of sdk, kafkajs and java share a cluster. They commit records and offsets,
 *              abort, time out and are fenced, while brokers are killed, paused and cut off, and
 *              relays deliver their requests one or two transactions late. The simulator's checker
 *              judges what they and three readers saw; afterwards nothing may be open or pending.
 *   pipelines  transform, kafkajs, java, confluent and franz each copy a topic, through kill -9 of
 *              each broker, of all, and of the program. The output must have each input once.
 *
 *   --runs 20  of histories
 *   --seed 1   of the first run; it repeats the plans, not the timing
 *
 * java needs Java 17 and Maven, confluent Python, and franz Go. The exit code is 1 when a claim
 * does not hold; the brokers' logs and the history are then in test-results/transactions.
 */
import process from "node:process";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { JavaAgent, javaLibrary } from "./histories/java-library.ts";
import { kafkajsLibrary } from "./histories/kafkajs-library.ts";
import { runHistory } from "./histories/run.ts";
import { sdkLibrary } from "./histories/sdk-library.ts";
import { javaFolder, PIPELINES } from "./pipelines/programs.ts";
import { runPipeline, type Victim } from "./pipelines/run.ts";

const VICTIMS: readonly Victim[] = ["program", 1, 2, "program", 3, "brokers", "everything"];

const options = toolOptions({ runs: 20, seed: 1 }, 1 + Object.keys(PIPELINES).length);

async function report(name: string, run: () => Promise<string>): Promise<void> {
  const startMs = performance.now();
  try {
    const text = await run();
    console.log(`${name} holds, ${((performance.now() - startMs) / 1_000).toFixed(0)} s: ${text}`);
  } catch (error) {
    console.log(`${name} FAILED:`, error);
    process.exitCode = 1;
  }
}

async function histories(words: readonly string[]): Promise<void> {
  const names = chosen(["sdk", "kafkajs", "java"], words);
  using agent = names.includes("java") ? new JavaAgent(await javaFolder()) : undefined;
  for (let seed = options.seed; seed < options.seed + options.runs; seed++) {
    await report(`seed ${seed}`, () =>
      runHistory(seed, ({ grpcAddresses, kafkaAddresses }) => [
        ...(names.includes("sdk") ? [sdkLibrary(grpcAddresses)] : []),
        ...(names.includes("kafkajs") ? [kafkajsLibrary(kafkaAddresses)] : []),
        ...(agent === undefined ? [] : [javaLibrary(agent, kafkaAddresses)]),
      ]),
    );
  }
}

async function pipelines(words: readonly string[]): Promise<void> {
  for (const name of chosen(Object.keys(PIPELINES) as (keyof typeof PIPELINES)[], words)) {
    await report(name, async () => {
      const found = await runPipeline(name, PIPELINES[name], VICTIMS);
      const reasons = new Set(found.failures.map((text) => text.replaceAll(/\d{4,}/g, "…")));
      const ends = [...reasons].map((text) => `\n  a process ended with: ${text}`);
      const counts = `${found.inputCount} inputs once each; ${found.abortedCount} aborted outputs`;
      return `${VICTIMS.length} kills; ${counts}${ends.join("")}`;
    });
  }
}

const PARTS = { histories, pipelines };
for (const part of chosen(["histories", "pipelines"], options.words.slice(0, 1))) {
  await PARTS[part](options.words.slice(1));
}
// Producers of kafkajs that were given up go on retrying, and would keep the process busy.
process.exit();
