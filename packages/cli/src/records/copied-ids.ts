import type { Stratalog } from "@stratalog/client";
import { MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import type { CliContext } from "../commands/cli-context.ts";

/**
 * Warns when records that carry a message id in their headers go to a topic with deduplication.
 * Brokers store such copies without checking their ids.
 */
export class CopiedIds {
  readonly #client: Stratalog;
  readonly #context: CliContext;
  readonly #checkedTopics = new Set<string>();

  constructor(client: Stratalog, context: CliContext) {
    this.#client = client;
    this.#context = context;
  }

  /** Returns a promise only for a topic's first copy, so that other records need not wait. */
  check(topic: string, headers: readonly { readonly key: string }[]): Promise<void> | undefined {
    if (!headers.some(({ key }) => key === MESSAGE_ID_HEADER)) return undefined;
    if (this.#checkedTopics.has(topic)) return undefined;
    this.#checkedTopics.add(topic);
    return this.#warn(topic);
  }

  async #warn(topic: string): Promise<void> {
    const { signal, output } = this.#context;
    // A warning must not fail the command. If the topic cannot be used, the write says so.
    const found = await this.#client
      .admin()
      .describeTopic(topic, { signal })
      .catch(() => undefined);
    const windowMs = found?.config.find(({ name }) => name === "message.id.window.ms")?.value;
    if (Number(windowMs ?? 0) === 0) return;
    output.note(
      `strata: ${topic} has deduplication, but records with the header ${MESSAGE_ID_HEADER} are ` +
        "stored as copies even if their id is known, so readers may get a message id twice",
    );
  }
}
