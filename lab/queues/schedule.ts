import { setTimeout as delay } from "node:timers/promises";
import {
  firedTimes,
  killTickLeader,
  startTicking,
  TICKS,
} from "../../test/kit/loads/ticking-schedule.ts";
import type { Scenario } from "./scenario.ts";

/** A leader is killed within this time after a full second, while it replicates that second's job. */
const KILL_WITHIN_MS = 15;

/** The number of jobs is the number of seconds for which the schedule runs. */
export const schedule: Scenario = {
  jobCount: 120,
  async run({ cluster, client, jobCount, random, say }) {
    await startTicking(client);
    const endMs = performance.now() + jobCount * 1_000;
    const whileFiring = () => delay(2_000 - (Date.now() % 1_000) + random.below(KILL_WITHIN_MS));
    const { length } = cluster.brokers;
    for (let kills = 0; kills < length || performance.now() < endMs; kills++) {
      const id = (kills % length) + 1;
      const pauseMs = await killTickLeader(cluster, client, id, whileFiring);
      say(`kill -9 of the leader, broker ${id}: a later time fired after ${pauseMs.toFixed(0)} ms`);
    }
    const [tick] = await client.queue({ name: TICKS }).schedules();
    const times = await firedTimes(client);
    say(`${times.length} times fired, none twice; ${tick?.missedCount} missed`);
  },
};
