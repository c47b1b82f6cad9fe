/**
 * Queues on broker and worker processes: `npm run lab -- queues [PART...] [--jobs N] [--seed 1]`,
 * after `npm run build`. Without a part all of them run:
 *
 *   in-hand  two leaders are killed in turn while workers hold 1,000 jobs beyond a lock's time
 *   urgent   an urgent job behind a million is among the next two
 *   schedule a schedule fires every second for two minutes, while each broker in turn is made
 *            its leader and killed; it must resume each time, and fire no time twice
 *   delayed  a million delayed jobs take at most 50 MB a replica, and keep their times through a
 *            restart and a move
 *   unique   a million delayed jobs with distinct keys take at most 150 MB a replica, and can be
 *            found and replaced after a restart
 *   hot-keys workers keep running while their jobs are replaced constantly and a leader is killed
 *   rate     five workers share 50 jobs per second: at least 45, and never more than 50 in a
 *            window, also through kill -9 of three leaders
 *
 * Workers write down each run. Each job must end done or dead, have one holder at a time, not run
 * early, and keep the order of its key. --jobs replaces a part's number. The exit code is 1 when a
 * claim does not hold; logs and journals are then in test-results/queues.
 */
import { cp, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { SeededRandom, silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { chosen, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import { start } from "../../test/kit/faults/broker-faults.ts";
import { WEIGHED_STRATA } from "../../test/kit/observers/footprint.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { delayed } from "./delayed.ts";
import { hotKeys } from "./hot-keys.ts";
import { inHand } from "./in-hand.ts";
import { rate } from "./rate.ts";
import type { Scenario } from "./scenario.ts";
import { schedule } from "./schedule.ts";
import { unique } from "./unique.ts";
import { urgent } from "./urgent.ts";

const PARTS = { "in-hand": inHand, urgent, schedule, delayed, rate, unique, "hot-keys": hotKeys };
/** A bound and no claim: on a busy machine a call may have to outlast a restart of all brokers. */
const REQUEST_MS_MAX = 120_000;

const SETTINGS = {
  "wal.file.bytes": 16 * 1024 * 1024,
  "wal.checkpoint.interval.ms": 3_000,
  "segment.bytes": 1024 * 1024,
  // Small, so that jobs come from segments too, and that cached records weigh little.
  "tail.cache.bytes": 4 * 1024 * 1024,
  "leader.rebalance.delay.ms": 0,
  "auto.replica.rebalance.enable": "false",
};

const options = toolOptions({ jobs: Number, seed: 1 }, Object.keys(PARTS).length);

/** Runs a scenario on four brokers of its own. Resolves with whether all held. */
async function holds(name: string, scenario: Scenario): Promise<boolean> {
  console.log(`\n== ${name}, seed ${options.seed}`);
  await using cluster = await ProcessCluster.create({ brokers: 3, settings: SETTINGS });
  await cluster.add(4, cluster.broker(1).plan.seeds);
  for (const broker of cluster.brokers) broker.program = WEIGHED_STRATA;
  const brokers = cluster.addresses;
  const client = connect({ brokers, logger: silentLogger, requestTimeoutMs: REQUEST_MS_MAX });
  const startMs = performance.now();
  const say = (text: string): void =>
    console.log(`${((performance.now() - startMs) / 1_000).toFixed(0).padStart(4)} s  ${text}`);
  try {
    await start(...cluster.brokers);
    const jobCount = options.jobs ?? scenario.jobCount;
    await scenario.run({ cluster, client, jobCount, random: new SeededRandom(options.seed), say });
    say(`${name} holds`);
    return true;
  } catch (error) {
    console.log(`${name} FAILED:`, error);
    const kept = join(repositoryRoot, "test-results", "queues", name);
    await rm(kept, { recursive: true, force: true });
    const filter = (path: string): boolean => basename(path) !== "data";
    await cp(cluster.directory, kept, { recursive: true, filter });
    return false;
  } finally {
    await client.close({ timeoutMs: 1_000 }).catch((error: Error) => console.log(error.message));
  }
}

for (const name of chosen(Object.keys(PARTS) as (keyof typeof PARTS)[], options.words)) {
  if (!(await holds(name, PARTS[name]))) process.exitCode = 1;
}
