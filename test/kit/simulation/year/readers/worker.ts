import { must } from "@stratalog/simulator";
import type { Scene } from "../scene.ts";
import { DAY_MS, HOUR_MS } from "../topic-model.ts";
import { QUEUE } from "../versions.ts";
import type { Reader } from "./reader.ts";

const NIGHTLY = { name: "nightly", cron: "30 2 * * *", timeOfDayMs: 2.5 * HOUR_MS };

/** A worker for the jobs of a nightly schedule, and for those that others add. */
export function workerReader(scene: Scene): Reader {
  const { kernel } = scene.world;
  const done = new Set<unknown>();
  const firstStartMs = kernel.wallMs();
  let newestRunMs = 0;
  const handler = (job: { readonly scheduledAt: Date | undefined; json(): unknown }): void => {
    if (job.scheduledAt === undefined) return void done.add(job.json());
    const timeMs = job.scheduledAt.getTime();
    must(timeMs % DAY_MS === NIGHTLY.timeOfDayMs, `a job is for ${job.scheduledAt.toISOString()}`);
    newestRunMs = Math.max(newestRunMs, timeMs);
    scene.world.coverage.add("scheduled job");
  };
  const problems = (): readonly string[] => {
    const nowMs = kernel.wallMs();
    const dueMs = nowMs - ((nowMs - NIGHTLY.timeOfDayMs) % DAY_MS);
    const isCovered = dueMs < firstStartMs || dueMs === newestRunMs;
    return [
      ...(isCovered ? [] : [`has run no job for ${new Date(dueMs).toISOString()}`]),
      ...scene.jobs.filter((job) => !done.has(job)).map((job) => `has not run job ${job}`),
    ];
  };
  return {
    name: "the worker",
    start(log, version) {
      const work = async (): Promise<void> => {
        const queue = log.queue({ name: QUEUE });
        await queue.schedule({ name: NIGHTLY.name, cron: NIGHTLY.cron, value: version.name });
        await (await queue.work({ handler })).finished;
      };
      return { ended: work(), problems, fulfil: () => {} };
    },
    // A queue holds its jobs, whatever the topic's retention is.
    recover: (error) => Promise.reject(error),
  };
}
