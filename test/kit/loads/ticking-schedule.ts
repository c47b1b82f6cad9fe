import assert from "node:assert/strict";
import type { Stratalog } from "@stratalog/client";
import type { ProcessCluster } from "../clusters/process-cluster.ts";
import { start } from "../faults/broker-faults.ts";
import { eventually } from "../waits/eventually.ts";

/** The name of the queue and its topic. */
export const TICKS = "ticks";

/** Starts a schedule that fires every second, and a worker that runs until the client closes. */
export async function startTicking(log: Stratalog): Promise<void> {
  // A job whose delivery is lost with its broker stays locked, and the schedule waits for it.
  await log.admin().createQueue({ name: TICKS, partitions: 1, lockMs: 2_000, backoffMs: 100 });
  const queue = log.queue({ name: TICKS });
  await queue.schedule({ name: "tick", cron: "* * * * * *", value: "tock" });
  await queue.work({ handler: () => {} });
}

/** Reads the scheduled times from the log. Rejects if one of them is there twice. */
export async function firedTimes(log: Stratalog): Promise<readonly number[]> {
  const times: number[] = [];
  for await (const record of log.replay({ topic: TICKS })) {
    const timeMs = Number(record.header("schedule.at"));
    assert.equal(timeMs % 1_000, 0, `offset ${record.offset} has no time of the schedule`);
    assert.ok(!times.includes(timeMs), `${new Date(timeMs).toISOString()} fired twice`);
    times.push(timeMs);
  }
  return times;
}

/** Waits for the job of a time that is still to come. It only reads the log, which wakes no schedule. */
export async function nextTick(log: Stratalog): Promise<void> {
  const sinceMs = Date.now();
  const hasFired = async () => (await firedTimes(log)).some((timeMs) => timeMs > sinceMs);
  await eventually("the schedule fires", hasFired);
}

/**
 * Makes a broker the schedule's leader, and kills it once `moment` resolves. Starts it again only
 * after the schedule has fired without it, and resolves with the milliseconds that this took.
 */
export async function killTickLeader(
  cluster: ProcessCluster,
  log: Stratalog,
  id: number,
  moment: () => Promise<unknown>,
): Promise<number> {
  const admin = log.admin();
  const described = async () => (await admin.describeTopic(TICKS)).partitions[0]!;
  const others = (await described()).replicas.filter((other) => other !== id);
  await admin.movePartition({ topic: TICKS, partition: 0, brokers: [id, ...others].slice(0, 3) });
  await eventually(`broker ${id} leads`, async () => {
    const { leader, move } = await described();
    return leader === id && move === undefined;
  });
  await moment();
  await cluster.broker(id).kill();
  const killedMs = performance.now();
  await nextTick(log);
  const pauseMs = performance.now() - killedMs;
  await start(cluster.broker(id));
  return pauseMs;
}
