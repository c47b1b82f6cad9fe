/**
 * The event store on broker and writer processes: `npm run lab -- streams [PART...]`, after
 * `npm run build`. Without a part all run:
 *
 *   history    The file changes of a repository go into an indexed topic, keyed by path. After
 *              kill -9 of all brokers, `read` of every path must equal a full replay.
 *   faults     32 writers in 4 processes update 10 entities and send message ids, through kill -9
 *              of writers, of each broker and of all. The simulator's checker judges their
 *              journals: no update is lost or doubled, reads are linearizable by key, no id is
 *              stored twice.
 *   transfers  32 writers in 4 processes transfer money through the same faults. The sum stays
 *              constant, also in live views, no account is overdrawn, and each id counts once.
 *
 *   --file F      events as for history-replay; by default Kafka's in TEST_HISTORIES, else our own
 *   --seconds 60  of faults; the last round of them is finished
 *   --seed 1      repeats the plans, not the timing
 *
 * The exit code is 1 when a claim does not hold; logs and journals are then in test-results/streams.
 */
import { existsSync } from "node:fs";
import { cp, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { SeededRandom, silentLogger } from "@stratalog/base";
import { readBundledHistory, readEventFile } from "@stratalog/cli";
import { connect, type Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { crash, start } from "../../test/kit/faults/broker-faults.ts";
import {
  BANK,
  BANK_TOPICS,
  type BankEvent,
  storedBatches,
} from "../../test/kit/simulation/streams/bank-history.ts";
import { checkBank } from "../../test/kit/simulation/streams/check-bank.ts";
import { checkStreams } from "../../test/kit/simulation/streams/check-streams.ts";
import {
  ENTITIES,
  HOOKS,
  replayed,
  type StreamEvent,
} from "../../test/kit/simulation/streams/stream-history.ts";
import { repositoryRoot, outsideFolder } from "../../test/kit/skips.ts";
import { importHistory } from "../../test/kit/observers/history-differences.ts";
import { patiently } from "../../test/kit/waits/eventually.ts";
import { compareKeys } from "./read-keys.ts";
import { Writers, type WritersPlan } from "./writers.ts";

const PROCESS_COUNT = 4;
const CALM_MS = 3_000;
const CALM_WRITES = 50;
/** A bound and no claim: on a busy machine a call may have to outlast a restart of all brokers. */
const REQUEST_MS_MAX = 120_000;
const INDEXED = { "index.keys": "true" };
const WINDOW = { "message.id.window.ms": "86400000" };
/** Each sealed segment ends a run, so that runs are written and merged all the time. */
const OFTEN = { "segment.ms": "1000" };

const options = toolOptions({ file: String, seconds: 60, seed: 1 }, 3);
const random = new SeededRandom(options.seed);

async function history(cluster: ProcessCluster, log: Stratalog): Promise<void> {
  const data = outsideFolder("TEST_HISTORIES");
  const file = options.file ?? (data && join(data, "kafka.jsonl.gz"));
  const events = await (file === undefined ? readBundledHistory() : readEventFile(file));
  const config = { ...INDEXED, "segment.bytes": String(1024 * 1024) };
  await importHistory(log, events, { topic: "history", partitions: 3, config });
  await crash(...cluster.brokers);
  const text = await compareKeys(log, "history");
  must(text.includes(` ${events.events.length} records`), `not all events are stored: ${text}`);
  console.log(`${events.name}: ${text}`);
}

/** Kills brokers and starts them again, about half of them without their key indexes. */
async function crashAndDelete(victims: ProcessCluster["brokers"]): Promise<void> {
  await Promise.all(victims.map((broker) => broker.kill()));
  for (const { plan } of victims.filter(() => random.below(2) === 0)) {
    const folder = join(plan.directory, "data", "indexes");
    if (!existsSync(folder)) continue;
    await rm(folder, { recursive: true });
    console.log(`deleted the indexes of broker ${plan.id}`);
  }
  await start(...victims);
}

/** Kills each broker in turn and then all, each time with a process of writers. Returns the journals. */
async function writeThroughKills<Event extends { readonly type: string }>(
  cluster: ProcessCluster,
  work: WritersPlan["work"],
) {
  await using writers = new Writers<Event>(cluster, options.seed, work);
  await Promise.all(Array.from({ length: PROCESS_COUNT }, () => writers.start()));
  const writeCount = (): number =>
    writers.events().filter(({ type }) => type === "appended" || type === "transferred").length;
  // On a busy machine, time alone does not ensure that a kill meets any writes.
  const calm = async (): Promise<void> => {
    const wanted = writeCount() + CALM_WRITES;
    await delay(CALM_MS);
    await patiently("the writers make progress", () => writeCount() >= wanted);
  };
  const untilMs = performance.now() + 1_000 * options.seconds;
  do {
    for (const victims of [...cluster.brokers.map((broker) => [broker]), cluster.brokers]) {
      await calm();
      console.log(
        `kill -9 of 8 writers and of broker ${victims.map(({ plan }) => plan.id).join()}`,
      );
      await Promise.all([crashAndDelete(victims), writers.kill().then(() => writers.start())]);
    }
  } while (performance.now() < untilMs);
  await calm();
  return await writers.finish();
}

function printCounts(counts: ReadonlyMap<string, number>): void {
  console.log(Array.from(counts, ([name, count]) => `${name} ${count}`).join(", "));
}

async function faults(cluster: ProcessCluster, log: Stratalog): Promise<void> {
  const admin = log.admin();
  const config = { ...WINDOW, ...OFTEN };
  await admin.createTopic({ name: ENTITIES, partitions: 2, config: { ...config, ...INDEXED } });
  await admin.createTopic({ name: HOOKS, partitions: 2, config });
  const events = await writeThroughKills<StreamEvent>(cluster, "entities");
  await patiently("the transactions of killed writers have ended", async () => {
    const ends = await admin.describeEnds(HOOKS);
    return ends.every(({ stableOffset, endOffset }) => stableOffset === endOffset);
  });
  const [entities, hooks] = [await replayed(log, ENTITIES), await replayed(log, HOOKS)];
  checkStreams(events, { entities, hooks, logStarts: [0, 0], isCompacted: false });
  const counts = new Map<string, number>();
  for (const event of events) {
    const name = event.type === "sent" && event.duplicate ? "duplicate id" : event.type;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  printCounts(counts);
  must(counts.has("conflict") && counts.has("duplicate id"), "the writers never met");
  console.log(await compareKeys(log, ENTITIES));
}

async function transfers(cluster: ProcessCluster, log: Stratalog): Promise<void> {
  for (const [name, config] of Object.entries(BANK_TOPICS)) {
    await log.admin().createTopic({ name, partitions: 1, config: { ...config, ...OFTEN } });
  }
  const events = await writeThroughKills<BankEvent>(cluster, "transfers");
  const counts = checkBank(events, await storedBatches(log));
  printCounts(counts);
  const wanted = ["declined", "duplicate", "shared batch", "state from a snapshot", "view changed"];
  for (const name of wanted) must(counts.has(name), `the run never had: ${name}`);
  console.log(await compareKeys(log, BANK));
}

const PARTS = { history, faults, transfers };
for (const name of chosen(["history", "faults", "transfers"], options.words)) {
  await using cluster = await ProcessCluster.create({ brokers: 3 });
  const brokers = cluster.addresses;
  await using log = connect({ brokers, logger: silentLogger, requestTimeoutMs: REQUEST_MS_MAX });
  try {
    await start(...cluster.brokers);
    await PARTS[name](cluster, log);
    console.log(`${name} holds`);
  } catch (error) {
    console.log(`${name} FAILED:`, error);
    process.exitCode = 1;
    const kept = join(repositoryRoot, "test-results", "streams", name);
    await rm(kept, { recursive: true, force: true });
    const filter = (path: string): boolean => basename(path) !== "data";
    await cp(cluster.directory, kept, { recursive: true, filter });
  }
}
