import {
  type CompletedJob,
  type Contract,
  type Input,
  numberFromWire,
  offsetFromWire,
} from "@stratalog/protocol";
import type { ResultEntry } from "@stratalog/services";
import { type MethodEnvironment, type ServiceMethods, unary } from "./method.ts";

const LISTED_JOBS = { name: "max_jobs", absent: 100, min: 1, max: 1_000 };

type Methods = Pick<ServiceMethods<Contract["QueueService"]>, "getJobResult" | "listJobResults">;

/** The methods of stratalog.v1.QueueService that read results. */
export function resultMethods({ services: { queues, results } }: MethodEnvironment): Methods {
  return {
    getJobResult: unary(async ({ queue: name, topic, partition, offset, queueId }, call) => {
      const job = { partition, offset: offsetFromWire(offset, "offset") };
      const { isDone, entry } = await results.get({ name, topic }, job, call);
      // The queue may have been created again during the read, so its id is checked afterwards.
      if (queueId !== "") queues.info({ name, topic, id: queueId }, call);
      return { isDone, job: entry && completedToWire(entry) };
    }),
    listJobResults: unary(async ({ queue: name, topic, maxJobs, before }, call) => {
      const page = { before, maxJobs: numberFromWire(maxJobs, LISTED_JOBS) };
      const { entries, next } = await results.list({ name, topic }, page, call);
      return { jobs: entries.map(completedToWire), next };
    }),
  };
}

function completedToWire({ value, isNull, problem, ...job }: ResultEntry): Input<CompletedJob> {
  return { ...job, result: { value, isNull, problem } };
}
