import { CodedError, present } from "@stratalog/base";
import type { PartitionImage, PlacedQueue } from "@stratalog/metadata";
import {
  BUSY_KEYS_MAX,
  type BusyKeyStatus,
  JOB_STATES,
  type JobFilter,
  type JobState,
  type QueueBound,
  type QueueStatus,
} from "@stratalog/queues";
import { ResponseBudget } from "../fetch/response-budget.ts";
import type { BatchRecoder } from "../ports/batch-recoder.ts";
import type { ResetTarget } from "../ports/queue-leaders.ts";
import { partitionOutOfRange } from "../topics/partition-finder.ts";
import {
  filterOf,
  type JobAddress,
  type JobChoice,
  type JobListing,
  type JobPage,
  type JobTally,
  type ListedJob,
} from "./job-query.ts";
import { JobBatches } from "./job-batches.ts";
import { type QueueInfo, queueInfo } from "./queue-info.ts";
import type { PartitionFailure, QueuePartitions } from "./queue-partitions.ts";
import { checkWhole } from "./work-request.ts";

const PAGE_JOBS_MAX = 1_000;
/** Bytes of records after which a page ends. */
const PAGE_BYTES_MAX = 1024 * 1024;
/** An upper bound for the encoded fields of a job besides its record, such as its progress. */
const JOB_OVERHEAD_BYTES = 2 * 1024;
const UNLOCKED_STATES = JOB_STATES.filter((state) => state !== "locked");

/** A queue in one partition, as its leader sees it. */
export interface QueuePartitionStatus extends Omit<QueueStatus, "busiestKeys"> {
  readonly partition: number;
  readonly leader: number;
  readonly leaderEpoch: number;
}

/** A queue and its jobs. The sums leave out the partitions in `failures`. */
export interface QueueDetails
  extends QueueInfo,
    Pick<QueueStatus, "counts" | "oldestMs" | "bounds" | "throttle"> {
  readonly busiestKeys: readonly (BusyKeyStatus & { readonly partition: number })[];
  readonly partitions: readonly QueuePartitionStatus[];
  readonly failures: readonly PartitionFailure[];
}

/** Where a queue begins again: in all partitions, or in those that are listed. */
export type QueueReset =
  "earliest" | "latest" | readonly { readonly partition: number; readonly offset: ResetTarget }[];

/** The jobs of a queue over all its partitions, for one call whose rights have been checked. */
export class WholeQueue {
  readonly #placed: PlacedQueue;
  readonly #number: number;
  readonly #partitions: QueuePartitions;

  constructor(placed: PlacedQueue, partitions: QueuePartitions) {
    this.#placed = placed;
    this.#number = placed.queue.number;
    this.#partitions = partitions;
  }

  async describe({ showsKeys }: { readonly showsKeys: boolean }): Promise<QueueDetails> {
    const keys: QueueDetails["busiestKeys"][number][] = [];
    const partitions = await this.#partitions.tryAll(this.#images(), async (queues, place) => {
      const { partition, leader, term: leaderEpoch } = place;
      const { busiestKeys = [], ...status } = await queues.describe(this.#number);
      if (showsKeys) keys.push(...busiestKeys.map((key) => ({ ...key, partition })));
      return { ...status, partition, leader, leaderEpoch };
    });
    const { failures } = this.#partitions;
    keys.sort((a, b) => b.waiting + b.locked - a.waiting - a.locked || a.partition - b.partition);
    const sums = { ...sumOfStatuses(partitions), busiestKeys: keys.slice(0, BUSY_KEYS_MAX) };
    return { ...queueInfo(this.#placed), ...sums, partitions, failures };
  }

  async peek(listing: JobListing, recoder: BatchRecoder): Promise<JobPage> {
    const { start = { partition: 0, offset: 0 }, hasRecords } = listing;
    const filter = filterOf(listing, JOB_STATES);
    checkWhole("maxJobs", listing.maxJobs, 1);
    checkWhole("offset", start.offset, 0);
    const { failures } = this.#partitions;
    const jobs: ListedJob[] = [];
    const budget = new ResponseBudget();
    let leftBytes = PAGE_BYTES_MAX;
    for (const image of this.#images(listing.partition)) {
      const { partition } = image;
      if (partition < start.partition) continue;
      const maxJobs = Math.min(listing.maxJobs, PAGE_JOBS_MAX) - jobs.length;
      if (maxJobs <= 0 || leftBytes <= 0) return { jobs, next: { partition, offset: 0 }, failures };
      const pageOffset = partition === start.partition ? start.offset : 0;
      const fromOffset = Math.max(filter.fromOffset ?? 0, pageOffset);
      const request = {
        ...filter,
        fromOffset,
        maxJobs,
        maxBytes: hasRecords ? leftBytes : undefined,
      };
      const peeked = await this.#partitions.try(image, (queues) =>
        queues.peek(this.#number, request),
      );
      if (peeked === undefined) continue;
      const records = new JobBatches(recoder, peeked.batches);
      for (const job of peeked.jobs) {
        const record = await records.readableAt(job.offset);
        if (!budget.admit(record, JOB_OVERHEAD_BYTES)) {
          return { jobs, next: { partition, offset: job.offset }, failures };
        }
        jobs.push({ ...job, partition, record });
        leftBytes -= (record?.key?.length ?? 0) + (record?.value?.length ?? 0);
      }
      if (peeked.nextOffset !== undefined) {
        return { jobs, next: { partition, offset: peeked.nextOffset }, failures };
      }
    }
    return { jobs, next: undefined, failures };
  }

  revive(choice: JobChoice): Promise<JobTally> {
    return this.#tally("revive", choice, filterOf({ ...choice, states: [] }, ["dead"]));
  }

  purge(choice: JobChoice): Promise<JobTally> {
    if (choice.states?.includes("locked") === true) {
      throw new CodedError("INVALID_REQUEST", "a job that a worker holds cannot be purged");
    }
    return this.#tally("purge", choice, filterOf(choice, UNLOCKED_STATES));
  }

  cancel({ partition, offset }: JobAddress): Promise<"cancelled" | "locked" | "not-found"> {
    checkWhole("offset", offset, 0);
    return this.#partitions.ask(this.#image(partition), (queues) =>
      queues.cancel(this.#number, offset),
    );
  }

  /**
   * Ends a worker's hold as part of a resume. Only the first partition can have one. A resume must
   * not depend on that partition's leader, so without a response the hold ends at its own time.
   */
  async endHold(): Promise<void> {
    await this.#partitions.try(this.#image(0), (queues) => queues.endHold(this.#number));
  }

  async reset(to: QueueReset): Promise<{ readonly failures: readonly PartitionFailure[] }> {
    const listed =
      typeof to === "string"
        ? this.#images().map(({ partition }) => ({ partition, offset: to }))
        : to;
    const targets = new Map<number, ResetTarget>();
    for (const { partition, offset } of listed) {
      if (typeof offset === "number") checkWhole("offset", offset, 0);
      if (targets.has(partition)) {
        throw new CodedError("INVALID_REQUEST", `partition ${partition} is given twice`);
      }
      targets.set(partition, offset);
    }
    const images = listed.map(({ partition }) => this.#image(partition));
    await this.#partitions.tryAll(images, (queues, { partition }) =>
      queues.reset(this.#number, present(targets.get(partition), "a listed partition")),
    );
    return { failures: this.#partitions.failures };
  }

  async #tally(
    action: "revive" | "purge",
    choice: JobChoice,
    filter: JobFilter,
  ): Promise<JobTally> {
    const { maxJobs, isDryRun } = choice;
    checkWhole("maxJobs", maxJobs, 1);
    const images = this.#images(choice.partition);
    const { failures } = this.#partitions;
    if (maxJobs === undefined) {
      const counts = await this.#partitions.tryAll(images, (queues) =>
        queues[action](this.#number, { ...filter, isDryRun }),
      );
      return { count: counts.reduce((sum, count) => sum + count, 0), failures };
    }
    let count = 0;
    for (const image of images) {
      const selection = { ...filter, isDryRun, maxJobs: maxJobs - count };
      count +=
        (await this.#partitions.try(image, (queues) => queues[action](this.#number, selection))) ??
        0;
      // A partition whose outcome is unknown may have used up the rest.
      if (count >= maxJobs || failures.some(({ error }) => error.outcomeUnknown)) break;
    }
    return { count, failures };
  }

  #images(only?: number): readonly PartitionImage[] {
    return only === undefined ? this.#placed.topic.partitions : [this.#image(only)];
  }

  #image(partition: number): PartitionImage {
    const { topic } = this.#placed;
    const image = topic.partitions[partition];
    if (image === undefined) throw partitionOutOfRange(topic, partition);
    return image;
  }
}

/** The counts, the oldest job, the bounds and the throttle of several partitions. */
export function sumOfStatuses(
  statuses: readonly QueueStatus[],
): Pick<QueueStatus, "counts" | "oldestMs" | "bounds" | "throttle"> {
  const counts: Record<JobState, number> = {
    waiting: 0,
    delayed: 0,
    locked: 0,
    retrying: 0,
    dead: 0,
  };
  const bounds = new Set<QueueBound>();
  let oldestMs = 0;
  for (const status of statuses) {
    for (const state of JOB_STATES) counts[state] += status.counts[state];
    for (const bound of status.bounds) bounds.add(bound);
    oldestMs = Math.max(oldestMs, status.oldestMs);
  }
  const throttle = statuses.find((status) => status.throttle !== undefined)?.throttle;
  return { counts, oldestMs, bounds: [...bounds], ...(throttle && { throttle }) };
}
