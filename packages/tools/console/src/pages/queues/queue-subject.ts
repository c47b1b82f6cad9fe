import { CodedError } from "@stratalog/base";
import type { QueueDescription, QueuedJob } from "@stratalog/protocol";
import { listVisibleQueues, loadJob } from "../../data/queues.ts";
import { type Subject, useSubject } from "../../components/dialog.tsx";

/** Names a queue in a request, so that a later queue of its name refuses the request. */
export function exactQueue({ name, topic, queueId }: QueueDescription) {
  return { queue: name, topic, queueId };
}

/** Rejects once the queue is deleted, also if a later queue has its name. */
export async function loadSameQueue(opened: QueueDescription): Promise<QueueDescription> {
  const { name, topic, queueId } = opened;
  const found = (await listVisibleQueues(topic)).find((each) => each.name === name);
  if (found?.queueId === queueId) return found;
  const fate = found === undefined ? "has been deleted" : "was deleted and created again";
  throw new CodedError("QUEUE_NOT_FOUND", `queue ${name} ${fate}`);
}

export function useQueueSubject(opened: QueueDescription): Subject<QueueDescription> {
  return useSubject(opened, () => loadSameQueue(opened));
}

/** A job, for as long as `fits` its state. */
export function useJobSubject(
  { queue, job: opened }: { queue: QueueDescription; job: QueuedJob },
  fits: (state: string) => boolean,
): Subject<QueuedJob> {
  return useSubject(opened, async () => {
    await loadSameQueue(queue);
    const { job } = await loadJob(queue, { partition: opened.partition, offset: opened.offset });
    if (job === undefined || job.state === "finished") {
      throw new CodedError("STATE_CHANGED", "this job has left the queue in the meantime");
    }
    if (fits(job.state)) return job;
    const state = job.state === "locked" ? "running" : job.state;
    throw new CodedError("STATE_CHANGED", `this job is ${state} now`);
  });
}
