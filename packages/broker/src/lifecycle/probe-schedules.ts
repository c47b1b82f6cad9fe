import { CodedError } from "@stratalog/base";
import { schedulesOf, schedulesOfQueue } from "@stratalog/metadata";
import type { JobView, PartitionQueues, ScheduleReport } from "@stratalog/queues";
import type { ReplicaRegistry } from "@stratalog/replicas";

const UNFINISHED = ["waiting", "delayed", "locked", "retrying"] as const;

/** A schedule as one replica of its partition sees it. */
export interface ScheduleProbe {
  /** The same on all replicas. */
  readonly id: string;
  readonly queue: string;
  readonly name: string;
  /** Only the leader knows the fields below. */
  readonly isLed: boolean;
  /** Undefined if no time is left, and while the schedule cannot add its job. */
  readonly nextMs?: number | undefined;
  /** The latest job, unless it is done or dead. A rate limit or a hold postpones its `timeMs`. */
  readonly job?: JobView | undefined;
}

/** Handles the scheduled times that are due, and reports on the schedules of a broker's replicas. */
export async function probeSchedules(replicas: ReplicaRegistry): Promise<readonly ScheduleProbe[]> {
  const probes: Promise<ScheduleProbe>[] = [];
  for (const { replica, wanted, group } of replicas.running()) {
    const { queues, schedules } = replica;
    if (queues === undefined || schedules === undefined) continue;
    if (wanted.topic.deletion !== undefined) continue;
    const all = schedulesOf(wanted.topic);
    for (const { number, name: queue } of wanted.topic.queues ?? []) {
      for (const { name, partition } of schedulesOfQueue(all, number)) {
        if (partition !== wanted.partition.partition) continue;
        const state = schedules
          .describe(number, { revision: all.revision, name })
          .then(([report]) => stateOf(report, queues, number))
          .catch(notLed);
        const id = `${group.group}/${number}/${name}`;
        probes.push(state.then((known) => ({ id, queue, name, ...known })));
      }
    }
  }
  return await Promise.all(probes);
}

async function stateOf(report: ScheduleReport | undefined, queues: PartitionQueues, queue: number) {
  const { nextMs, lastRun, failure } = report?.status ?? {};
  const range = lastRun && { fromOffset: lastRun.offset, endOffset: lastRun.offset + 1 };
  // After the peek, the limit might be that which the start of this very job has caused.
  const untilMs = queues.status(queue)?.throttle?.untilMs ?? 0;
  const job =
    range && (await queues.peek(queue, { ...range, states: UNFINISHED, maxJobs: 1 })).jobs[0];
  return {
    isLed: true,
    nextMs: failure === undefined ? nextMs : undefined,
    job: job?.state === "waiting" ? { ...job, timeMs: Math.max(job.timeMs, untilMs) } : job,
  };
}

function notLed(error: unknown): { readonly isLed: false } {
  if (CodedError.is(error)) return { isLed: false };
  throw error;
}
