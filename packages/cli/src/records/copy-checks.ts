import type { Stratalog } from "@stratalog/client";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import type { CliContext } from "../shared/cli-context.ts";
import { optionalAnswer } from "../shared/optional-answer.ts";

/**
 * Warns once for each topic in which a copied record has a surprising effect. A failed lookup does
 * not fail the command: if the topic cannot be used, the write says so.
 */
export class CopyChecks {
  readonly #client: Stratalog;
  readonly #context: CliContext;
  readonly #checkedForIds = new Set<string>();
  readonly #checkedForTimes = new Set<string>();

  constructor(client: Stratalog, context: CliContext) {
    this.#client = client;
    this.#context = context;
  }

  /**
   * Brokers do not deduplicate by a message id in the headers. Returns a promise only for a topic's
   * first such copy, so that other records need not wait.
   */
  checkId(topic: string, headers: readonly { readonly key: string }[]): Promise<void> | undefined {
    if (!headers.some(({ key }) => key === MESSAGE_ID_HEADER)) return undefined;
    if (this.#checkedForIds.has(topic)) return undefined;
    this.#checkedForIds.add(topic);
    return this.#warnOfIds(topic);
  }

  /** A record that is sent back is a new event with an old timestamp. */
  async checkRedrivenTime(topic: string): Promise<void> {
    if (this.#checkedForTimes.has(topic)) return;
    this.#checkedForTimes.add(topic);
    if (await this.#replacesTimestamps(topic)) return;
    this.#context.output.note(
      `strata: records that are sent back to ${topic} keep their old timestamps, so a rebuild in ` +
        "time order gets them earlier than a live reader. --new-timestamp gives them the present time",
    );
  }

  /** Returns a promise only for the first line that brings a timestamp to a topic. */
  checkLoadedTime(topic: string, timestamp: number): Promise<void> | undefined {
    if (this.#checkedForTimes.has(topic)) return undefined;
    this.#checkedForTimes.add(topic);
    return this.#warnOfLoadedTime(topic, timestamp);
  }

  async #warnOfLoadedTime(topic: string, timestamp: number): Promise<void> {
    const { output } = this.#context;
    if (await this.#replacesTimestamps(topic)) {
      output.note(
        `strata: ${topic} has message.timestamp.type=LogAppendTime, so the input loses its ` +
          "timestamps and its time order. To keep them, set that only after the load",
      );
    } else if (await this.#hasRecordAfter(topic, timestamp)) {
      output.note(
        `strata: ${topic} already has later timestamps than the input, so time order can differ ` +
          "between a live reader and a rebuild. Load history into an empty topic, or remove the " +
          "timestamps from the input",
      );
    }
  }

  async #replacesTimestamps(topic: string): Promise<boolean> {
    return (await this.#setting(topic, "message.timestamp.type")) === "LogAppendTime";
  }

  async #hasRecordAfter(topic: string, timestamp: number): Promise<boolean> {
    const admin = this.#client.admin();
    const { value } = await optionalAnswer(async (call) => {
      // A search that finds nothing gives the end. That can only grow, so it is looked up first.
      const ends = await admin.listOffsets({ topic, at: "latest" }, call);
      const found = await admin.listOffsets(
        { topic, at: { timestamp: new Date(timestamp + 1) } },
        call,
      );
      return found.some(({ partition, offset }) => offset < (ends[partition]?.offset ?? 0n));
    }, this.#context.signal).catch(() => ({ value: false }));
    return value === true;
  }

  async #warnOfIds(topic: string): Promise<void> {
    if (Number((await this.#setting(topic, "message.id.window.ms")) ?? 0) === 0) return;
    this.#context.output.note(
      `strata: ${topic} has deduplication, but records with the header ${MESSAGE_ID_HEADER} are ` +
        "stored as copies even if their id is known, so readers may get a message id twice",
    );
  }

  async #setting(topic: string, setting: string): Promise<string | undefined> {
    const found = await this.#client
      .admin()
      .describeTopic(topic, { signal: this.#context.signal })
      .catch(() => undefined);
    return found?.config.find(({ name }) => name === setting)?.value;
  }
}
