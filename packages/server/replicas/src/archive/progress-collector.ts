import type { ProgressBackup } from "@stratalog/archive";
import { type BrokerId, CodedError, type GroupNumber, Semaphore } from "@stratalog/base";
import { isArchived, topicByName, type TopicImage } from "@stratalog/metadata";
import type { LocalBroker } from "../local-broker.ts";
import { GROUP_PROGRESS, PARTITION_ENDS, QUEUE_PROGRESS } from "./progress-calls.ts";

const CALL = { timeoutMs: 5_000 };
const PARALLEL_CALLS = 16;

type Progress = Omit<ProgressBackup, "ends">;
type CollectingBroker = Pick<LocalBroker, "view" | "leaders" | "calls">;

/** Asks the leaders for the parts of a backup of progress. Rejects if one that counts is silent. */
export class ProgressCollector {
  readonly #local: CollectingBroker;
  readonly #groupsTopic: string;
  readonly #semaphore = new Semaphore(PARALLEL_CALLS);

  constructor(local: CollectingBroker, groupsTopic: string) {
    this.#local = local;
    this.#groupsTopic = groupsTopic;
  }

  /** Also tells the queues that the jobs which are done in `released` will never run again. */
  async progress(released: Progress | undefined): Promise<Progress> {
    const { view, calls } = this.#local;
    const coordinators = topicByName(view.image, this.#groupsTopic)?.partitions ?? [];
    const groups = await this.#askEach(coordinators, (leader, { partition }) =>
      GROUP_PROGRESS.ask(calls, leader, { partition }, CALL),
    );
    const done = new Map(released?.partitions.map((one) => [one.group, doneOffsetsOf(one)]));
    const queued = this.#partitions(({ config, queues = [] }) => {
      return isArchived(config) && queues.length > 0;
    });
    const partitions = await this.#askEach(queued, (leader, { group }) =>
      QUEUE_PROGRESS.ask(calls, leader, { group, released: done.get(group) ?? [] }, CALL),
    );
    return { groups: groups.flatMap((answer) => answer.groups), partitions };
  }

  /**
   * Returns the ends of the partitions, and how far those with an archive are uploaded. The others
   * are asked too, because they may get an archive later, but they need not answer.
   */
  async ends(progress: Progress) {
    const { calls, leaders } = this.#local;
    const producerIds = progress.groups.flatMap((one) => one.transactions?.producerIds ?? []);
    const archived = this.#partitions(({ config }) => isArchived(config));
    const all = this.#partitions(({ kind }) => kind === "clients").map(({ group }) => group);
    const byLeader = Map.groupBy(all, (group) => leaders.leaderOf(group)?.leader);
    const answers = await Promise.allSettled(
      [...byLeader].flatMap(([leader, groups]) =>
        leader === undefined
          ? []
          : PARTITION_ENDS.ask(calls, leader, { groups, producerIds }, CALL),
      ),
    );
    const found = answers.flatMap((one) =>
      one.status === "fulfilled" ? one.value.partitions : [],
    );
    const offsets = new Map(found.map(({ end, archivedOffset }) => [end.group, archivedOffset]));
    const archivedOffsets = new Map<number, number>(
      archived.map(({ group }) => [group, offsets.get(group) ?? noLeader()]),
    );
    const ends = found.map(({ end }) => end).filter(({ endOffset }) => endOffset > 0);
    return { ends, archivedOffsets };
  }

  #partitions(isWanted: (topic: TopicImage) => boolean) {
    const topics = [...this.#local.view.image.topics.values()];
    return topics.filter(isWanted).flatMap(({ partitions }) => partitions);
  }

  /** Asks no more after the first failure, so that calls to a silent broker do not pile up. */
  async #askEach<Partition extends { readonly group: GroupNumber }, Answer>(
    partitions: readonly Partition[],
    ask: (leader: BrokerId, partition: Partition) => Promise<Answer>,
  ): Promise<readonly Answer[]> {
    const ended = new AbortController();
    const askLeader = async (partition: Partition): Promise<Answer> => {
      ended.signal.throwIfAborted();
      const leader = this.#local.leaders.leaderOf(partition.group)?.leader;
      return await ask(leader ?? noLeader(), partition);
    };
    try {
      return await Promise.all(partitions.map((one) => this.#semaphore.run(() => askLeader(one))));
    } finally {
      ended.abort();
    }
  }
}

/** For each queue of a partition, the offset below which it has no job to run. */
function doneOffsetsOf({ queues }: Progress["partitions"][number]) {
  return queues.map(({ queue, jobs }) => {
    return { queue, offset: jobs.unfinished[0]?.offset ?? jobs.scannedTo };
  });
}

function noLeader(): never {
  throw new CodedError("LEADER_NOT_AVAILABLE", "a partition has no leader that answers");
}
