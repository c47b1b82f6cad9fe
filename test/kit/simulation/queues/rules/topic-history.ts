import { present } from "@stratalog/base";
import type { TopicImage } from "@stratalog/metadata";
import type { QueueDefinition } from "@stratalog/queues/testing";

/** The queues that the topic has had, by the metadata that any replica has received. */
export class TopicHistory {
  readonly #created = new Map<number, QueueDefinition>();
  readonly #deleted = new Set<number>();

  onImage({ queues = [], nextQueueNumber = 1 }: TopicImage): void {
    for (let number = 1; number < nextQueueNumber; number++) {
      const queue = queues.find((each) => each.number === number);
      if (queue === undefined) this.#deleted.add(number);
      else this.#created.set(number, queue);
    }
  }

  /** A queue's settings, also after its deletion. Only `isPaused` ever changes. */
  definitionOf(number: number): QueueDefinition {
    return present(this.#created.get(number), `queue ${number}`);
  }

  isDeleted(number: number): boolean {
    return this.#deleted.has(number);
  }
}
