import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import type { Stratalog } from "@stratalog/client";
import { type Dice, must } from "@stratalog/simulator";
import {
  type ClientProcess,
  expectedCode,
} from "../../../test/kit/simulation/runner/client-process.ts";
import type { World } from "../../../test/kit/simulation/runner/world.ts";
import { describe, Ledger, type Written } from "../../../test/kit/simulation/together/ledger.ts";
import { SharedTopic } from "../../../test/kit/simulation/together/shared-topic.ts";
import { administration } from "../../../test/kit/simulation/together/workloads/administration.ts";
import { entities } from "../../../test/kit/simulation/together/workloads/entities.ts";
import { erasures } from "../../../test/kit/simulation/together/workloads/erasures.ts";
import { groups } from "../../../test/kit/simulation/together/workloads/groups.ts";
import { jobs } from "../../../test/kit/simulation/together/workloads/jobs.ts";
import { mistakes } from "../../../test/kit/simulation/together/workloads/mistakes.ts";
import {
  orderedProjections,
  projections,
} from "../../../test/kit/simulation/together/workloads/projections.ts";
import { replay, replays } from "../../../test/kit/simulation/together/workloads/replays.ts";
import { sends } from "../../../test/kit/simulation/together/workloads/sends.ts";
import { transactions } from "../../../test/kit/simulation/together/workloads/transactions.ts";
import { views } from "../../../test/kit/simulation/together/workloads/views.ts";
import { CUTS, KILLS } from "../faults.ts";
import type { Load, Preset, Run } from "../run.ts";
import { startBystanders } from "./bystanders.ts";
import { standIn } from "./stand-in.ts";

const REMOVERS = ["retention", "compaction", "erasure"] as const;
const CALM_MS = 1_500;
/** So many records are stored between two faults, however busy the machine is. */
const CALM_RECORDS = 10;
/** Together these exceed a segment of a compressed topic. */
const [FILL_BATCHES, FILL_RECORDS] = [4, 35];
/** The rows of the last table, by the names under which the workloads count. */
const ROWS = {
  record: "stored records, none lost, doubled or out of order",
  "batch of a group": "batches of consumer groups, which skipped nothing",
  "batch of a projection": "batches of projections, whose databases got each record once",
  "fold of a view": "updates of live views, which ended with the newest value of each key",
  replay: "replays, each with all that was stored before it began",
  "refused deletion": "attempts to delete protected data, all refused",
};

export const all: Preset = (dice, { directory, "one-address": hasOneAddress }) => {
  const archive = join(directory, "archive");
  mkdirSync(archive);
  // Nothing excuses a missing record of the first topic, whose segments are always compressed.
  const kept = drawTopic("a", dice, (topic) => !REMOVERS.some((each) => topic.has(each)));
  const topics = [kept, drawTopic("b", dice, (topic) => topic.has("erasure") || dice.oneIn(3))];
  return {
    settings: {
      "remote.storage.url": pathToFileURL(archive).href,
      "remote.storage.default": "false",
      "groups.topic.num.partitions": 2,
      "group.heartbeat.interval.ms": 500,
      "log.cleaner.backoff.ms": 1_000,
      "wal.file.bytes": 1024 * 1024,
    },
    connects: dice.oneIn(2) || hasOneAddress ? "through one address" : "directly",
    faults: [...KILLS, ...CUTS, "freeze", "frozen leader", "deleted index", "replaced disk"],
    roundCount: 5,
    durationsMs: [300, 3_000, 5_000],
    open: (run) => open(run, topics, dice),
  };
};

function drawTopic(name: string, dice: Dice, fits: (topic: SharedTopic) => boolean): SharedTopic {
  const topic = new SharedTopic(name, dice, name === "a" || dice.oneIn(3));
  return fits(topic) ? topic : drawTopic(name, dice, fits);
}

/** The ledger cannot see where real logs start, so this checks what retention has left. */
async function lost({ client }: Run, judge: ClientProcess, topic: SharedTopic): Promise<string[]> {
  const [ledger, got] = [Ledger.of(judge.world), await replay(client, judge, topic)];
  const starts = await client.admin().listOffsets({ topic: topic.name, at: "earliest" });
  for (const record of ledger.stored(topic).filter((each) => !got.includes(each))) {
    const start = Number(starts.find(({ partition }) => partition === record.partition)?.offset);
    must(ledger.mayLack(record, { atMs: Infinity, start }), `${describe(record)} is lost`);
  }
  return [];
}

/** The workloads alone write too little to fill a segment between two faults. */
async function fillSegments(log: Stratalog, world: World, topics: readonly SharedTopic[]) {
  const ledger = Ledger.of(world);
  await using producer = log.producer();
  const send = async (topic: SharedTopic): Promise<void> => {
    const record = ledger.draw(topic);
    const sent = producer.send({ topic: topic.name, key: record.key, value: record.value });
    ledger.onStored(record, (await ledger.writing([record], sent)).offset, "filler");
  };
  for (const topic of topics.filter((each) => each.has("compression"))) {
    // Several batches fill a segment, and a single large one would take it alone.
    for (let count = 0; count < FILL_BATCHES * topic.partitionCount; count++) {
      await Promise.all(
        Array.from({ length: FILL_RECORDS }, () => send(topic).catch(expectedCode)),
      );
    }
  }
}

/** Features that end a topic's compression wait until it has acted. The first topic's must act. */
async function uncompressed({ client }: Run, topics: readonly SharedTopic[]): Promise<string[]> {
  for (const size of (await client.admin().describeTopicSizes()).topics) {
    const topic = topics.find(({ name }) => name === size.name);
    if (size.storedBytes < size.replicatedSizeBytes) topic?.acted.add("compression");
  }
  return topics[0]?.acted.has("compression") === true ? [] : ["no segment is compressed"];
}

async function open(run: Run, topics: readonly SharedTopic[], dice: Dice): Promise<Load> {
  const { simulation, startClients, writers } = standIn(run, topics);
  const { world } = simulation;
  const ledger = Ledger.of(world);
  const readers = Object.entries({
    groups,
    replays,
    views,
    projections,
    orderedProjections,
  }).filter(() => !dice.oneIn(3));
  const others = Object.entries({ sends, transactions, entities, jobs, erasures, mistakes });
  const names: string[] = [];
  const runs = [...others, ...readers, ...Object.entries({ administration })].flatMap(
    ([name, workload]) => {
      const usable = topics.filter((topic) => workload.canUse?.(topic) ?? true);
      if (usable.length === 0) return [];
      names.push(name);
      return workload.open(simulation, usable);
    },
  );
  for (const { name, partitionCount: partitions, config } of topics) {
    run.note(`topic ${name} has ${partitions} partitions and ${JSON.stringify(config)}`);
    await run.client.admin().createTopic({ name, partitions, config, ifNotExists: true });
  }
  for (const each of runs) await each.prepare?.();
  run.say(`workloads: ${names.join(", ")}`);
  const bystandersContinue = await startBystanders(run);
  await bystandersContinue();
  world.phase = "faults";
  startClients();
  for (const each of runs) each.start?.();
  const behind = () => runs.flatMap((each) => each.behind?.() ?? []);
  const stored = () => topics.flatMap((topic) => ledger.stored(topic));
  const progress = async (): Promise<void> => {
    const wanted = stored().length + CALM_RECORDS;
    await delay(CALM_MS);
    await run.until("more records are stored", () => stored().length >= wanted);
    await fillSegments(run.client, world, topics);
    await run.reach(() => uncompressed(run, topics));
    const places = new Map<string, Written>();
    for (const record of stored()) {
      const place = `${record.topic.name}/${record.partition}@${record.offset}`;
      const other = places.get(place) ?? record;
      must(other === record, `a write is lost: ${describe(record)} replaces ${describe(other)}`);
      places.set(place, record);
    }
  };
  await progress();
  return {
    topics: topics.map(({ name }) => name),
    round: (strike) => strike().then(progress),
    async outage() {
      world.phase = "outage";
      await Promise.all([bystandersContinue(), run.reach(behind)]);
    },
    async check() {
      world.phase = "ending";
      await run.reach(() => [...Array.from(writers, (name) => `${name} hang`), ...behind()]);
      for (const { name } of topics) await run.stable(name);
      for (const each of runs) await each.check?.();
      for (const topic of topics)
        await run.reach(() => lost(run, simulation.process("judge"), topic));
      for (const [name, row] of Object.entries(ROWS))
        run.count("Checked", row, world.coverage.counts.get(name) ?? 0);
      const erased = stored().filter(({ erasedMs }) => erasedMs !== undefined);
      return {
        "appends to entities, each directly after the revision that it expected":
          ledger.appends.length,
        "erased records, none left in a file of a broker or of the archive": erased.length,
        "topics whose segments were compressed": topics.filter(({ acted }) =>
          acted.has("compression"),
        ).length,
        "queues that finished every job": topics.filter(({ acted }) => acted.has("queue")).length,
        "topics with transactions, each read whole or not at all": topics.filter(({ acted }) =>
          acted.has("transactions"),
        ).length,
      };
    },
  };
}
