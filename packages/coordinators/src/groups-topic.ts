import {
  type Clock,
  CodedError,
  type Random,
  randomUuid,
  sleep,
  type Timers,
  type TopicId,
} from "@stratalog/base";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { type ClusterView, topicByName, type TopicImage } from "@stratalog/metadata";
import type { Controller } from "@stratalog/services";

const POLL_MS = 50;
const RETRY_MS = 250;

export interface GroupsTopicOptions {
  readonly view: ClusterView;
  readonly client: Controller;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly partitionCount: number;
  /** Undefined: the default factor, which is raised as the cluster grows. */
  readonly replicationFactor: number | undefined;
}

/** Creates, on first use, the internal topic that stores consumer groups and their offsets. */
export class GroupsTopic {
  readonly #options: GroupsTopicOptions;
  #creation: Promise<void> | undefined;

  constructor(options: GroupsTopicOptions) {
    this.#options = options;
  }

  /** The topic as this broker knows it; undefined before it exists. */
  get image(): TopicImage | undefined {
    return topicByName(this.#options.view.image, GROUPS_TOPIC);
  }

  /** Rejects with COORDINATOR_NOT_AVAILABLE when the topic cannot be created in time. */
  async ensure(timeoutMs: number): Promise<TopicImage> {
    const { clock, timers } = this.#options;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const { image } = this;
      if (image !== undefined) return image;
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) {
        throw new CodedError("COORDINATOR_NOT_AVAILABLE", "the groups' topic is not made yet");
      }
      // Concurrent callers share one creation.
      this.#creation ??= this.#create(leftMs).finally(() => {
        this.#creation = undefined;
      });
      await this.#creation;
      await sleep(timers, POLL_MS);
    }
  }

  async #create(timeoutMs: number): Promise<void> {
    const { client, random, timers, partitionCount, replicationFactor } = this.#options;
    try {
      await client.submit(
        {
          type: "create-topic",
          topicId: randomUuid(random) as TopicId,
          name: GROUPS_TOPIC,
          kind: "coordinator",
          partitionCount,
          ...(replicationFactor !== undefined && { replicationFactor }),
        },
        { timeoutMs },
      );
    } catch (error) {
      const failure = CodedError.from(error);
      // Another broker created it; the metadata will bring it here.
      if (failure.code === "TOPIC_ALREADY_EXISTS") return;
      // Too few brokers have joined for the configured factor. `ensure` retries until its deadline.
      const isTooEarly = failure.code === "INVALID_REPLICATION_FACTOR";
      if (!isTooEarly && !failure.retriable) throw failure;
      await sleep(timers, RETRY_MS);
    }
  }
}
