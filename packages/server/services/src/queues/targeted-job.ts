import { CodedError } from "@stratalog/base";
import type { PartitionImage, PlacedQueue } from "@stratalog/metadata";
import {
  type CancelOptions,
  type CancelOutcome,
  combinedOutcome,
  type JobOutcome,
  type JobSelector,
  type JobView,
} from "@stratalog/queues";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import { partitionOutOfRange } from "../topics/partition-finder.ts";
import type { JobAddress, ListedJob } from "./job-query.ts";
import { JobBatches } from "./job-batches.ts";
import type { QueuePartitions } from "./queue-partitions.ts";
import { checkWhole } from "./work-request.ts";

/** Names a job by its address, or in a queue with unique keys by its key. */
export type JobTarget =
  JobAddress | { readonly key: Uint8Array; readonly partition?: number | undefined };

/** What has become of a job. `attempts` is its own limit, or else the queue's. */
export type FoundJob =
  | (ListedJob & { readonly topic: string; readonly attempts: number })
  | (JobAddress & {
      readonly topic: string;
      readonly state: "finished";
      readonly outcome: JobOutcome;
    });

/**
 * The job that one call names, after its rights have been checked. A key is looked for in all
 * partitions, because the job's producer may have used any partitioner.
 */
export class TargetedJob {
  readonly #placed: PlacedQueue;
  readonly #partitions: QueuePartitions;
  readonly #partition: number | undefined;
  readonly #selector: JobSelector;

  constructor(placed: PlacedQueue, partitions: QueuePartitions, target: JobTarget) {
    if ("offset" in target) checkWhole("offset", target.offset, 0);
    else if (placed.queue.isUniqueByKey !== true) {
      throw new CodedError(
        "INVALID_REQUEST",
        `queue ${placed.queue.name} cannot find a job by its key, because it was not created ` +
          'with unique: "key"; identify the job by its partition and offset',
      );
    }
    this.#placed = placed;
    this.#partitions = partitions;
    this.#partition = target.partition;
    this.#selector = "offset" in target ? target.offset : target.key;
  }

  async get(hasRecord: boolean, recoder: BatchRecoder): Promise<FoundJob | undefined> {
    const { queue, topic } = this.#placed;
    const answers = await this.#partitions.tryAll(this.#images(), async (queues, { partition }) => {
      return { ...(await queues.get(queue.number, this.#selector, { hasRecord })), partition };
    });
    const [found] = answers
      .filter((answer) => answer.type === "found")
      .toSorted((a, b) => rankOf(a.job) - rankOf(b.job));
    if (found !== undefined) {
      const records = new JobBatches(recoder, found.batch ? [found.batch] : []);
      return {
        ...found.job,
        partition: found.partition,
        record: await records.readableAt(found.job.offset),
        topic: topic.name,
        attempts: found.job.attempts ?? queue.attempts,
      };
    }
    const [failure] = this.#partitions.failures;
    if (failure !== undefined) throw failure.error;
    const [only] = answers;
    if (only?.type !== "finished" || typeof this.#selector !== "number") return undefined;
    const { partition, offset, outcome = "unknown" } = only;
    return { topic: topic.name, partition, offset, state: "finished", outcome };
  }

  async cancel(options: CancelOptions): Promise<CancelOutcome> {
    const { queue, topic } = this.#placed;
    const images = this.#images();
    if (images.length === 0) throw partitionOutOfRange(topic, this.#partition ?? 0);
    const outcomes = await this.#partitions.tryAll(images, (queues) =>
      queues.cancelJobs(queue.number, this.#selector, options),
    );
    const outcome = combinedOutcome(outcomes);
    const { failures } = this.#partitions;
    if (failures[0] === undefined) return outcome;
    const mayHaveChanged =
      outcome === "cancelled" ||
      outcome === "aborted" ||
      failures.some(({ error }) => error.outcomeUnknown);
    const { error } = failures[0];
    throw mayHaveChanged && options.isDryRun !== true ? error.withOutcomeUnknown() : error;
  }

  #images(): readonly PartitionImage[] {
    const { partitions } = this.#placed.topic;
    const only = this.#partition;
    return only === undefined ? partitions : partitions.slice(only, only + 1);
  }
}

/** Of a key's jobs in several partitions, one that has yet to run counts as the newest. */
function rankOf({ state }: JobView): number {
  if (state === "dead") return 2;
  return state === "locked" ? 1 : 0;
}
