import { CodedError, randomUuid, sleep, type TopicId } from "@stratalog/base";
import { topicByName, type TopicImage } from "@stratalog/metadata";
import type { CoordinatorContext } from "./coordinator-kind.ts";

const POLL_MS = 50;
const RETRY_MS = 250;

/** An internal topic as it is to be created. */
interface WantedTopic {
  readonly name: string;
  /** What messages call it, such as "the groups' topic". */
  readonly title: string;
  readonly partitionCount: number;
}

/** Creates, on first use, the internal topic that stores the state of one kind of coordinator. */
export class CoordinatorTopic {
  readonly #wanted: WantedTopic;
  readonly #context: CoordinatorContext;
  #creation: Promise<void> | undefined;

  constructor(wanted: WantedTopic, context: CoordinatorContext) {
    this.#wanted = wanted;
    this.#context = context;
  }

  /** The topic as this broker knows it; undefined before it exists. */
  get image(): TopicImage | undefined {
    return topicByName(this.#context.view.image, this.#wanted.name);
  }

  /** Rejects with COORDINATOR_NOT_AVAILABLE when the topic cannot be created in time. */
  async ensure(timeoutMs: number): Promise<TopicImage> {
    const { clock, timers } = this.#context;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      const { image } = this;
      if (image !== undefined) return image;
      const leftMs = deadlineMs - clock.monotonicMs();
      if (leftMs <= 0) {
        throw new CodedError(
          "COORDINATOR_NOT_AVAILABLE",
          `${this.#wanted.title} has not been created yet`,
        );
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
    const { client, random, timers, replicationFactor } = this.#context;
    const { name, partitionCount } = this.#wanted;
    try {
      await client.submit(
        {
          type: "create-topic",
          topicId: randomUuid(random) as TopicId,
          name,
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
