import { CodedError } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import {
  loadClusterFile,
  performStep,
  planChanges,
  refusalOf,
  subjectOf,
  type TopicOptions,
} from "@stratalog/cluster-file";

/**
 * Checks a cluster file for an empty cluster, before any broker starts. Resolves to a function that
 * creates its topics, queues and schedules. Users and quotas are left out, because a test cluster
 * is open to every client and tests do not have the passwords of a deployment.
 */
export async function planClusterFile(
  path: string,
  { brokerCount, nowMs }: { readonly brokerCount: number; readonly nowMs: number },
): Promise<(client: Stratalog) => Promise<void>> {
  const { content } = await loadClusterFile(path);
  // A file for production asks for three replicas, and most tests have one broker.
  const fitted = <Topic extends TopicOptions>(topic: Topic): Topic =>
    (topic.replicationFactor?.value ?? 0) > brokerCount
      ? { ...topic, replicationFactor: undefined }
      : topic;
  const topics = content.topics.map(fitted);
  const queues = content.queues.map((queue) => ({ ...queue, ofTopic: fitted(queue.ofTopic) }));
  const { steps, problems } = planChanges(
    { ...content, topics, queues, users: [], quotas: [] },
    { brokerCount, topics: new Map(), queues: [], access: undefined },
    nowMs,
  );
  if (problems.length > 0) throw refusalOf(path, problems);
  return async (client) => {
    for (const step of steps) {
      await performStep(client, step, { dryRun: false }).catch((thrown: unknown) => {
        const cause = CodedError.from(thrown);
        const message = `${path}:${step.line}: ${subjectOf(step)}: ${cause.message}`;
        throw new CodedError(cause.code, message, { cause, details: cause.details });
      });
    }
  };
}
