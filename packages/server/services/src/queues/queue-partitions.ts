import {
  type Backoff,
  type Clock,
  CodedError,
  type ErrorCode,
  mapConcurrently,
  retry,
  type Timers,
} from "@stratalog/base";
import type { PartitionImage } from "@stratalog/metadata";
import { ANSWER_SHARE, type Call } from "../call.ts";
import type { GroupLeader, Leaders } from "../ports/cluster.ts";
import type { OperatedQueues, QueueLeaders } from "../ports/queue-leaders.ts";

/** Calls of one request that one broker gets at a time. */
const PARALLEL_MAX = 32;
/** How long a request waits for partitions without a leader: an election, and its gossip. */
const LEADER_WAIT_MS = 3_000;
const BACKOFF: Backoff = { firstMs: 10, maxMs: 200 };

/** Nothing was done, so a count is right after another attempt. */
const RETRIED: ReadonlySet<ErrorCode> = new Set([
  "NOT_LEADER",
  "LEADER_NOT_AVAILABLE",
  "BROKER_NOT_AVAILABLE",
  "THROTTLED",
]);

/** A partition that gave no answer. */
export interface PartitionFailure {
  readonly partition: number;
  readonly error: CodedError;
}

export interface QueuePartitionsOptions {
  readonly leaders: Pick<Leaders, "leaderOf">;
  readonly queueLeaders: QueueLeaders;
  readonly clock: Clock;
  readonly timers: Timers;
}

type Query<Answer> = (
  queues: OperatedQueues,
  place: GroupLeader & { readonly partition: number },
) => Promise<Answer>;

/** Asks the leaders of a queue's partitions, within the time of one call. */
export class QueuePartitions {
  /** By partition. */
  readonly failures: PartitionFailure[] = [];
  readonly #options: QueuePartitionsOptions;
  readonly #topic: string;
  readonly #signal: AbortSignal;
  readonly #deadlineMs: number;
  readonly #retryUntilMs: number;

  constructor(
    options: QueuePartitionsOptions,
    topic: string,
    call: Call,
    leaderWaitMs = LEADER_WAIT_MS,
  ) {
    const nowMs = options.clock.monotonicMs();
    this.#options = options;
    this.#topic = topic;
    this.#signal = call.signal;
    this.#deadlineMs = nowMs + call.timeoutMs * ANSWER_SHARE;
    // Half of the time is left for the partitions that are asked after one without a leader.
    this.#retryUntilMs = nowMs + Math.min(leaderWaitMs, call.timeoutMs / 2);
  }

  /** One partition's answer. Rejects with a CodedError. */
  ask<Answer>(image: PartitionImage, query: Query<Answer>): Promise<Answer> {
    const { clock, timers } = this.#options;
    return retry(() => this.#attempt(image, query), {
      timers,
      backoff: BACKOFF,
      deadline: { clock, atMs: this.#retryUntilMs },
      shouldRetry: (error) => RETRIED.has(CodedError.from(error).code),
    });
  }

  /** One partition's answer, or undefined and an entry in `failures`. */
  async try<Answer>(image: PartitionImage, query: Query<Answer>): Promise<Answer | undefined> {
    try {
      return await this.ask(image, query);
    } catch (error) {
      this.failures.push({ partition: image.partition, error: CodedError.from(error) });
      this.failures.sort((a, b) => a.partition - b.partition);
      return undefined;
    }
  }

  /** The answers that come, in the order of the partitions. A silent broker delays only its own. */
  async tryAll<Answer>(
    images: readonly PartitionImage[],
    query: Query<Answer>,
  ): Promise<readonly Answer[]> {
    const byLeader = Map.groupBy(
      images,
      ({ group }) => this.#options.leaders.leaderOf(group)?.leader,
    );
    const answers = new Map<PartitionImage, Answer | undefined>();
    const askLeader = (ledImages: readonly PartitionImage[]): Promise<unknown> =>
      mapConcurrently(ledImages.toReversed(), { concurrency: PARALLEL_MAX }, async (image) => {
        answers.set(image, await this.try(image, query));
      });
    await Promise.all(Array.from(byLeader.values(), askLeader));
    return images.map((image) => answers.get(image)).filter((answer) => answer !== undefined);
  }

  #attempt<Answer>({ group, partition }: PartitionImage, query: Query<Answer>) {
    const { leaders, queueLeaders, clock } = this.#options;
    const topic = this.#topic;
    const refusal = (code: ErrorCode, what: string): CodedError =>
      new CodedError(code, `${topic}/${partition} ${what}`, { details: { topic, partition } });
    if (this.#signal.aborted) throw refusal("ABORTED", "was not asked: the call has ended");
    const known = leaders.leaderOf(group);
    if (known === undefined) throw refusal("LEADER_NOT_AVAILABLE", "has no leader");
    const timeoutMs = Math.floor(this.#deadlineMs - clock.monotonicMs());
    if (timeoutMs <= 0) throw refusal("REQUEST_TIMED_OUT", "was not asked: the call timed out");
    const queues = queueLeaders.queuesAt(known.leader, group, { timeoutMs });
    return query(queues, { ...known, partition });
  }
}
