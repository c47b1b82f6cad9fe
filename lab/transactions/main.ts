/**
 * Exactly-once pipelines on broker processes: `npm run lab -- transactions [CLIENT...]`, after
 * `npm run build`. The clients transform, kafkajs, java, confluent and franz each copy a topic, through
 * kill -9 of each broker, of all, and of the program. The output must have each input once.
 *
 * java needs Java 17 and Maven, confluent Python, and franz Go. The exit code is 1 when a claim
 * does not hold; the brokers' logs and the history are then in test-results/transactions.
 */
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { PIPELINES } from "./pipelines/programs.ts";
import { runPipeline, type Victim } from "./pipelines/run.ts";

const VICTIMS: readonly Victim[] = ["program", 1, 2, "program", 3, "brokers", "everything"];
const CLIENTS = Object.keys(PIPELINES) as (keyof typeof PIPELINES)[];

const { words } = toolOptions({}, CLIENTS.length);
for (const name of chosen(CLIENTS, words)) {
  try {
    const found = await runPipeline(name, PIPELINES[name], VICTIMS);
    const counts = `${found.inputCount} inputs once each; ${found.abortedCount} aborted outputs`;
    console.log(`${name} holds through ${VICTIMS.length} kills: ${counts}`);
    const reasons = new Set(found.failures.map((text) => text.replaceAll(/\d{4,}/g, "…")));
    for (const text of reasons) console.log(`  a process ended with: ${text}`);
  } catch (error) {
    console.log(`${name} FAILED:`, error);
    process.exitCode = 1;
  }
}
