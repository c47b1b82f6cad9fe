/**
 * Counting by key with the states of a transform, and loading them, beside Kafka Streams:
 * `npm run bench -- states`. It takes about seven minutes, and needs Linux. Kafka Streams needs
 * Java 25 and Maven 3.10. bench/README.md has the method.
 *
 *   --sides LIST       stratalog, kafka-streams; by default both
 *   --events 1000000   that each run counts; 0 leaves the counting out
 *   --keys 10000       of those events
 *   --states 1000000   that a new instance loads; 0 leaves the restarts out
 *   --runs 3           of each table, at most
 *   --minutes 9        no run begins that would end later; the first of each table always does
 *   --warm-seconds 180 the limit of a side's warm-up, which ends once its CPU time is steady
 */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { present } from "@stratalog/base";
import { whyLanguagesLack } from "../../scripts/tests/languages.mjs";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import {
  comparedKafkaJars,
  STRATALOG_SETTINGS,
  startJavaClient,
  startKafka,
  targetsOf,
} from "../kafka/clusters.ts";
import { LoadClient } from "../kafka/load-client.ts";
import { CpuMeter } from "../process-cpu.ts";
import { whole } from "../report/figure.ts";
import { compareAlternately } from "../sides/run-sides.ts";
import type { Side } from "../sides/side.ts";
import { warmUpAll } from "../sides/warm-up.ts";
import { countingSide, FEW_KEYS, restartingSide, type System } from "./workload.ts";

/** Holds three runs or more, because the noise of a single one keeps a side from being steady. */
const WARM_PERIOD_SECONDS = 18;
/** The part of `--minutes` after which the counting gives way to the restarts. */
const COUNTING_SHARE = 0.8;

const options = toolOptions({
  sides: String,
  events: 1_000_000,
  keys: 10_000,
  states: 1_000_000,
  runs: 3,
  minutes: 9,
  "warm-seconds": 180,
});
const { events, keys, states, runs, minutes } = options;
const names = chosen(["stratalog", "kafka-streams"], options.sides?.split(","));
if (![events, keys, states, runs].every((size) => Number.isInteger(size))) {
  refuse("--events, --keys, --states and --runs take whole numbers");
}
if (keys === 0 || runs === 0) refuse("--keys and --runs take a number from 1 on");
if (states > 0 && states <= FEW_KEYS) refuse(`--states takes 0, or a number above ${FEW_KEYS}`);

await using running = new AsyncDisposableStack();
const systems: System[] = [];
if (names.includes("stratalog")) systems.push(await startStratalog());
if (names.includes("kafka-streams")) {
  const lack = whyLanguagesLack(["Java", "Maven"]);
  if (lack === undefined) systems.push(await startKafkaStreams());
  else console.log(`Kafka Streams is left out: ${lack}\n`);
}

// Storing the states comes first, because it also warms the systems up.
const restarting =
  states === 0 ? [] : await sidesOf((system) => restartingSide(system, states, running));
const counting =
  events === 0 ? [] : await sidesOf((system) => countingSide(system, { events, keys }, running));

if (counting.length > 0) {
  const warmLimits = { periodSeconds: WARM_PERIOD_SECONDS, secondsMax: options["warm-seconds"] };
  const warmNotes = await warmUpAll(counting, warmLimits);
  const share = restarting.length > 0 ? COUNTING_SHARE : 1;
  const table = await compareAlternately(counting, { runs, minutes: share * minutes });
  console.log(`Counting ${whole(events)} events with ${whole(Math.min(keys, events))} keys`);
  console.log(`${table}\n${warmNotes.join("\n")}\n`);
}
if (restarting.length > 0) {
  const table = await compareAlternately(restarting, { runs, minutes });
  console.log(`Starting a new instance\n${table}`);
}

async function sidesOf(prepare: (system: System) => Promise<Side>): Promise<Side[]> {
  const sides: Side[] = [];
  for (const system of systems) sides.push(await prepare(system));
  return sides;
}

async function startStratalog(): Promise<System> {
  const cluster = running.use(
    await ProcessCluster.start({ brokers: 1, servesKafka: true, settings: STRATALOG_SETTINGS }),
  );
  const target = present(targetsOf(cluster, undefined)[0], "Stratalog");
  const program = ["--expose-gc", join(import.meta.dirname, "sdk-load.ts")];
  const newClient = (...flags: readonly string[]) =>
    new LoadClient(process.execPath, [...program, ...cluster.addresses, ...flags]);
  const client = running.use(newClient());
  const deadlineClient = running.use(newClient("--deadlines"));
  return { name: "Stratalog", target, client, deadlineClient, newClient };
}

async function startKafkaStreams(): Promise<System> {
  const jars = await comparedKafkaJars();
  const directory = running.use(await mkdtempDisposable(join(tmpdir(), "kafka-streams-"))).path;
  const { bootstrap, brokers } = running.use(await startKafka(jars, 1));
  const name = "Kafka Streams";
  const target = { name, bootstrap, meter: new CpuMeter(brokers), topicSettings: {} };
  const program = join(import.meta.dirname, "JavaStates.java");
  const newClient = () => startJavaClient(jars, program, bootstrap, directory);
  return { name, target, client: running.use(newClient()), newClient };
}
