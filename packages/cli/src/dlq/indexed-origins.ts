import { CodedError } from "@stratalog/base";
import { type ConsumedRecord, readDeadLetter, type Stratalog } from "@stratalog/client";
import { turnsIndexOn } from "../stream/key-index-text.ts";

/** What a redrive does with the dead letters of a topic with a key index. */
export type IndexedPolicy = "skip" | "append";

/**
 * Knows which original topics of dead letters have a key index. Each record of such a topic is an
 * event of its key, so a letter that is sent back would be a second deposit, or a second order.
 */
export class IndexedOrigins {
  readonly #client: Stratalog;
  readonly #policy: IndexedPolicy | undefined;
  readonly #signal: AbortSignal;
  readonly #isIndexed = new Map<string, boolean>();

  constructor(client: Stratalog, policy: IndexedPolicy | undefined, signal: AbortSignal) {
    this.#client = client;
    this.#policy = policy;
    this.#signal = signal;
  }

  /** Looks up the origins of records. Without a policy, rejects if one has a key index. */
  async check(records: readonly ConsumedRecord[]): Promise<void> {
    if (this.#policy === "append") return;
    for (const { headers } of records) {
      const topic = readDeadLetter(headers)?.topic;
      if (topic === undefined) continue;
      const isIndexed = this.#isIndexed.get(topic) ?? (await this.#hasKeyIndex(topic));
      this.#isIndexed.set(topic, isIndexed);
      if (isIndexed && this.#policy === undefined) throw wouldRepeatEvents(topic);
    }
  }

  /** Whether the letters of a topic that was checked are left out. */
  skips(topic: string): boolean {
    return this.#isIndexed.get(topic) === true;
  }

  async #hasKeyIndex(topic: string): Promise<boolean> {
    try {
      const { config } = await this.#client.admin().describeTopic(topic, { signal: this.#signal });
      return turnsIndexOn(Object.fromEntries(config.map(({ name, value }) => [name, value])));
    } catch (error) {
      // A dry run only counts these letters, and sending them fails with the same error.
      const { code } = CodedError.from(error);
      if (code === "UNKNOWN_TOPIC_OR_PARTITION" || code === "ACCESS_DENIED") return false;
      throw error;
    }
  }
}

function wouldRepeatEvents(topic: string): CodedError {
  const message =
    `${topic} has a key index, so each dead letter that is sent back would be stored as a ` +
    "second event of its key. Handle those letters with a consumer of the dead-letter " +
    "topic, and skip them with --indexed skip; if nothing reads the topic as an event " +
    "store, use --indexed append";
  return new CodedError("INVALID_REQUEST", message, { details: { topic } });
}
