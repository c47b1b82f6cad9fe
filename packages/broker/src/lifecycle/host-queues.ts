import type { QueueOptions, ScheduleOptions } from "@stratalog/queues";
import { openQueueLeaders, type ReplicaRegistry } from "@stratalog/replicas";
import type { QueueActivity, QueueLeaders } from "@stratalog/services";
import { QueueHistory } from "../telemetry/queue-history.ts";
import { type LeaderQueueStatus, QueueMetrics } from "../telemetry/queue-metrics.ts";
import type { ReplicaCensus } from "../telemetry/replica-census.ts";
import { ScheduleMetrics } from "../telemetry/schedule-metrics.ts";
import type { JoinedDependencies } from "./broker-dependencies.ts";

/** What the queues of all partitions on a broker share. */
export interface QueueHost {
  /** For opening a replica. */
  readonly options: QueueOptions & Pick<ScheduleOptions, "onTimes">;
  readonly activity: QueueActivity;
  /** Adds the metrics and answers other brokers. Called once. */
  serve(replicas: ReplicaRegistry): QueueLeaders;
}

/** Creates what all queues share. None of it runs until a topic has a queue. */
export function hostQueues(deps: JoinedDependencies, census: () => ReplicaCensus): QueueHost {
  const { brokerId, environment, peers, stops, metrics, controller } = deps;
  const { clock, timers } = environment.steadyTime;
  // Apart from the clients' recoder, so that no job waits behind a replay for an old client.
  const recoder = environment.openBatchRecoder();
  stops.add("queue recoder", () => recoder.stop());
  const queueMetrics = new QueueMetrics();
  const scheduleMetrics = new ScheduleMetrics();
  const history = new QueueHistory(clock);
  return {
    activity: history,
    options: {
      // Locks run on the clock of the partitions, which a test cluster moves.
      timers: environment.timers,
      random: environment.random,
      inflate: (batch) => recoder.recode(batch, Infinity),
      onJobs: ({ name, queueId = name }, event, jobCount) => {
        queueMetrics.count(name, event, jobCount);
        history.count(queueId, event, jobCount);
      },
      onTimes: (queue, outcome, count) => scheduleMetrics.count(queue, outcome, count),
    },
    serve(replicas) {
      const image = () => controller.node.view.image;
      queueMetrics.addTo(metrics, { image, ledQueues: () => ledQueues(census()) });
      scheduleMetrics.addTo(metrics, image, census);
      return openQueueLeaders({
        self: brokerId,
        calls: peers.hub.calls,
        timers,
        replicaOf: (group) => replicas.runningReplica(group)?.replica,
      });
    },
  };
}

function* ledQueues({ withQueues }: ReplicaCensus): Iterable<LeaderQueueStatus> {
  for (const { replica, wanted } of withQueues) {
    for (const { name, number } of wanted.topic.queues ?? []) {
      const status = replica.queues?.status(number, "alerts");
      if (status !== undefined) yield { queue: name, topic: wanted.topic.name, status };
    }
  }
}
