/**
 * The event store on broker and writer processes: `npm run lab -- streams [PART...]`, after
 * `npm run build`. Without a part both run:
 *
 *   history  The file changes of a repository go into an indexed topic, keyed by path. After
 *            kill -9 of all brokers, `read` of every path must equal what a full replay has.
 *   faults   32 writers in 4 processes update 10 entities and send message ids, through kill -9 of
 *            writers, of each broker and of all. The simulator's checker judges their journals: no
 *            update is lost or doubled, reads are linearizable by key, no id is stored twice.
 *
 *   --file F      events as for history-replay; by default Kafka's where that is found, else our own
 *   --seconds 60  of faults; the last round of them is finished
 *   --seed 1      repeats the plans, not the timing
 *
 * The exit code is 1 when a claim does not hold; logs and journals are then in test-results/streams.
 */
import { cp, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { readBundledHistory, readEventFile } from "@stratalog/cli";
import { connect, type Stratalog } from "@stratalog/client";
import { must } from "@stratalog/simulator";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { crash, start } from "../../test/kit/faults/broker-faults.ts";
import { checkStreams } from "../../test/kit/simulation/streams/check-streams.ts";
import { ENTITIES, HOOKS, replayed } from "../../test/kit/simulation/streams/stream-history.ts";
import { repositoryRoot, sharedFolder } from "../../test/kit/skips.ts";
import { importHistory } from "../../test/kit/observers/history-differences.ts";
import { patiently } from "../../test/kit/waits/eventually.ts";
import { compareKeys } from "./read-keys.ts";
import { Writers } from "./writers.ts";

const PROCESS_COUNT = 4;
const CALM_MS = 3_000;
/** A bound and no claim: on a busy machine a call may have to outlast a restart of all brokers. */
const REQUEST_MS_MAX = 120_000;
const INDEXED = { "index.keys": "true" };
const WINDOW = { "message.id.window.ms": "86400000" };
/** Each sealed segment ends a run, so that runs are written and merged all the time. */
const OFTEN = { "segment.ms": "1000" };

const options = toolOptions({ file: String, seconds: 60, seed: 1 }, 2);

async function history(cluster: ProcessCluster, log: Stratalog): Promise<void> {
  const data = sharedFolder("data");
  const file = options.file ?? (data && join(data, "repo-history", "kafka.jsonl.gz"));
  const events = await (file === undefined ? readBundledHistory() : readEventFile(file));
  const config = { ...INDEXED, "segment.bytes": String(1024 * 1024) };
  await importHistory(log, events, { topic: "history", partitions: 3, config });
  await crash(...cluster.brokers);
  const text = await compareKeys(log, "history");
  must(text.includes(` ${events.events.length} records`), `not all events are stored: ${text}`);
  console.log(`${events.name}: ${text}`);
}

async function faults(cluster: ProcessCluster, log: Stratalog): Promise<void> {
  const admin = log.admin();
  const config = { ...WINDOW, ...OFTEN };
  await admin.createTopic({ name: ENTITIES, partitions: 2, config: { ...config, ...INDEXED } });
  await admin.createTopic({ name: HOOKS, partitions: 2, config });
  await using writers = new Writers(cluster, options.seed);
  await Promise.all(Array.from({ length: PROCESS_COUNT }, () => writers.start()));
  const untilMs = performance.now() + 1_000 * options.seconds;
  do {
    for (const victims of [...cluster.brokers.map((broker) => [broker]), cluster.brokers]) {
      await delay(CALM_MS);
      console.log(
        `kill -9 of 8 writers and of broker ${victims.map(({ plan }) => plan.id).join()}`,
      );
      await Promise.all([crash(...victims), writers.kill().then(() => writers.start())]);
    }
  } while (performance.now() < untilMs);
  await delay(CALM_MS);
  const events = await writers.finish();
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
  console.log(Array.from(counts, ([name, count]) => `${name} ${count}`).join(", "));
  must(counts.has("conflict") && counts.has("duplicate id"), "the writers never met");
  console.log(await compareKeys(log, ENTITIES));
}

const PARTS = { history, faults };
for (const name of chosen(["history", "faults"], options.words)) {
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
