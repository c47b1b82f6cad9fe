import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { type Job, json, type Stratalog, string, type Worker } from "@stratalog/client";

const WEEK_MS = 7 * 86_400_000;
const POLL_MS = 200;

/** Identifies a job and its result. It is plain JSON, so any process can use it later. */
export interface Ticket {
  readonly address: string;
  readonly key: string;
}

/** Opens a queue that keeps what its handler returns, for at least a week. */
export async function openQueueWithResults<Input, Result>(log: Stratalog, name: string) {
  const topic = `${name}-results`;
  const config = { "retention.ms": String(WEEK_MS) };
  await log.admin().createQueue({ name, ifNotExists: true });
  await log.admin().createTopic({ name: topic, keyIndex: true, config, ifNotExists: true });
  const queue = log.queue({ name, key: string, value: json<Input>() });
  const results = log.stream({ topic, value: json<{ readonly result: Result }>() });

  return {
    async add(value: Input): Promise<Ticket> {
      const key = randomUUID();
      const { address } = await queue.add({ key, value });
      return { address, key };
    },

    work(compute: (job: Job<string, Input>) => Promise<Result>): Promise<Worker> {
      return queue.work({
        handler: async (job) => {
          if (job.key === null) return job.fail("the job has no key for its result");
          await results.append(job.key, [{ result: await compute(job) }]);
        },
      });
    },

    /** Waits for a job's result. Rejects if the job is dead, or has ended without a result. */
    async result({ address, key }: Ticket, signal?: AbortSignal): Promise<Result> {
      for (;;) {
        // The state is read first: a job that was done by then has already stored its result.
        const job = await queue.get(address, { signal });
        const [first] = (await results.read(key, { max: 1, signal })).events;
        if (first !== undefined) return first.result;
        if (job === undefined || job.state === "finished") {
          throw new Error(`job ${address} was cancelled, or its result has expired`);
        }
        if (job.state === "dead") throw new Error(`job ${address} failed: ${job.error?.message}`);
        await sleep(POLL_MS, undefined, { signal });
      }
    },
  };
}
