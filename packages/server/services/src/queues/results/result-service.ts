import { type Clock, CodedError, mapConcurrently, present, slowestWallMs } from "@stratalog/base";
import { resultsTopicOf } from "@stratalog/metadata";
import type { Call } from "../../call.ts";
import { checkCurrent } from "../../cluster/metadata-wait.ts";
import type { ClusterMetadata } from "../../ports/cluster.ts";
import type { ResultEntry, ResultLog, ResultPage } from "../../ports/result-log.ts";
import type { JobAddress } from "../job-query.ts";
import type { QueueFinder } from "../queue-finder.ts";
import type { QueueName } from "../queue-info.ts";
import { QueuePartitions, type QueuePartitionsOptions } from "../queue-partitions.ts";
import { checkWhole } from "../work-request.ts";

const PARALLEL_LOOKUPS = { concurrency: 32 };

export interface ResultServiceOptions extends QueuePartitionsOptions {
  readonly finder: QueueFinder;
  readonly metadata: ClusterMetadata;
  readonly partitionClock: Clock;
}

/**
 * Reads results, on any broker. A job's outcome is always read before its entries: only once it is
 * done is the last attempt in the log the one that succeeded. Rejects with CodedErrors.
 */
export class ResultService {
  readonly #options: ResultServiceOptions;

  constructor(options: ResultServiceOptions) {
    this.#options = options;
  }

  /** Does not wait for the job. A job that is done has no entry once that has expired or is erased. */
  async get(
    name: QueueName,
    job: JobAddress,
    call: Call,
  ): Promise<{ readonly isDone: boolean; readonly entry?: ResultEntry | undefined }> {
    const { doneAmong, isKept, ask } = this.#open(name, call);
    if ((await doneAmong([job])).length === 0) return { isDone: false };
    return { isDone: true, entry: (await ask((log) => log.find([job]))).find(isKept) };
  }

  /** One page of the jobs that are done, newest first. */
  async list(
    name: QueueName,
    page: ResultPage,
    call: Call,
  ): Promise<{ readonly entries: readonly ResultEntry[]; readonly next: number | undefined }> {
    const { doneAmong, isKept, ask } = this.#open(name, call);
    checkWhole("before", page.before, 0);
    const listed = await ask((log) => log.list(page));
    const places = listed.filter(isKept);
    if (places.length === 0) return { entries: [], next: undefined };
    const done = await doneAmong(places);
    const entries = await ask((log) => log.find(done));
    return { entries, next: listed.at(-1)?.position || undefined };
  }

  #open(name: QueueName, call: Call) {
    const { finder, metadata, partitionClock } = this.#options;
    const { topic, queue } = finder.named(name, "handleJobs", call.principal);
    const results = resultsTopicOf(metadata.image, queue);
    if (results === undefined) {
      checkCurrent(metadata);
      const advice = "set keepResultsMs with createQueue or alterQueue";
      throw new CodedError("INVALID_REQUEST", `queue ${queue.name} keeps no results: ${advice}`);
    }
    const { keepResultsMs = 0 } = queue;
    const oldestMs = slowestWallMs(partitionClock, keepResultsMs) - keepResultsMs;
    const ofJobs = new QueuePartitions(this.#options, topic.name, call);
    const ofResults = new QueuePartitions(this.#options, results.name, call);
    const only = present(results.partitions[0], "the partition of a results topic");
    return {
      isKept: ({ finishedMs }: Pick<ResultEntry, "finishedMs">) => finishedMs >= oldestMs,
      doneAmong: async <Job extends JobAddress>(jobs: readonly Job[]): Promise<readonly Job[]> => {
        const done = new Set<Job>();
        const byPartition = [...Map.groupBy(jobs, ({ partition }) => topic.partitions[partition])];
        await mapConcurrently(byPartition, PARALLEL_LOOKUPS, async ([image, asked]) => {
          if (image === undefined) return;
          const offsets = [...new Set(asked.map(({ offset }) => offset))].toSorted((a, b) => a - b);
          const ranges = offsets.map((offset) => ({ offset, count: 1 }));
          const { ended } = await ofJobs.ask(image, (queues) =>
            queues.wait(queue.number, { ranges, maxWaitMs: 0 }),
          );
          const doneOffsets = new Set<number>();
          for (const { offset, count, outcome } of ended) {
            if (outcome === "done") for (let at = 0; at < count; at++) doneOffsets.add(offset + at);
          }
          for (const job of asked) if (doneOffsets.has(job.offset)) done.add(job);
        });
        return jobs.filter((job) => done.has(job));
      },
      ask: <Answer>(query: (log: ResultLog) => Promise<Answer>): Promise<Answer> =>
        ofResults.ask(only, (leader) => query(leader.results)),
    };
  }
}
