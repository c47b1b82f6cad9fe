import { setTimeout as delay } from "node:timers/promises";
import type { Random } from "@stratalog/base";
import { crash, pause } from "../../test/kit/faults/broker-faults.ts";
import { Crew } from "./crew.ts";
import type { History } from "./history.ts";
import { leaderOf, moveLeader, type Scenario, type Stage } from "./scenario.ts";
import type { Step } from "./script.ts";
import { type PlannedJob, ScriptedQueue } from "./scripted-queue.ts";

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

/** Each ends with all brokers and workers running. */
function faultsOf(stage: Stage, crew: Crew): [name: string, fault: () => Promise<void>][] {
  const { cluster, random } = stage;
  const somePartition = (): number => random.below(SETTINGS.partitions);
  const killWorker = async (): Promise<void> => {
    await crew.kill(1);
    await crew.start(1);
  };
  const pauseMs = 1.2 * SETTINGS.lockMs;
  const oldestWorker = { signal: (name: NodeJS.Signals) => crew.signalOldest(name) };
  const pauseLeader = async (): Promise<void> => {
    const leader = await leaderOf(stage, "ordered", somePartition());
    await pause(leader, pauseMs);
  };
  const move = (topic: string, isLeaderKilled: boolean): Promise<void> => {
    const partition = somePartition();
    const killLeader = async (): Promise<void> => crash(await leaderOf(stage, topic, partition));
    return moveLeader(stage, { topic, partition }, isLeaderKilled ? killLeader : undefined);
  };
  const restartAll = async (): Promise<void> => {
    await Promise.all([crew.kill(), crash(...cluster.brokers)]);
    await crew.start(WORKER_COUNT);
  };
  const ofBroker = (id: number): [string, () => Promise<void>] => [
    `kill -9 of broker ${id}`,
    () => crash(cluster.broker(id)),
  ];
  return [
    ["kill -9 of a worker", killWorker],
    ofBroker(1),
    ["a worker sleeps past its locks", () => pause(oldestWorker, pauseMs)],
    ofBroker(2),
    ["a new replica takes the lead", () => move("ordered", false)],
    ["kill -9 of a worker", killWorker],
    ofBroker(3),
    ["a leader sleeps past its locks", pauseLeader],
    ["kill -9 of all brokers", () => crash(...cluster.brokers)],
    ["kill -9 of a leader during a move", () => move("plain", true)],
    ofBroker(4),
    ["kill -9 of all brokers and workers", restartAll],
  ];
}

function summaryOf({ jobs, runs, left }: History): string {
  const lost = runs.filter(({ lostBy }) => lostBy !== undefined);
  const timedOut = lost.filter(({ lostBy }) => lostBy?.includes("timeoutMs"));
  const killed = runs.filter(({ outcome, lostBy }) => (outcome ?? lostBy) === undefined);
  const confirmed = runs.filter(({ confirmedMs }) => confirmedMs !== undefined);
  return (
    `${jobs.length - left.length} done, ${left.length} dead; of ${runs.length} runs ` +
    `${confirmed.length} were confirmed, ${timedOut.length} timed out, ` +
    `${lost.length - timedOut.length} lost their lock, ${killed.length} were killed`
  );
}

/** Each fault strikes while its share of the jobs is added and worked on. */
export const faults: Scenario = {
  jobCount: 200_000,
  async run(stage) {
    const { cluster, client, jobCount, say } = stage;
    const queues: ScriptedQueue[] = [];
    for (const [name, orderBy] of Object.entries(QUEUES)) {
      const summary = await client.admin().createQueue({ name, orderBy, ...SETTINGS });
      queues.push(new ScriptedQueue(client, summary));
    }
    const work = { concurrency: CONCURRENCY, timeoutMs: TIMEOUT_MS, lockMs: SETTINGS.lockMs };
    await using crew = new Crew(cluster, { queues: Object.keys(QUEUES), ...work });
    await crew.start(WORKER_COUNT);

    const random = stage.random.fork("jobs");
    const keyCount = Math.ceil(jobCount / queues.length / JOBS_PER_KEY);
    let addedCount = 0;
    const addUpTo = async (endCount: number): Promise<void> => {
      while (addedCount < endCount) {
        const adds = queues.map((queue) => {
          const length = Math.min(BURST_JOBS, endCount - addedCount);
          addedCount += length;
          return queue.add(Array.from({ length }, () => randomJob(random, keyCount)));
        });
        await Promise.all([...adds, delay(BURST_PAUSE_MS)]);
      }
    };
    const all = faultsOf(stage, crew);
    for (const [at, [name, fault]] of all.entries()) {
      const upTo = (share: number): number => Math.round((jobCount * (at + share)) / all.length);
      await addUpTo(upTo(0.3));
      const counts = await Promise.all(queues.map(({ queue }) => queue.counts()));
      say(`${name}, with ${counts.map(({ locked }) => locked).join(" + ")} jobs in hand`);
      await Promise.all([addUpTo(upTo(1)), delay(stage.random.below(300)).then(fault)]);
      crew.check();
    }
    for (const queue of queues) await queue.drain(crew);
    for (const queue of queues) say(`${queue.queue.name}: ${summaryOf(await queue.judge(crew))}`);
  },
};
