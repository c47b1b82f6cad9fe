import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "@stratalog/base";
import { crash, pause } from "../../../test/kit/faults/broker-faults.ts";
import { Crew } from "../../queues/crew.ts";
import type { Step } from "../../queues/script.ts";
import { type PlannedJob, ScriptedQueue } from "../../queues/scripted-queue.ts";
import { FAULTS, KILLS, MOVES } from "../faults.ts";
import type { Load, Preset, Run } from "../run.ts";

const QUEUES = { plain: "none", ordered: "key" } as const;
const SETTINGS = { partitions: 4, lockMs: 10_000, attempts: 4, backoffMs: 200 };
const TIMEOUT_MS = 15_000;
const WORKER_COUNT = 3;
const CONCURRENCY = 300;
const JOBS_PER_KEY = 25;
/** Jobs that are added at once, and the pause after them. */
const [BURST_JOBS, BURST_PAUSE_MS] = [100, 60];

const [DONE, RETRY] = [{ outcome: "done" }, { outcome: "retry" }] as const;

/** How many of a thousand jobs have which steps. The others are done at once. */
const MIX: readonly [count: number, steps: (random: Random) => Step[]][] = [
  [40, () => [RETRY, DONE]],
  [10, (random) => [{ ...RETRY, delayMs: random.below(1_000) }, RETRY, DONE]],
  [5, () => [RETRY]],
  [5, () => [{ outcome: "fail" }]],
  [5, (random) => [{ outcome: "release", delayMs: random.below(2) * 300 }, DONE]],
  [100, (random) => [{ ...DONE, takes: random.below(50) }]],
  // Some take longer than a lock, and need their renewals.
  [4, (random) => [{ ...DONE, takes: random.below(13_000) }]],
  [1, () => [{ ...DONE, takes: "for ever" }, DONE]],
];
const STEPS = MIX.flatMap(([count, steps]) => Array.from({ length: count }, () => steps));

function randomJob(random: Random, keyCount: number): PlannedJob {
  const steps: Step[] = STEPS[random.below(1_000)]?.(random) ?? [DONE];
  return {
    key: `key-${random.below(keyCount)}`,
    steps,
    isByHand: steps.some(({ delayMs }) => delayMs !== undefined) || random.below(4) > 0,
    delayMs: random.below(10) === 0 ? random.below(20_000) : undefined,
    priority: random.below(5) === 0 ? random.below(10) : undefined,
  };
}

/** Each fault strikes while its share of the jobs is added and worked on. */
export const queues: Preset = () => ({
  // These are small, so that jobs come from segments too.
  settings: { "segment.bytes": 1024 * 1024, "tail.cache.bytes": 4 * 1024 * 1024 },
  faults: [
    ...KILLS,
    ...MOVES,
    "long freeze",
    "killed worker",
    "frozen worker",
    "kill of everything",
  ],
  open,
});

async function open(run: Run, roundCount: number): Promise<Load> {
  const { cluster, client } = run;
  const [topics, jobCount] = [Object.keys(QUEUES), run.options.jobs ?? 20_000];
  const scripted: ScriptedQueue[] = [];
  for (const [name, orderBy] of Object.entries(QUEUES)) {
    const summary = await client.admin().createQueue({ name, orderBy, ...SETTINGS });
    scripted.push(new ScriptedQueue(client, summary));
  }
  const work = { concurrency: CONCURRENCY, timeoutMs: TIMEOUT_MS, lockMs: SETTINGS.lockMs };
  const crew = new Crew(cluster, { queues: topics, ...work });
  await crew.start(WORKER_COUNT);

  const random = run.random.fork("jobs");
  const keyCount = Math.ceil(jobCount / topics.length / JOBS_PER_KEY);
  let addedCount = 0;
  const addUpTo = async (round: number): Promise<void> => {
    for (const endCount = Math.round((jobCount * round) / roundCount); addedCount < endCount;) {
      const adds = scripted.map((queue) => {
        const length = Math.min(BURST_JOBS, endCount - addedCount);
        addedCount += length;
        return queue.add(Array.from({ length }, () => randomJob(random, keyCount)));
      });
      await Promise.all([...adds, delay(BURST_PAUSE_MS)]);
    }
  };
  const pastLocksMs = 1.2 * SETTINGS.lockMs;
  return {
    topics,
    faults: {
      "long freeze": (scene) => FAULTS["frozen leader"]!({ ...scene, durationMs: pastLocksMs }),
      "killed worker": () => crew.kill(1).then(() => crew.start(1)),
      "frozen worker": () => pause({ signal: (name) => crew.signalOldest(name) }, pastLocksMs),
      "kill of everything": () =>
        Promise.all([crew.kill(), crash(...cluster.brokers)]).then(() => crew.start(WORKER_COUNT)),
    },
    async round(strike, round) {
      await addUpTo(round + 0.3);
      await Promise.all([addUpTo(round + 1), delay(run.random.below(300)).then(strike)]);
      crew.check();
    },
    async check() {
      for (const queue of scripted) await queue.drain(crew);
      const histories = await Promise.all(scripted.map((queue) => queue.judge(crew)));
      const runCount = histories.flatMap(({ runs }) => runs).length;
      return {
        "jobs that ended done, or dead for a reason": addedCount,
        "runs of jobs, none early, out of order or beside another holder": runCount,
      };
    },
  };
}
