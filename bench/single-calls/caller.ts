import process from "node:process";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { openLoop } from "../canonical/open-loop.ts";
import { percentilesOf } from "../canonical/task.ts";
import type { Document, QueueClient } from "../queues/queue-client.ts";

/** One call of an application. `serial` counts the calls of its kind from 0. */
export type Call = (value: Document, serial: number) => Promise<unknown>;

/** What the client's process can be asked. */
export interface Caller {
  names(): readonly string[];
  time(name: string, seconds: number): Promise<Timing>;
}

interface Timing {
  readonly p50: number;
  readonly p99: number;
  readonly count: number;
  /** Of this process, for all calls together. */
  readonly cpuUs: number;
}

/** Makes calls for a while, and resolves with the milliseconds of each. */
type Step = (seconds: number) => Promise<number[]>;

const NOTE = "".padEnd(200, "copper kettle ");
const document = (): Document => ({ addedMs: performance.now(), note: NOTE });

/** Starts a worker, and times the queue's jobs and the given calls. */
export async function callerOf(
  queue: QueueClient,
  calls: Readonly<Record<string, Call>>,
): Promise<Caller> {
  let waitsMs: number[] = [];
  await queue.work(({ addedMs }) => waitsMs.push(performance.now() - addedMs));
  const untilDone = () => eventually("no job is left", async () => (await queue.countLeft()) === 0);
  const paced = async (perSecond: number, seconds: number): Promise<number[]> => {
    await untilDone();
    waitsMs = [];
    await openLoop({ perSecond, count: perSecond * seconds }, () => queue.add(document()));
    await untilDone();
    return waitsMs;
  };
  const steps = new Map<string, Step>([
    ["await add, while a worker runs", sequentially((job) => queue.add(job))],
    ["add to handler, 1,000 jobs/s", (seconds) => paced(1_000, seconds)],
    ["add to handler, 100 jobs/s", (seconds) => paced(100, seconds)],
    ...Object.entries(calls).map(([name, call]) => [name, sequentially(call)] as const),
  ]);
  return {
    names: () => [...steps.keys()],
    async time(name, seconds) {
      const before = process.cpuUsage();
      const timesMs = (await steps.get(name)?.(seconds)) ?? [];
      const { user, system } = process.cpuUsage(before);
      return { ...percentilesOf(timesMs), count: timesMs.length, cpuUs: user + system };
    },
  };
}

/** Starts each call when the one before has its result. */
function sequentially(call: Call): Step {
  let serial = 0;
  return async (seconds) => {
    const timesMs: number[] = [];
    const untilMs = performance.now() + seconds * 1_000;
    while (performance.now() < untilMs) {
      const value = document();
      await call(value, serial++);
      timesMs.push(performance.now() - value.addedMs);
    }
    return timesMs;
  };
}
