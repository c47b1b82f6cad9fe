/**
 * A million calls of every kind, in search of leaks in brokers and clients:
 * `npm run lab -- call-soak [KIND...] [--calls 1000000] [--rounds 12] [--snapshots]`, after
 * `npm run build`.
 *
 * Three broker processes serve sends, groups, replays, jobs with results, streams, views,
 * transactions and administration, all at once. Some clients stay, and others come and go. Some
 * are relayed by one broker, and some use Kafka's protocol. KIND limits the run to the named kinds
 * of work, which the last line of a run lists.
 *
 * After each round it prints the heap, buffers, handles and open files of each process, measured
 * after garbage collections. The exit code is 1 when a call fails, or when one of those figures
 * does not level off. Compiled code and the cache of open log files are shown but not judged, and
 * runs below 500,000 calls are too short to judge anything. --snapshots writes heap snapshots to
 * test-results/call-soak after half of the rounds and after the last.
 */
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { chosen, refuse, toolOptions } from "../../scripts/tool-options.ts";
import { ProcessCluster } from "../../test/kit/clusters/process-cluster.ts";
import {
  type Footprint,
  footprintOf,
  ownFootprint,
  WEIGHED_STRATA,
} from "../../test/kit/observers/footprint.ts";
import { repositoryRoot } from "../../test/kit/skips.ts";
import { growthOf, ROUNDS_MIN } from "./growth.ts";
import { openStage } from "./stage.ts";
import { WORK, type Work } from "./work.ts";

const MIB = 1024 * 1024;
/** Below this, caches are still filling and V8 is still compiling in the second half of a run. */
const JUDGED_CALLS_MIN = 500_000;
const SNAPSHOTS = join(repositoryRoot, "test-results", "call-soak");

const SETTINGS = {
  // Small, so that the cache is full after the first rounds.
  "tail.cache.bytes": 4 * MIB,
  "wal.file.bytes": 16 * MIB,
  "wal.checkpoint.interval.ms": 10_000,
  // Collections and heap snapshots stop a broker for seconds, which must not cause elections.
  "raft.heartbeat.ms": 500,
  "raft.election.ms": 15_000,
  "broker.session.timeout.ms": 60_000,
};

const { calls, rounds, snapshots, words } = toolOptions(
  { calls: 1_000_000, rounds: 12, snapshots: false },
  Infinity,
);
const isJudged = calls >= JUDGED_CALLS_MIN;
if (isJudged && rounds < ROUNDS_MIN) refuse(`--rounds must be at least ${ROUNDS_MIN}`);
const kinds = chosen(Object.keys(WORK), words).map((name) => [name, WORK[name] as Work] as const);
const shareSum = kinds.reduce((sum, [, { share }]) => sum + share, 0);

await using cluster = await ProcessCluster.create({
  brokers: 3,
  servesKafka: true,
  settings: SETTINGS,
});
for (const broker of cluster.brokers) broker.program = WEIGHED_STRATA;
await cluster.startAll();
await using stage = await openStage(cluster);

const callCounts: Record<string, number> = {};
const problems = new Set<string>();
const history = new Map<string, Footprint[]>();
let serial = 0;

/** Repeats one kind of work until its calls have reached its share of a total. */
async function repeat(name: string, work: Work, totalCount: number): Promise<void> {
  const caller = async (): Promise<void> => {
    while ((callCounts[name] ?? 0) < (totalCount * work.share) / shareSum) {
      callCounts[name] = (callCounts[name] ?? 0) + work.callCount;
      await work.run(stage, serial++).catch((error: unknown) => {
        problems.add(`${name} failed: ${String(error).replaceAll(/\d+/g, "N")}`);
      });
    }
  };
  await Promise.all(Array.from({ length: work.concurrency }, caller));
}

async function measure(round: number): Promise<void> {
  const isKept = snapshots && (round === Math.ceil(rounds / 2) || round === rounds);
  if (isKept) await mkdir(SNAPSHOTS, { recursive: true });
  const pathOf = (name: string) =>
    isKept ? join(SNAPSHOTS, `${name}-round-${round}.heapsnapshot`) : undefined;
  const brokers = cluster.brokers.map(async (broker) => {
    const name = `broker-${broker.plan.id}`;
    return [name, await footprintOf(broker, pathOf(name))] as const;
  });
  const own = ownFootprint(pathOf("clients")).then((found) => ["clients", found] as const);
  for (const [name, found] of await Promise.all([...brokers, own])) {
    history.set(name, [...(history.get(name) ?? []), found]);
    const { heapBytes, dataBytes, bufferBytes } = found;
    const [data, code, buffers] = [dataBytes, heapBytes - dataBytes, bufferBytes].map((bytes) =>
      (bytes / MIB).toFixed(1),
    );
    console.log(
      `  ${name.padEnd(8)}  heap ${data} MiB and ${code} of code, buffers ${buffers} MiB, ` +
        `${found.handleCount} handles, ${found.fileCount} open files and ${found.logFileCount} of logs`,
    );
  }
}

for (let round = 1; round <= rounds && problems.size === 0; round++) {
  await Promise.all(kinds.map(([name, work]) => repeat(name, work, (calls * round) / rounds)));
  await stage.caughtUp();
  const count = Object.values(callCounts).reduce((sum, each) => sum + each, 0);
  console.log(`round ${round}: ${count} calls after ${Math.round(process.uptime())} s`);
  await measure(round);
  for (const failure of stage.failures) problems.add(failure);
}
if (isJudged && problems.size === 0) {
  for (const [name, footprints] of history) {
    for (const growth of growthOf(footprints)) problems.add(`${name}: ${growth}`);
  }
}
for (const problem of problems) console.log(`FAILED ${problem}`);
if (problems.size === 0) console.log(isJudged ? "everything levels off" : "no call failed");
console.log(`calls: ${JSON.stringify(callCounts)}`);
process.exitCode = problems.size === 0 ? 0 : 1;
