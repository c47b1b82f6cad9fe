import { present } from "@stratalog/base";
import { PRIORITY_DEFAULT } from "@stratalog/record-batch";
import { type ClientProcess, expectedCode } from "../../runner/client-process.ts";
import { COLLIDING_KEYS } from "../colliding-keys.ts";
import { JOBS_TOPIC } from "../queue-shape.ts";
import type { QueueWorld } from "../queue-world.ts";
import { recordOfJob, type SimJob } from "../sim-job.ts";

const DAY_MS = 86_400_000;
const BATCH_JOBS = [1, 1, 1, 2, 3, 6];
/** Enough for urgent jobs to starve the others, if they could. */
const BACKLOG_JOBS = 24;
const PAUSES_MS = [0, 5, 100, 300, 700];
const DELAYS_MS = [-5000, 1, 30, 30, 400, 400, 1500, DAY_MS / 2, 365 * DAY_MS];

/**
 * Adds jobs in bursts until the faults end. It uses plain producers, because several queues read
 * the topic, and `add` would refuse a bad header.
 */
export async function produceJobs(run: QueueWorld, process: ClientProcess): Promise<void> {
  const { world, answers, coverage } = run;
  const { dice } = world;
  const log = process.sdk();
  const [plain, compressing] = [log.producer(), log.producer({ compression: "gzip" })];
  const makeJob = drawJobMaker(run);
  let count = dice.oneIn(3) ? BACKLOG_JOBS : 1;
  for (; world.isStormy; count = dice.pick(BATCH_JOBS)) {
    const made = Array.from({ length: count }, makeJob);
    const producer = dice.oneIn(5) ? compressing : plain;
    if (producer === compressing) coverage.add("batch compressed");
    try {
      const sent = await producer.sendBatch({ topic: JOBS_TOPIC, records: made.map(recordOfJob) });
      for (const [at, { offset }] of sent.entries()) {
        answers.onAcknowledged(Number(offset), present(made[at], "job"));
      }
    } catch (error) {
      if (expectedCode(error) === "QUEUE_FULL") coverage.add("producer refused");
    }
    await process.sleep(dice.pick(PAUSES_MS));
  }
}

/** The seed decides how many jobs have a key, a priority or a time. */
function drawJobMaker({ world: { dice, kernel }, shape, jobs }: QueueWorld): () => SimJob {
  const usual = dice.pick([["a"], ["a", "b", undefined], ["a", "a", "b", "c", "d", "e"]]);
  const keys = shape.hasQueueOptions ? [...usual, ...COLLIDING_KEYS.flat()] : usual;
  const priorities = dice.pick([[PRIORITY_DEFAULT], [0, 4, 4, 9], [1, 8, 8, 9, 9, 9, 9, 9]]);
  return () => {
    const hasBadHeader = dice.oneIn(40);
    const hasOwnRetry = shape.hasQueueOptions && !hasBadHeader && dice.oneIn(3);
    return jobs.make({
      key: dice.pick<string | undefined>(keys),
      priority: hasBadHeader ? PRIORITY_DEFAULT : dice.pick<number>(priorities),
      dueMs: dice.oneIn(shape.delayRate) ? kernel.wallMs() + dice.pick(DELAYS_MS) : undefined,
      hasBadHeader,
      attempts: hasOwnRetry ? dice.pick([undefined, 1, 2, 4]) : undefined,
      backoffMs: hasOwnRetry ? dice.pick([undefined, 0, 600]) : undefined,
    });
  };
}
