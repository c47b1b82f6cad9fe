/**
 * The size of a log of single events and its replay, plain and compressed, beside Apache Kafka:
 * `npm run bench -- history`. It takes about four minutes, and needs Linux. Kafka needs Java 25 and
 * Maven 3.10. The rows for 1 Gbit/s need `ip`, `tc` and the right to make a network namespace. The
 * events are real if TEST_HISTORIES names their folder. bench/README.md has the method.
 *
 *   --sides LIST       with commas between; by default all
 *       plain, compressed    Stratalog with its SDK
 *       kafka, kafka-zstd    Apache Kafka with its Java client
 *   --events 200000    in each log, at least 1,000
 *   --runs 3           that count
 *   --seconds 1        for which a run repeats each replay
 *   --warm-seconds 20  the limit of a side's warm-up, which ends once its CPU time is steady
 */
import process from "node:process";
import { whyLanguagesLack } from "../../scripts/tests/languages.mjs";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { comparedKafkaJars } from "../kafka/clusters.ts";
import { comparison } from "../kafka/comparison.ts";
import { costOf, figuresOf, type Measured } from "../kafka/workload.ts";
import { whole } from "../report/figure.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { runAlternately } from "../sides/run-sides.ts";
import { warmUpAll } from "../sides/warm-up.ts";
import { historyEvents } from "./events.ts";
import { kafkaLogs } from "./kafka-logs.ts";
import { OwnNetwork } from "./own-network.ts";
import type { StoredLog } from "./stored-log.ts";
import { stratalogLogs } from "./stratalog-logs.ts";

const FORMS = { bytes: "as bytes", json: "as JSON" };
const WARM_PERIOD_SECONDS = 3;
/** Fewer events leave segments too small for compression. */
const EVENTS_MIN = 1_000;
/** Maven has no network inside the namespace, so the outer process passes the folder on. */
const JARS = "BENCH_KAFKA_JARS";

const options = toolOptions({
  sides: String,
  events: 200_000,
  runs: 3,
  seconds: 1,
  "warm-seconds": 20,
});
const sides = chosen(["plain", "compressed", "kafka", "kafka-zstd"], options.sides?.split(","));
if (!Number.isInteger(options.events) || options.events < EVENTS_MIN) {
  refuse(`--events takes a whole number from ${EVENTS_MIN} on`);
}
const ours = sides.filter((side) => side === "plain" || side === "compressed");
const theirs = sides.filter((side) => side === "kafka" || side === "kafka-zstd");

const network = OwnNetwork.current();
const jars = network === undefined ? await findJars() : process.env[JARS];
if (network === undefined) {
  const exitCode = await OwnNetwork.rerun({ [JARS]: jars });
  if (exitCode !== undefined) process.exit(exitCode);
  console.log("1 Gbit/s and the bytes sent are left out: `unshare --net tc` fails here\n");
}

const { events, source } = historyEvents(options.events);
const bytesOf = (field: "key" | "value"): number =>
  events.reduce((sum, event) => sum + Buffer.byteLength(event[field]), 0);
const valueBytes = bytesOf("value");

await using running = new AsyncDisposableStack();
const writing = [
  ours.length === 0 ? [] : stratalogLogs(ours, events, running),
  jars === undefined ? [] : kafkaLogs(theirs, { events, jars }, running),
].map((logs) => Promise.resolve(logs));
// After a failure of one system, the other must not start a process that nothing stops.
await Promise.allSettled(writing);
const written = await Promise.all(writing);
const sidesOf = (measure: (log: StoredLog) => Promise<Measured>) =>
  written.flat().map((log) => ({ name: log.name, measure: () => measure(log) }));
const warmNotes = await warmUpAll(
  sidesOf((log) => measureReplays(log, "Loopback")),
  { periodSeconds: WARM_PERIOD_SECONDS, secondsMax: options["warm-seconds"] },
);
const samples = await runAlternately(sidesOf(measureAll), { runs: options.runs });

const eventBytes = (bytesOf("key") + valueBytes) / events.length;
console.log(`${describeMachine(machine())}, ${options.runs} runs`);
console.log(
  `${whole(events.length)} events of ${whole(eventBytes)} bytes with their keys: ${source}`,
);
console.log(`\n${comparison(samples)}\n${warmNotes.join("\n")}`);

async function findJars(): Promise<string | undefined> {
  if (theirs.length === 0) return undefined;
  const lack = whyLanguagesLack(["Java", "Maven"]);
  if (lack === undefined) return await comparedKafkaJars();
  console.log(`Apache Kafka is left out: ${lack}\n`);
  return undefined;
}

async function measureAll(log: StoredLog): Promise<Measured> {
  const stored = { "Bytes stored for an event": log.storedBytes / events.length };
  const onLoopback = await measureReplays(log, "Loopback");
  if (network === undefined) return { ...stored, ...onLoopback };
  using _limit = network.limit();
  return { ...stored, ...onLoopback, ...(await measureReplays(log, "1 Gbit/s")) };
}

/** One replay can be too short for the kernel's count of processor time, so it is repeated. */
async function measureReplays(log: StoredLog, link: string): Promise<Measured> {
  const measured: Measured = {};
  for (const [form, title] of Object.entries(FORMS)) {
    const sentBefore = network?.sentBytes ?? 0;
    const cost = await costOf([log.reader], log.target, async () => {
      const total = { elapsedMs: 0, recordCount: 0 };
      do {
        total.elapsedMs += await replay(log, form);
        total.recordCount += events.length;
      } while (total.elapsedMs < options.seconds * 1_000);
      return total;
    });
    if (network !== undefined) {
      measured["Bytes sent for an event"] ??= (network.sentBytes - sentBefore) / cost.recordCount;
    }
    Object.assign(measured, figuresOf(`${link} ${title}`, cost));
  }
  return measured;
}

/** Resolves with the milliseconds of one replay. */
async function replay({ name, reader, topic }: StoredLog, form: string): Promise<number> {
  const [elapsedMs = 0, readBytes] = await reader.ask(form, topic, events.length);
  if (readBytes === valueBytes) return elapsedMs;
  throw new Error(`${name} has replayed ${readBytes} bytes of values instead of ${valueBytes}`);
}
