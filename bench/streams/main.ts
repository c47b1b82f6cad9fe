/**
 * Streams of entities on Stratalog and on PostgreSQL, in turn: `npm run bench -- streams`. It takes
 * about 20 minutes and needs Linux and 8 GiB of temporary space. PostgreSQL is skipped where it
 * is not installed. Progress goes to standard error, and the tables for docs/reference/performance.md to
 * standard output.
 *
 *   stratalog  three brokers; an append is synced on a majority
 *   postgres   one server without a replica; a table with a unique key of stream and version
 *
 * Each gets a million keys with ten events of 80 bytes, in batches.
 *
 *   read     ten events of a key, after a restart and without the page cache; once at a tenth,
 *            and also for 20,000 further keys whose events were appended one at a time
 *   append   conditional appends of one event, each to another key
 *   command  fold, decide and append, on 10,000 recently used keys
 *   history  Stratalog alone: `load` of 100 events, and of 100,000 with snapshots
 *   segments Stratalog alone: cold reads of the same events in 60 and in 600 segments
 *   list     Stratalog alone: CPU time of listing the keys, and of finding them by a replay
 *   produce  Stratalog alone, on fresh brokers: a plain and an indexed topic take turns
 *
 *   --systems LIST  some of the systems, with commas between
 *   --phases LIST   some of the phases
 *   --runs 1        how often the servers are restarted and read; the data is loaded once, and
 *                   the other phases have four rounds, or this many if that is more
 *   --writers 512   appends that are open at a time
 *   --keys N        the number of keys, without changing the times
 *   --partitions 12 of the topic in the phases read, append, command and list
 *   --scale 1       multiplies keys, records and times
 *   --quick         little of everything, to see that it works
 *
 * `--phases append,command,history --keys 300000` gives all ratios in a shorter run.
 */
import process from "node:process";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { comparison, type Sample } from "../kafka/comparison.ts";
import type { Measured } from "../kafka/workload.ts";
import { describeMachine, machine } from "../report/machine.ts";
import { entityListing } from "./entity-listing.ts";
import type { EventStore } from "./event-store.ts";
import { indexedProduce } from "./indexed-produce.ts";
import { longHistory } from "./long-history.ts";
import { manySegments } from "./many-segments.ts";
import { PostgresStore } from "./postgres.ts";
import { ratioTables, TENTH } from "./ratios.ts";
import { StratalogStore } from "./stratalog.ts";
import { Workload } from "./workload.ts";

const options = toolOptions({
  systems: String,
  phases: String,
  runs: 1,
  writers: Number,
  keys: Number,
  partitions: Number,
  scale: 1,
  quick: false,
});

const STARTS = {
  stratalog: () => StratalogStore.start(options.partitions),
  postgres: () => PostgresStore.start(),
};
const systems = chosen(["stratalog", "postgres"], options.systems?.split(","));
const phases = chosen(
  ["read", "append", "command", "history", "segments", "list", "produce"],
  options.phases?.split(","),
);

const scale = options.quick ? 0.005 : options.scale;
const scaled = (full: number, least: number): number => Math.max(least, Math.round(full * scale));
const writerCount = Math.max(1, Math.floor(options.writers ?? (options.quick ? 64 : 512)));
const keyCount = Math.max(
  Math.floor(options.keys ?? scaled(1_000_000, 5_000)),
  1_000,
  2 * writerCount,
);
const recentCount = Math.min(keyCount, scaled(10_000, 2 * writerCount));
const appendedCount = scaled(20_000, 300);
const runCount = Math.max(1, Math.floor(options.runs));
const readRoundCount = scaled(40, 1);
const round = { writerCount, seconds: scaled(4_000, 500) / 1_000 };
/** After one that does not count. */
const roundCount = Math.max(runCount, options.quick ? 1 : 4);

const stores: Sample[] = [];
const topics: Sample[] = [];

function note(samples: Sample[], sample: Sample): void {
  samples.push(sample);
  console.error(JSON.stringify({ seconds: Math.round(process.uptime()), ...sample }));
}

async function measure(store: EventStore): Promise<void> {
  const workload = new Workload(store, scale);
  const add = (measured: Measured): void => note(stores, { target: store.title, measured });
  if (phases.includes("read") && !options.quick) {
    await workload.load(Math.round(keyCount / 10));
    const measured = await workload.readCold("imported", readRoundCount);
    note(stores, { target: `${store.title}${TENTH}`, measured });
  }
  add(await workload.load(keyCount));
  if (phases.includes("read")) await workload.appendEntities(appendedCount, writerCount);
  for (let run = 0; phases.includes("read") && run < runCount; run++) {
    add(await workload.readCold("imported", readRoundCount));
    add(await workload.readCold("appended", readRoundCount));
  }
  if (phases.includes("append")) {
    await workload.append({ ...round, seconds: 2 * round.seconds });
    for (let count = 0; count < roundCount; count++) add(await workload.append(round));
  }
  if (phases.includes("command")) {
    await workload.use(recentCount);
    await workload.command(round, recentCount);
    for (let count = 0; count < roundCount; count++)
      add(await workload.command(round, recentCount));
  }
}

const isCompared = phases.some((phase) => ["read", "append", "command"].includes(phase));
for (const system of isCompared ? systems : []) {
  const started = await STARTS[system]();
  if (typeof started === "string") {
    console.log(`${system} is skipped: ${started}`);
    continue;
  }
  await using store = started;
  await measure(store);
}
if (systems.includes("stratalog") && phases.includes("history")) {
  await using store = await StratalogStore.start();
  note(stores, { target: store.title, measured: await longHistory(store, scaled(200, 10), scale) });
}
if (systems.includes("stratalog") && phases.includes("segments")) {
  await using store = await StratalogStore.start();
  note(stores, { target: store.title, measured: await manySegments(store, scaled(5, 1)) });
}
if (systems.includes("stratalog") && phases.includes("list")) {
  await using store = await StratalogStore.start(options.partitions);
  note(stores, { target: store.title, measured: await entityListing(store, keyCount) });
}
if (systems.includes("stratalog") && phases.includes("produce")) {
  await using store = await StratalogStore.start();
  const volume = { roundCount, recordCount: scaled(1_500_000, 10_000) };
  for await (const sample of indexedProduce(store, volume)) note(topics, sample);
}
const tables = [stores, topics]
  .filter((samples) => samples.length > 0)
  .map((own) => comparison(own))
  .concat(ratioTables(stores));
if (tables.length > 0) console.log([`${describeMachine(machine())}\n`, ...tables].join("\n"));
